/* The calls for locks by key. lock.py has checked the types; the core checks the values. */
#include "binding.h"

/* lock(key, wait_ms, lease_ms, is_fast, requests). The pair of tickets goes into that list, where no signal handler can
 * lose it. */
PyObject *irx__py_lock(PyObject *object, PyObject *args)
{
    const char *key;
    long long wait_ms, lease_ms;
    int is_fast;
    PyObject *requests;
    irx_election *election =
        irx__py_parsed(object, args, "sLLpO:lock", &key, &wait_ms, &lease_ms, &is_fast, &requests);
    if (!election) {
        return NULL;
    }
    irx_lock lock;
    irx_error error;
    const irx_lock_options options = {wait_ms, lease_ms, is_fast};
    if (irx_election_lock_with(election, key, options, &lock, &error) != 0) {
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
