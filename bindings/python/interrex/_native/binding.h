/* What the files of the Python extension share. Only shapes are turned here: C structs into tuples,
 * error codes into exceptions. Nothing in this folder decides who leads, waits for longer than a
 * slice, or tries again. */
#ifndef IRX_PYTHON_BINDING_H
#define IRX_PYTHON_BINDING_H

#include <Python.h>
/* The others come after it, because it chooses the features of the system's headers. */
#include "interrex.h"
#include "os/wakeup.h"

#include <stdatomic.h>
#include <string.h>

/* Between these two, one thread at a time uses the object. Where Python has a global lock, that
 * sees to it already. A free-threaded Python has none: there it is a critical section, which is let
 * go, as that lock is, whenever the thread waits. No `return` in between. */
#ifdef Py_GIL_DISABLED
#define IRX_ALONE_BEGIN(object) Py_BEGIN_CRITICAL_SECTION(object)
#define IRX_ALONE_END() Py_END_CRITICAL_SECTION()
#else
#define IRX_ALONE_BEGIN(object) {
#define IRX_ALONE_END() }
#endif

typedef struct irx__py_handle {
    PyObject base;
    irx_election *election; /* null: not open yet, or closed; read and changed alone */
    irx_event *kept;        /* taken, but there was no memory to hand it out */
    atomic_bool ready;      /* events wait; set by the core's thread */
    atomic_bool has_jobs;   /* a tick was asked for, so a run may be under way */
    atomic_int waiters;     /* C calls under way without the global lock */
    int64_t owner;          /* the process that these are of */
    irx__wakeup bell;       /* of a group; see group.c */
    atomic_bool has_bell;
    struct irx__py_handle *_Atomic group; /* of a partition: a reference to the bell's handle */
    bool is_deferred;                     /* it is closed after the interpreter; see exit.c */
    struct irx__py_handle *next_deferred;
} irx__py_handle;

/* The heap types `Handle` and `HandleOwner`, new references. */
PyObject *irx__py_handle_type(PyObject *module);
PyObject *irx__py_owner_type(PyObject *module);

/* Whether the object is a `Handle`, a type that has no others derived from it. */
bool irx__py_is_handle(PyObject *object);

/* The handle's methods outside calls.c that run alone: name, function and calling convention. */
#define IRX_PY_METHODS(_)                                                                          \
    _(set_meta, irx__py_set_meta, METH_O)                                                          \
    _(send, irx__py_send, METH_VARARGS)                                                            \
    _(check_ledger, irx__py_check_ledger, METH_O)                                                  \
    _(mark_fenced, irx__py_mark_fenced, METH_NOARGS)                                               \
    _(check_saving, irx__py_check_saving, METH_NOARGS)                                             \
    _(publish, irx__py_publish, METH_VARARGS)                                                      \
    _(receive, irx__py_receive, METH_VARARGS)                                                      \
    _(add_voter, irx__py_add_voter, METH_VARARGS)                                                  \
    _(remove_voter, irx__py_remove_voter, METH_VARARGS)                                            \
    _(restore, irx__py_restore, METH_VARARGS)                                                      \
    _(persisted, irx__py_persisted, METH_VARARGS)                                                  \
    _(set_voters, irx__py_set_voters, METH_VARARGS)                                                \
    _(once_begin, irx__py_once_begin, METH_VARARGS)                                                \
    _(once_fail, irx__py_once_fail, METH_VARARGS)                                                  \
    _(grace_extension, irx__py_grace_extension, METH_VARARGS)                                      \
    _(once_owed, irx__py_once_owed, METH_VARARGS)                                                  \
    _(once_last_success, irx__py_once_last_success, METH_VARARGS)                                  \
    _(once_aborted, irx__py_once_aborted, METH_VARARGS)                                            \
    _(once_end, irx__py_once_end, METH_VARARGS)                                                    \
    _(has_running_jobs, irx__py_has_running_jobs, METH_NOARGS)                                     \
    _(judge_failure, irx__py_judge_failure, METH_O)                                                \
    _(work_declare, irx__py_work_declare, METH_VARARGS)                                            \
    _(work_failing, irx__py_work_failing, METH_VARARGS)                                            \
    _(poll_declare, irx__py_poll_declare, METH_VARARGS)                                            \
    _(poll_hold, irx__py_poll_hold, METH_VARARGS)                                                  \
    _(poll_note, irx__py_poll_note, METH_VARARGS)                                                  \
    _(poll_is_aborted, irx__py_poll_is_aborted, METH_VARARGS)                                      \
    _(count_adds, irx__py_count_adds, METH_VARARGS)                                                \
    _(job_conflict, irx__py_job_conflict, METH_NOARGS)                                             \
    _(lock, irx__py_lock, METH_VARARGS)                                                            \
    _(lock_holder, irx__py_lock_holder, METH_VARARGS)                                              \
    _(lock_remaining, irx__py_lock_remaining, METH_VARARGS)                                        \
    _(unlock, irx__py_unlock, METH_VARARGS)                                                        \
    _(ask, irx__py_ask, METH_VARARGS)                                                              \
    _(cancel, irx__py_cancel, METH_VARARGS)                                                        \
    _(set_handled, irx__py_set_handled, METH_VARARGS)                                              \
    _(answer, irx__py_answer, METH_VARARGS)                                                        \
    _(call_max, irx__py_call_max, METH_NOARGS)                                                     \
    _(set_priority, irx__py_set_priority, METH_VARARGS)                                            \
    _(set_eligible, irx__py_set_eligible, METH_O)                                                  \
    _(begin_idle, irx__py_begin_idle, METH_NOARGS)                                                 \
    _(note_use, irx__py_note_use, METH_NOARGS)                                                     \
    _(divide, irx__py_divide, METH_VARARGS)                                                        \
    _(share, irx__py_share, METH_NOARGS)                                                           \
    _(note_working, irx__py_note_working, METH_VARARGS)                                            \
    _(note_key_use, irx__py_note_key_use, METH_NOARGS)                                             \
    _(note_keys, irx__py_note_keys, METH_VARARGS)                                                  \
    _(owner, irx__py_owner, METH_VARARGS)                                                          \
    _(note_owned, irx__py_note_owned, METH_VARARGS)                                                \
    _(note_ended, irx__py_note_ended, METH_VARARGS)                                                \
    _(has_events, irx__py_has_events, METH_NOARGS)                                                 \
    _(bell_fd, irx__py_bell_fd, METH_NOARGS)                                                       \
    _(ring, irx__py_ring, METH_O)                                                                  \
    _(join_group, irx__py_join_group, METH_O)                                                      \
    _(has_work, irx__py_has_work, METH_NOARGS)                                                     \
    _(note_exit, irx__py_note_exit, METH_NOARGS)                                                   \
    _(close_after_exit, irx__py_close_after_exit, METH_NOARGS)                                     \
    _(close, irx__py_close, METH_NOARGS)

#define IRX_PY_DECLARE(name, function, flags) PyObject *function(PyObject *, PyObject *);
IRX_PY_METHODS(IRX_PY_DECLARE)
PyObject *irx__py_take(PyObject *object, PyObject *args);
extern PyMethodDef irx__py_methods[];

/* The module's functions in exit.c and termination.c. */
PyObject *irx__py_close_idle(PyObject *module, PyObject *handles);
PyObject *irx__py_watch_termination(PyObject *module, PyObject *args);
PyObject *irx__py_unwatch_termination(PyObject *module, PyObject *unused);
PyObject *irx__py_catch_termination(PyObject *module, PyObject *unused);
PyObject *irx__py_count_sigterms(PyObject *module, PyObject *unused);
PyObject *irx__py_is_terminating(PyObject *module, PyObject *unused);

/* Makes the bell readable, if the handle has one. From any thread. */
void irx__py_ring_bell(irx__py_handle *self);

/* The election of an open handle, or null with an exception. */
irx_election *irx__py_opened(PyObject *object);

/* The same, after PyArg_ParseTuple, which may let another thread in that closes the handle. */
irx_election *irx__py_parsed(PyObject *object, PyObject *args, const char *format, ...);

/* An attribute of a request. They do nothing once an exception is set, so check for one after the last.
 * They may let another thread in. The text is null for None, and must be one that `request` keeps. */
int64_t irx__py_number_field(PyObject *request, const char *name);
const char *irx__py_text_field(PyObject *request, const char *name);

/* Reads a number of seconds, rounded up to whole milliseconds; false with an exception. */
bool irx__py_need_ms(PyObject *value, int64_t *need_ms);

/* Frees the election, once, with the global lock let go; waits for the calls under way. */
void irx__py_shut(irx__py_handle *self);

/* Takes the election out of the handle, so that no call enters it. Runs alone; null if closed. */
irx_election *irx__py_take_out(irx__py_handle *self);

/* Returns when no wait uses the election that was taken out of `self`. It needs no interpreter. */
void irx__py_outlast_waits(irx__py_handle *self);

/* Closes the handles of `close_after_exit`. No Python code may run during or after it. */
void irx__py_close_deferred(void);

/* Sets the exception that interrex._errors has for an error, or for a code; `text` may be null.
 * Always returns null. */
PyObject *irx__py_raise_error(const irx_error *error);
PyObject *irx__py_raise(int code, const char *text);

/* Takes over `item`, which may be null with an exception; false with an exception. */
bool irx__py_append(PyObject *list, PyObject *item);

/* New references, or null with an exception. */
PyObject *irx__py_ticket_or(int code, uint64_t ticket, const char *text);
PyObject *irx__py_token(irx_token token); /* (term, incarnation), or None for term 0 */
PyObject *irx__py_option(const irx_option *option);
PyObject *irx__py_status(const irx_status *status);
PyObject *irx__py_members(const irx_member_info *members, size_t count);
PyObject *irx__py_meta_of(const irx_member_info *member);
PyObject *irx__py_published(const irx_value *value); /* ((term, index), bytes), or None */
PyObject *irx__py_metrics(const irx_metrics *metrics);
PyObject *irx__py_metric(const irx_metric *metric);
PyObject *irx__py_sample(const irx_sample *sample);
PyObject *irx__py_event(const irx_event *event);

#endif
