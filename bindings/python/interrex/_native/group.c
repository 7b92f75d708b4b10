/* The calls of a handle for preferences and groups of partitions. Each returns at once and runs
 * alone, as those in calls.c do. A group's handle has a bell: one descriptor that becomes readable
 * when any of the group's elections has events, so that a partition needs no descriptor of its own. */
#include "binding.h"
/* After <Python.h>, as every header must be. */
#include "features/groups/key_map.h"

#include <errno.h>

PyObject *irx__py_set_priority(PyObject *object, PyObject *args)
{
    int priority;
    irx_election *election = irx__py_parsed(object, args, "i", &priority);
    if (!election) {
        return NULL;
    }
    uint64_t ticket = 0;
    const int code = irx_election_set_priority(election, priority, &ticket);
    return irx__py_ticket_or(code, ticket, NULL);
}

PyObject *irx__py_set_eligible(PyObject *object, PyObject *flag)
{
    irx_election *election = irx__py_opened(object);
    if (!election) {
        return NULL;
    }
    uint64_t ticket = 0;
    const int code = irx_election_set_eligible(election, flag == Py_True, &ticket);
    const char *text = "this member only observes (candidate=False or hidden=True)";
    return irx__py_ticket_or(code, ticket, code == IRX_ESTATE ? text : NULL);
}

PyObject *irx__py_begin_idle(PyObject *object, PyObject *unused)
{
    (void)unused;
    irx_election_begin_idle(((irx__py_handle *)object)->election);
    return Py_NewRef(Py_None);
}

PyObject *irx__py_note_use(PyObject *object, PyObject *unused)
{
    (void)unused;
    irx_election_note_use(((irx__py_handle *)object)->election);
    return Py_NewRef(Py_None);
}

/* The texts of a tuple of str, which keeps them alive; null with an exception. */
static const char **texts_of(PyObject *names, Py_ssize_t count)
{
    const char **texts = (const char **)PyMem_Calloc((size_t)count + 1, sizeof *texts);
    if (!texts) {
        PyErr_NoMemory();
    }
    for (Py_ssize_t i = 0; texts && i < count; i++) {
        PyObject *name = PyTuple_GetItem(names, i);
        texts[i] = name ? PyUnicode_AsUTF8AndSize(name, NULL) : NULL;
        if (!texts[i]) {
            PyMem_Free((void *)texts);
            return NULL;
        }
    }
    return texts;
}

/* (a tuple of names or None, their count, weight) */
PyObject *irx__py_divide(PyObject *object, PyObject *args)
{
    PyObject *names;
    Py_ssize_t count;
    unsigned int weight;
    if (!PyArg_ParseTuple(args, "OnI", &names, &count, &weight)) {
        return NULL;
    }
    const char **texts = names == Py_None ? NULL : texts_of(names, count);
    irx_election *election = texts || names == Py_None ? irx__py_opened(object) : NULL;
    irx_error error = {0};
    const int code =
        election ? irx_election_divide(election, texts, (size_t)count, weight, &error) : 0;
    PyMem_Free((void *)texts);
    if (!election) {
        return NULL;
    }
    return code == 0 ? Py_NewRef(Py_None) : irx__py_raise_error(&error);
}

/* One byte per possible partition: 1 if its election is to run here. */
PyObject *irx__py_share(PyObject *object, PyObject *unused)
{
    (void)unused;
    irx_election *election = irx__py_opened(object);
    if (!election) {
        return NULL;
    }
    bool share[IRX_PARTITIONS_MAX] = {false};
    const int code = irx_election_share(election, share);
    return code == 0 ? PyBytes_FromStringAndSize((const char *)share, sizeof share)
                     : irx__py_raise(code, NULL);
}

PyObject *irx__py_note_ended(PyObject *object, PyObject *args)
{
    Py_ssize_t index;
    irx_election *election = irx__py_parsed(object, args, "n", &index);
    if (!election) {
        return NULL;
    }
    irx_election_note_ended(election, (size_t)index);
    return Py_NewRef(Py_None);
}

/* (a partition's index, or -1 for the whole group; a flag) */
static PyObject *note(PyObject *object, PyObject *args, void (*tell)(irx_election *, size_t, bool))
{
    Py_ssize_t index;
    int flag;
    irx_election *election = irx__py_parsed(object, args, "np", &index, &flag);
    if (!election) {
        return NULL;
    }
    tell(election, index < 0 ? IRX_GROUP : (size_t)index, flag);
    return Py_NewRef(Py_None);
}

PyObject *irx__py_note_owned(PyObject *object, PyObject *args)
{
    return note(object, args, irx_election_note_owned);
}

PyObject *irx__py_note_working(PyObject *object, PyObject *args)
{
    return note(object, args, irx_election_note_working);
}

PyObject *irx__py_note_key_use(PyObject *object, PyObject *unused)
{
    (void)unused;
    irx__key_map_note_use(((irx__py_handle *)object)->election);
    Py_RETURN_NONE;
}

/* (running, failing) */
PyObject *irx__py_note_keys(PyObject *object, PyObject *args)
{
    unsigned int running, failing;
    irx_election *election = irx__py_parsed(object, args, "II", &running, &failing);
    if (!election) {
        return NULL;
    }
    irx_election_note_keys(election, running, failing);
    return Py_NewRef(Py_None);
}

/* (a key's bytes). Returns a member table with the key's owner, or an empty one. */
PyObject *irx__py_owner(PyObject *object, PyObject *args)
{
    const char *key;
    Py_ssize_t length;
    irx_election *election = irx__py_parsed(object, args, "y#", &key, &length);
    if (!election) {
        return NULL;
    }
    irx_member_info *owner = NULL;
    const int code = irx_election_owner(election, key, (size_t)length, &owner);
    if (code != 0) {
        return code == IRX_ENOMEMBER ? PyList_New(0) : irx__py_raise(code, NULL);
    }
    PyObject *table = irx__py_members(owner, 1);
    irx_members_free(owner);
    return table;
}

PyObject *irx__py_has_events(PyObject *object, PyObject *unused)
{
    (void)unused;
    return PyBool_FromLong(atomic_load(&((irx__py_handle *)object)->ready));
}

/* Opens the bell if necessary, and returns its descriptor. It stays open as long as the object. */
PyObject *irx__py_bell_fd(PyObject *object, PyObject *unused)
{
    (void)unused;
    irx__py_handle *self = (irx__py_handle *)object;
    if (!atomic_load(&self->has_bell)) {
        errno = irx__wakeup_open(&self->bell);
        if (errno != 0) {
            return PyErr_SetFromErrno(PyExc_OSError);
        }
        atomic_store(&self->has_bell, true);
    }
    return PyLong_FromLong(self->bell.fd);
}

void irx__py_ring_bell(irx__py_handle *self)
{
    if (atomic_load(&self->has_bell)) {
        irx__wakeup_signal(&self->bell);
    }
}

/* True rings the bell, False silences it. */
PyObject *irx__py_ring(PyObject *object, PyObject *flag)
{
    irx__py_handle *self = (irx__py_handle *)object;
    if (flag == Py_True) {
        irx__py_ring_bell(self);
    } else if (atomic_load(&self->has_bell)) {
        irx__wakeup_clear(&self->bell);
    }
    return Py_NewRef(Py_None);
}

/* From now on this handle's events ring the bell of the group's handle. */
PyObject *irx__py_join_group(PyObject *object, PyObject *group)
{
    irx__py_handle *self = (irx__py_handle *)object;
    if (!irx__py_is_handle(group) || group == object || atomic_load(&self->group)) {
        PyErr_SetString(PyExc_TypeError, "group: another Handle was expected, once");
        return NULL;
    }
    atomic_store(&self->group, (irx__py_handle *)Py_NewRef(group));
    return Py_NewRef(Py_None);
}
