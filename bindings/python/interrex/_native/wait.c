/* The one call of a handle that waits, and the one that ends all waits. It decides how long a wait
 * goes without looking for signals, and sees to it that no C call is under way when the election is
 * freed. It must never hold the global lock while it waits. Time is counted in slices waited: no
 * clock is read here. */
#include "binding.h"
#include "os/machine.h"
#include "os/thread.h"

enum { SLICE_MS = 40 }; /* a wait looks for Ctrl-C this often; the promise is 100 ms */

void irx__py_outlast_waits(irx__py_handle *self)
{
    while (atomic_load(&self->waiters) > 0 && self->owner == irx__machine_process_id()) {
        irx__thread_pause(1);
    }
}

irx_election *irx__py_take_out(irx__py_handle *self)
{
    irx_election *election = self->election;
    self->election = NULL;
    irx_event_free(self->kept);
    self->kept = NULL;
    return election;
}

/* Frees the election, once; runs alone. Taken out of the handle first, so that nobody enters; then
 * those inside leave. */
void irx__py_shut(irx__py_handle *self)
{
    irx_election *election = irx__py_take_out(self);
    if (!election) {
        return;
    }
    PyThreadState *state = PyEval_SaveThread();
    irx__py_outlast_waits(self);
    irx_election_close(election);
    PyEval_RestoreThread(state);
}

/* Counts a wait; in the child of a fork those of the parent's threads never end, and count
 * no more. */
static void begin_wait(irx__py_handle *self)
{
    int64_t here = irx__machine_process_id();
    if (self->owner != here) {
        self->owner = here;
        atomic_store(&self->waiters, 0);
    }
    atomic_fetch_add(&self->waiters, 1);
}

/* One slice of a wait, which lets others in; counted, so that shut() does not free the election
 * under it. Begins and ends alone. */
static int wait_slice(irx__py_handle *self, int slice_ms, irx_event **event)
{
    irx_election *election = self->election;
    atomic_store(&self->ready, false); /* before the look: an event that comes now sets it again */
    begin_wait(self);
    PyThreadState *state = PyEval_SaveThread();
    int code = irx_election_next_event(election, event, slice_ms);
    if (code == 0) {
        atomic_store(&self->ready, true); /* more may wait behind it */
    }
    atomic_fetch_sub(&self->waiters, 1); /* before the lock: its holder may be waiting for us */
    PyEval_RestoreThread(state);
    return code;
}

/* Appends the event to `into` before any signal handler can run: what one of them interrupts is
 * then not lost. Only what there is no memory for is kept for the next call. */
static PyObject *hand_out(irx__py_handle *self, irx_event *event, PyObject *into)
{
    PyObject *raw = irx__py_event(event);
    PyObject *done = raw ? PyObject_CallMethod(into, "append", "(O)", raw) : NULL;
    Py_XDECREF(raw);
    bool keep = false;
    if (!done) {
        IRX_ALONE_BEGIN(self);
        keep = self->election;
        if (keep) {
            self->kept = event;
        }
        IRX_ALONE_END();
    }
    if (keep) {
        return NULL;
    }
    irx_event_free(event);
    if (!done) {
        return NULL;
    }
    Py_DECREF(done);
    return PyErr_CheckSignals() == 0 ? Py_NewRef(Py_True) : NULL;
}

PyObject *irx__py_take(PyObject *object, PyObject *args)
{
    irx__py_handle *self = (irx__py_handle *)object;
    long long left_ms;
    PyObject *into;
    if (!PyArg_ParseTuple(args, "LO:take", &left_ms, &into)) {
        return NULL;
    }
    bool forever = left_ms < 0;
    for (;;) {
        int slice_ms = forever || left_ms > SLICE_MS ? SLICE_MS : (int)left_ms;
        irx_event *event = NULL;
        int code = 0;
        bool open;
        IRX_ALONE_BEGIN(object);
        open = irx__py_opened(object);
        if (open) {
            event = self->kept;
            self->kept = NULL;
            code = event ? 0 : wait_slice(self, slice_ms, &event);
        }
        IRX_ALONE_END();
        if (!open) {
            return NULL;
        }
        if (code == 0) {
            return hand_out(self, event, into);
        }
        if (code != IRX_ETIMEOUT) {
            return irx__py_raise(code, NULL);
        }
        if (PyErr_CheckSignals() != 0) {
            return NULL;
        }
        left_ms -= forever ? 0 : slice_ms;
        if (left_ms == 0) {
            return Py_NewRef(Py_False);
        }
    }
}

PyObject *irx__py_close(PyObject *object, PyObject *unused)
{
    (void)unused;
    irx__py_shut((irx__py_handle *)object);
    return Py_NewRef(Py_None);
}
