/* The calls for locks by key. options.py has checked the types; the core checks the values. */
#include "binding.h"

/* lock(arguments, run, requests). The pair of tickets goes into that list, where no signal handler can
 * lose it. */
PyObject *irx__py_lock(PyObject *object, PyObject *args)
{
    PyObject *given, *requests;
    long long run;
    if (!PyArg_ParseTuple(args, "OLO:lock", &given, &run, &requests)) {
        return NULL;
    }
    const irx_lock_request request = {
        .size = sizeof request,
        .key = irx__py_text_field(given, "key"),
        .options.wait_ms = irx__py_number_field(given, "wait_ms"),
        .options.lease_ms = irx__py_number_field(given, "lease_ms"),
        .options.fast_takeover = irx__py_number_field(given, "is_fast") != 0,
        .run = run,
    };
    irx_election *election = PyErr_Occurred() ? NULL : irx__py_opened(object);
    if (!election) {
        return NULL;
    }
    irx_lock lock;
    irx_error error;
    if (irx_election_lock_request(election, &request, &lock, &error) != 0) {
        return irx__py_raise_error(&error);
    }
    if (!irx__py_append(requests, Py_BuildValue("(KK)", (unsigned long long)lock.taken,
                                                (unsigned long long)lock.ended))) {
        irx_election_unlock(election, lock);
        return NULL;
    }
    return Py_NewRef(Py_None);
}

/* lock_holder(key): a ticket. */
PyObject *irx__py_lock_holder(PyObject *object, PyObject *args)
{
    const char *key;
    irx_election *election = irx__py_parsed(object, args, "s:lock_holder", &key);
    if (!election) {
        return NULL;
    }
    uint64_t ticket;
    irx_error error;
    if (irx_election_lock_holder(election, key, &ticket, &error) != 0) {
        return irx__py_raise_error(&error);
    }
    return PyLong_FromUnsignedLongLong(ticket);
}

static bool read_tickets(PyObject *args, irx_lock *lock)
{
    unsigned long long taken, ended;
    if (!PyArg_ParseTuple(args, "KK", &taken, &ended)) {
        return false;
    }
    *lock = (irx_lock){.taken = taken, .ended = ended};
    return true;
}

/* lock_remaining(taken, ended), in seconds; 0 once the handle is closed, or in the child of a fork. */
PyObject *irx__py_lock_remaining(PyObject *object, PyObject *args)
{
    irx_lock lock;
    if (!read_tickets(args, &lock)) {
        return NULL;
    }
    irx_election *election = ((irx__py_handle *)object)->election;
    const int64_t remaining_ms = irx_election_lock_remaining_ms(election, lock);
    return PyFloat_FromDouble(remaining_ms == INT64_MAX ? HUGE_VAL : (double)remaining_ms / 1e3);
}

/* unlock(taken, ended): whether the event of `ended` can be waited for. */
PyObject *irx__py_unlock(PyObject *object, PyObject *args)
{
    irx_lock lock;
    if (!read_tickets(args, &lock)) {
        return NULL;
    }
    return PyBool_FromLong(irx_election_unlock(((irx__py_handle *)object)->election, lock) == 0);
}
