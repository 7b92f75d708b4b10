/* The calls for polls. Only a declaration can raise: the others must not disturb a supervisor. */
#include "binding.h"

static irx_election *election_of(PyObject *object)
{
    return ((irx__py_handle *)object)->election;
}

/* poll_declare(name, interval_ms, progress_timeout_ms). On a closed or forked election, the poll itself
 * reports that. */
PyObject *irx__py_poll_declare(PyObject *object, PyObject *args)
{
    const char *name;
    long long interval_ms, timeout_ms;
    if (!PyArg_ParseTuple(args, "sLL:poll_declare", &name, &interval_ms, &timeout_ms)) {
        return nullptr;
    }
    irx_error error;
    const int code =
        irx_election_poll_declare(election_of(object), name, interval_ms, timeout_ms, &error);
    return code == IRX_ECONFIG || code == IRX_ENOMEM ? irx__py_raise_error(&error)
                                                     : Py_NewRef(Py_None);
}

/* poll_hold(name): as irx_poll_hold. */
PyObject *irx__py_poll_hold(PyObject *object, PyObject *args)
{
    const char *name;
    if (!PyArg_ParseTuple(args, "s:poll_hold", &name)) {
        return nullptr;
    }
    return PyLong_FromLong(irx_election_poll_hold(election_of(object), name));
}

/* poll_note(name, event, error_name="", error_message="") */
PyObject *irx__py_poll_note(PyObject *object, PyObject *args)
{
    const char *name, *type = "", *message = "";
    int event;
    if (!PyArg_ParseTuple(args, "si|ss:poll_note", &name, &event, &type, &message)) {
        return nullptr;
    }
    irx_election_poll_note(election_of(object), name, (irx_pass_event)event, type, message);
    return Py_NewRef(Py_None);
}

PyObject *irx__py_poll_is_aborted(PyObject *object, PyObject *args)
{
    const char *name;
    if (!PyArg_ParseTuple(args, "s:poll_is_aborted", &name)) {
        return nullptr;
    }
    return PyBool_FromLong(irx_election_poll_is_aborted(election_of(object), name));
}
