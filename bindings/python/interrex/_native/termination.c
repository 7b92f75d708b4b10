/* SIGTERM for _member/termination.py, over os/termination.h. */
#include "binding.h"
/* After <Python.h>, as every header must be. */
#include "os/termination.h"

#include <errno.h>

/* Set once and never released, since the drain's thread reads it at any moment. */
static PyObject *_Atomic drain_function;

static void call_drain(void)
{
    (void)PyGILState_Ensure(); /* for good, so that no work goes on after its lock is released */
    PyObject *drain = atomic_load(&drain_function);
    PyObject *result = PyObject_CallNoArgs(drain);
    if (!result) {
        PyErr_WriteUnraisable(drain);
    }
    Py_XDECREF(result);
#ifndef Py_GIL_DISABLED
    irx__py_close_deferred();
#endif
    irx__termination_end();
}

PyObject *irx__py_watch_termination(PyObject *module, PyObject *args)
{
    (void)module;
    long long drain_limit_ms;
    PyObject *drain;
    if (!PyArg_ParseTuple(args, "LO", &drain_limit_ms, &drain)) {
        return NULL;
    }
    if (!atomic_load(&drain_function)) {
        atomic_store(&drain_function, Py_NewRef(drain));
    }
    const int failed = irx__termination_watch(drain_limit_ms, call_drain);
    if (failed) {
        errno = failed;
        return PyErr_SetFromErrno(PyExc_OSError);
    }
    return Py_NewRef(Py_None);
}

PyObject *irx__py_unwatch_termination(PyObject *module, PyObject *unused)
{
    (void)module;
    (void)unused;
    irx__termination_unwatch();
    return Py_NewRef(Py_None);
}

PyObject *irx__py_catch_termination(PyObject *module, PyObject *unused)
{
    (void)module;
    (void)unused;
    irx__termination_catch(IRX__SIGTERM, false);
    return Py_NewRef(Py_None);
}

PyObject *irx__py_is_terminating(PyObject *module, PyObject *unused)
{
    (void)module;
    (void)unused;
    return PyBool_FromLong(irx__termination_has_begun());
}

PyObject *irx__py_count_sigterms(PyObject *module, PyObject *unused)
{
    (void)module;
    (void)unused;
    irx__termination_delegate(IRX__SIGTERM, false);
    return PyLong_FromUnsignedLong(irx__termination_delegated());
}
