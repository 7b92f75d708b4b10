/* Calls to the leader. ask.py and handlers.py have checked the types; the core checks the values. */
#include "binding.h"

/* ask(name, data, timeout_ms, key or None, within, tickets). The ticket goes into that list,
 * where no signal handler can lose it. */
PyObject *irx__py_ask(PyObject *object, PyObject *args)
{
    const char *name, *data, *key;
    Py_ssize_t length;
    long long timeout_ms;
    unsigned long long within; /* a term, or with a key irx_call's within_partition */
    PyObject *tickets;
    irx_election *election = irx__py_parsed(object, args, "sy#LzKO:ask", &name, &data, &length,
                                            &timeout_ms, &key, &within, &tickets);
    if (!election) {
        return NULL;
    }
    const irx_call call = {.name = name,
                           .data = data,
                           .length = (size_t)length,
                           .timeout_ms = timeout_ms,
                           .key = key,
                           .within_term = key ? 0 : within,
                           .within_partition = key ? (size_t)within : 0};
    uint64_t ticket = 0;
    irx_error error;
    if (irx_election_ask(election, &call, &ticket, &error) != 0) {
        return irx__py_raise_error(&error);
    }
    if (!irx__py_append(tickets, PyLong_FromUnsignedLongLong(ticket))) {
        (void)irx_election_cancel(election, ticket);
        return NULL;
    }
    return Py_NewRef(Py_None);
}

/* cancel(ticket). A call that has ended needs nothing, and neither does a closed handle. */
PyObject *irx__py_cancel(PyObject *object, PyObject *args)
{
    unsigned long long ticket;
    if (!PyArg_ParseTuple(args, "K:cancel", &ticket)) {
        return NULL;
    }
    irx_election *election = ((irx__py_handle *)object)->election;
    if (election) {
        (void)irx_election_cancel(election, ticket);
    }
    return Py_NewRef(Py_None);
}

/* set_handled(name, is_handled) */
PyObject *irx__py_set_handled(PyObject *object, PyObject *args)
{
    const char *name;
    int is_handled;
    if (!PyArg_ParseTuple(args, "sp:set_handled", &name, &is_handled)) {
        return NULL;
    }
    irx_election *election = ((irx__py_handle *)object)->election;
    irx_error error;
    if (!is_handled) {
        if (election) {
            (void)irx_election_unhandle(election, name);
        }
    } else if (!irx__py_opened(object)) {
        return NULL;
    } else if (irx_election_handle(election, name, &error) != 0) {
        return irx__py_raise_error(&error);
    }
    return Py_NewRef(Py_None);
}

/* answer(ticket, outcome, data). Only the first answer counts, and the core tells the caller of one
 * that is too large. */
PyObject *irx__py_answer(PyObject *object, PyObject *args)
{
    unsigned long long ticket;
    int outcome;
    const char *data;
    Py_ssize_t length;
    if (!PyArg_ParseTuple(args, "Kiy#:answer", &ticket, &outcome, &data, &length)) {
        return NULL;
    }
    irx_election *election = ((irx__py_handle *)object)->election;
    if (election) {
        (void)irx_election_answer(election, ticket, (irx_call_outcome)outcome, data,
                                  (size_t)length);
    }
    return Py_NewRef(Py_None);
}

/* The most bytes of an answer; 0 once the handle is closed. */
PyObject *irx__py_call_max(PyObject *object, PyObject *unused)
{
    (void)unused;
    const irx_election *election = ((irx__py_handle *)object)->election;
    return PyLong_FromSize_t(election ? irx_election_call_max(election) : 0);
}
