/* The type `HandleOwner`, which both classes named Election derive from: it refers to their handle,
 * and has their is_leader. Applications call that in inner loops, so it is here rather than in
 * Python, and parses nothing where it is called without an argument. The handle itself refers to
 * nobody: an election that is no longer referred to is closed at once, by its reference count. */
#include "binding.h"

#include <stddef.h>
#include <structmember.h>

typedef struct {
    PyObject base;
    irx__py_handle *handle; /* null until __init__ */
} handle_owner;

static int owner_init(PyObject *object, PyObject *args, PyObject *kwargs)
{
    handle_owner *self = (handle_owner *)object;
    static char *names[] = {"handle", NULL};
    PyObject *handle;
    if (!PyArg_ParseTupleAndKeywords(args, kwargs, "O", names, &handle)) {
        return -1;
    }
    if (!irx__py_is_handle(handle)) {
        PyErr_SetString(PyExc_TypeError, "handle: a Handle was expected");
        return -1;
    }
    bool made;
    IRX_ALONE_BEGIN(object);
    made = self->handle;
    if (!made) {
        self->handle = (irx__py_handle *)Py_NewRef(handle);
    }
    IRX_ALONE_END();
    if (made) {
        PyErr_SetString(PyExc_RuntimeError,
                        "an election cannot be initialized twice: __init__ was called again");
        return -1;
    }
    return 0;
}

static void owner_dealloc(PyObject *object)
{
    PyTypeObject *type = Py_TYPE(object);
    Py_CLEAR(((handle_owner *)object)->handle);
    freefunc release = (freefunc)PyType_GetSlot(type, Py_tp_free);
    release(object);
    Py_DECREF(type);
}

/* Calls a method of the class that derives from this one. */
static bool call_back(PyObject *object, const char *method)
{
    PyObject *result = PyObject_CallMethod(object, method, NULL);
    Py_XDECREF(result);
    return result;
}

static bool one_need(PyObject *const *args, Py_ssize_t count, PyObject *names, int64_t *need_ms)
{
    Py_ssize_t named = names ? PyTuple_Size(names) : 0;
    if (count + named > 1) {
        PyErr_Format(PyExc_TypeError, "one argument, need, was expected, not %zd", count + named);
        return false;
    }
    if (named == 1) {
        PyObject *name = PyTuple_GetItem(names, 0);
        if (PyUnicode_CompareWithASCIIString(name, "need") != 0) {
            PyErr_Format(PyExc_TypeError, "unexpected keyword argument '%U', did you mean 'need'?",
                         name);
            return false;
        }
    }
    *need_ms = 0;
    return count + named == 0 || irx__py_need_ms(args[0], need_ms);
}

PyDoc_STRVAR(
    is_leader_doc,
    "is_leader($self, /, need=0.0)\n--\n\n"
    "Whether this member leads now and for at least ``need`` seconds more.\n\n"
    "Compares the deadline of the leadership with the boot-time clock in the calling\n"
    "thread; takes no lock, and is false while draining. May be called from any thread.\n\n"
    "Parameters\n----------\nneed : float, default 0.0\n"
    "    Seconds of leadership that must be left.\n\n"
    "Returns\n-------\nbool\n");

static PyObject *owner_is_leader(PyObject *object, PyObject *const *args, Py_ssize_t count,
                                 PyObject *names)
{
    irx__py_handle *handle = ((handle_owner *)object)->handle;
    int64_t need_ms = 0;
    if (count != 0 || names) {
        if (!one_need(args, count, names, &need_ms)) {
            return NULL;
        }
    }
    if (!handle) {
        return Py_NewRef(Py_False);
    }
    if (atomic_load_explicit(&handle->ready, memory_order_relaxed) &&
        !call_back(object, "_on_ready")) {
        return NULL;
    }
    bool leads = false;
    IRX_ALONE_BEGIN(handle);
    if (handle->election) {
        irx_election_note_use(handle->election);
        leads = need_ms == 0 ? irx_election_is_leader(handle->election)
                             : irx_election_leads(handle->election, need_ms, NULL);
    }
    IRX_ALONE_END();
    if (!leads && atomic_load_explicit(&handle->has_jobs, memory_order_relaxed) &&
        !call_back(object, "_on_not_leader")) {
        return NULL;
    }
    return Py_NewRef(leads ? Py_True : Py_False);
}

PyObject *irx__py_owner_type(PyObject *module)
{
    static PyMethodDef methods[] = {
        {"is_leader", (PyCFunction)(void (*)(void))owner_is_leader, METH_FASTCALL | METH_KEYWORDS,
         is_leader_doc},
        {NULL, NULL, 0, NULL},
    };
    static PyMemberDef members[] = {
        {"_handle", T_OBJECT_EX, offsetof(handle_owner, handle), READONLY, NULL},
        {NULL, 0, 0, 0, NULL},
    };
    static PyType_Slot slots[] = {
        {Py_tp_doc, "Refers to a handle, and answers is_leader."},
        {Py_tp_new, (void *)PyType_GenericNew},
        {Py_tp_init, (void *)owner_init},
        {Py_tp_dealloc, (void *)owner_dealloc},
        {Py_tp_methods, methods},
        {Py_tp_members, members},
        {0, NULL},
    };
    static PyType_Spec spec = {
        .name = "interrex._interrex.HandleOwner",
        .basicsize = sizeof(handle_owner),
        .flags = Py_TPFLAGS_DEFAULT | Py_TPFLAGS_BASETYPE,
        .slots = slots,
    };
    return PyType_FromModuleAndSpec(module, &spec, NULL);
}
