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
            batch[count++] = irx__py_take_out(self);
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

/* Runs alone, so no work begins after the check. */
static bool take_out_if_idle(PyObject *object, irx_election **election)
{
    irx__py_handle *self = (irx__py_handle *)object;
    bool is_idle;
    IRX_ALONE_BEGIN(object);
    is_idle = !irx__election_has_work(self->election);
    *election = is_idle ? irx__py_take_out(self) : nullptr;
    IRX_ALONE_END();
    return is_idle;
}

/* close_idle(tuple): a list of whether each is closed. A test election's wrapper always is. */
PyObject *irx__py_close_idle(PyObject *module, PyObject *handles)
{
    (void)module;
    const Py_ssize_t count = PyTuple_Size(handles);
    PyObject *closed = count < 0 ? nullptr : PyList_New(count);
    for (Py_ssize_t next = 0; closed && next < count;) {
        irx__py_handle *owners[IRX__CLOSE_BATCH];
        irx_election *batch[IRX__CLOSE_BATCH];
        size_t taken = 0;
        for (; next < count && taken < IRX__CLOSE_BATCH; next++) {
            PyObject *handle = PyTuple_GetItem(handles, next);
            irx_election *election = nullptr;
            const bool is_idle = !irx__py_is_handle(handle) || take_out_if_idle(handle, &election);
            (void)PyList_SetItem(closed, next, PyBool_FromLong(is_idle));
            if (election) {
                owners[taken] = (irx__py_handle *)handle;
                batch[taken++] = election;
            }
        }
        PyThreadState *state = PyEval_SaveThread();
        for (size_t i = 0; i < taken; i++) {
            irx__py_outlast_waits(owners[i]);
        }
        irx__elections_close(batch, taken);
        PyEval_RestoreThread(state);
    }
    return closed;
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
