/* The type `Handle`: one C election as a Python object, made from a URL and options, freed with the
 * object. It decides nothing: the options go to the core as text, and its refusal comes back as an
 * exception. The core's thread touches a handle only to set `ready` and ring its bell, and never takes the
 * global lock. */
#include "binding.h"
#include "os/machine.h"

static void on_ready(void *argument)
{
    irx__py_handle *self = argument;
    irx__py_handle *group = atomic_load(&self->group);
    atomic_store(&self->ready, true);
    irx__py_ring_bell(group ? group : self);
}

static void handle_dealloc(PyObject *object)
{
    PyTypeObject *type = Py_TYPE(object);
    irx__py_handle *self = (irx__py_handle *)object;
    irx__py_shut(self);
    if (atomic_load(&self->has_bell)) {
        irx__wakeup_close(&self->bell);
    }
    Py_XDECREF((PyObject *)atomic_load(&self->group));
    freefunc release = (freefunc)PyType_GetSlot(type, Py_tp_free);
    release(object);
    Py_DECREF(type);
}

static bool set_options(irx_options *options, PyObject *given)
{
    PyObject *key;
    PyObject *value;
    Py_ssize_t position = 0;
    while (PyDict_Next(given, &position, &key, &value)) {
        const char *key_text = PyUnicode_AsUTF8AndSize(key, NULL);
        const char *value_text = key_text ? PyUnicode_AsUTF8AndSize(value, NULL) : NULL;
        if (!value_text) {
            return false;
        }
        /* The story of a refusal stays with the options: irx_election_open tells it. */
        (void)irx_options_set(options, key_text, value_text);
    }
    return true;
}

static PyObject *opened(PyTypeObject *type, const char *url, const irx_options *options)
{
    irx__py_handle *self = (irx__py_handle *)PyType_GenericAlloc(type, 0);
    if (!self) {
        return NULL;
    }
    irx_election *election = NULL;
    irx_error error = {0};
    PyThreadState *state = PyEval_SaveThread();
    int code = irx_election_open(&election, url, options, &error);
    if (code == 0) {
        code = irx_election_on_ready(election, on_ready, self);
        if (code != 0) {
            irx_election_close(election);
        }
    }
    PyEval_RestoreThread(state);
    if (code != 0) {
        Py_DECREF(self);
        return error.code != 0 ? irx__py_raise_error(&error) : irx__py_raise(code, NULL);
    }
    self->owner = irx__machine_process_id();
    self->election = election;
    return (PyObject *)self;
}

static PyObject *handle_new(PyTypeObject *type, PyObject *args, PyObject *kwargs)
{
    static char *names[] = {"url", "options", NULL};
    const char *url;
    PyObject *given;
    if (!PyArg_ParseTupleAndKeywords(args, kwargs, "zO!", names, &url, &PyDict_Type, &given)) {
        return NULL;
    }
    irx_options *options = irx_options_new();
    if (!options) {
        return PyErr_NoMemory();
    }
    PyObject *self = set_options(options, given) ? opened(type, url, options) : NULL;
    irx_options_free(options);
    return self;
}

bool irx__py_is_handle(PyObject *object)
{
    return PyType_GetSlot(Py_TYPE(object), Py_tp_dealloc) == (void *)handle_dealloc;
}

PyObject *irx__py_handle_type(PyObject *module)
{
    static PyType_Slot slots[] = {
        {Py_tp_doc, "One C election."},
        {Py_tp_new, (void *)handle_new},
        {Py_tp_dealloc, (void *)handle_dealloc},
        {Py_tp_methods, irx__py_methods},
        {0, NULL},
    };
    static PyType_Spec spec = {
        .name = "interrex._interrex.Handle",
        .basicsize = sizeof(irx__py_handle),
        .flags = Py_TPFLAGS_DEFAULT,
        .slots = slots,
    };
    return PyType_FromModuleAndSpec(module, &spec, NULL);
}
