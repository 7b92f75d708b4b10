/* How a handle ends with the interpreter. Daemon threads run during all exit handlers, so a handle
 * with work is closed only after the interpreter has been finalized, or at the end of a drain. No
 * Python code runs by then, and `irx__py_close_deferred` must not call the Python API. */
#include "binding.h"
#include "runtime/close.h"

/* Each has a reference that is never given back, so that finalization does not free it. */
static irx__py_handle *_Atomic deferred;

void irx__py_close_deferred(void)
{
    irx__py_handle *self = atomic_exchange(&deferred, NULL);
    while (self) {
        irx_election *batch[IRX__CLOSE_BATCH];
        size_t count = 0;
        for (; self && count < IRX__CLOSE_BATCH; self = self->next_deferred) {
            batch[count++] = self->election;
            self->election = NULL;
            irx__py_outlast_waits(self);
        }
        irx__elections_close(batch, count);
    }
}

PyObject *irx__py_has_work(PyObject *object, PyObject *unused)
{
    (void)unused;
    return PyBool_FromLong(irx__election_has_work(((irx__py_handle *)object)->election));
}

PyObject *irx__py_note_exit(PyObject *object, PyObject *unused)
{
    (void)unused;
    irx__election_note_exit(((irx__py_handle *)object)->election);
    return Py_NewRef(Py_None);
}

/* close_if_idle(): whether it is closed. It runs alone, so no work begins after the check. */
PyObject *irx__py_close_if_idle(PyObject *object, PyObject *unused)
{
    (void)unused;
    irx__py_handle *self = (irx__py_handle *)object;
    const bool is_idle = !irx__election_has_work(self->election);
    if (is_idle) {
        irx__py_shut(self);
    }
    return PyBool_FromLong(is_idle);
}

PyObject *irx__py_close_after_exit(PyObject *object, PyObject *unused)
{
    (void)unused;
    irx__py_handle *self = (irx__py_handle *)object;
    if (self->election && !self->is_deferred) {
        self->is_deferred = true;
        Py_INCREF(object);
        self->next_deferred = atomic_exchange(&deferred, self);
        /* Python has room for 32 such functions. Without room, the exit counts as a crash. */
        if (!self->next_deferred) {
            (void)Py_AtExit(irx__py_close_deferred);
        }
    }
    return Py_NewRef(Py_None);
}
