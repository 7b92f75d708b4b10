/* The module `interrex._interrex`: multi-phase initialisation and nothing else. It keeps no state
 * of its own but the list in exit.c, so that loading it twice in a process harms nobody.
 *
 * Interpreters with a lock of their own are refused: nothing tests them. The limited API has no
 * critical sections, so what is built with it asks for the global lock; what is built for a
 * free-threaded Python has them, and does without. */
#include "binding.h"
#include "features/jobs/job_backend.h"
#include "medium/registry.h"
#include "os/clock.h"

static int add(PyObject *module, const char *name, PyObject *type)
{
    int failed = type ? PyModule_AddObjectRef(module, name, type) : -1;
    Py_XDECREF(type);
    return failed;
}

static int execute(PyObject *module)
{
    int failed = add(module, "Handle", irx__py_handle_type(module));
    if (failed == 0) {
        failed = add(module, "HandleOwner", irx__py_owner_type(module));
    }
    if (failed == 0) {
        failed = PyModule_AddStringConstant(module, "VERSION", IRX_VERSION);
    }
    if (failed == 0) {
        failed = PyModule_AddStringConstant(module, "FORKED", irx_error_text(IRX_EFORKED));
    }
    if (failed == 0) {
        failed = add(module, "SIGNAL_GRACE", PyFloat_FromDouble(IRX__SIGNAL_GRACE_MS / 1000.0));
    }
    return failed;
}

/* Waits with a limit are told the time by the core, as everything is. */
static PyObject *now(PyObject *module, PyObject *unused)
{
    (void)module;
    (void)unused;
    return PyFloat_FromDouble((double)irx__clock_boot_ns() / 1e9);
}

/* Adds a row to the list, or ends it; the row is the list's then. Either may be null already. */
static void append(PyObject **rows, PyObject *row)
{
    if (!irx__py_append(*rows, row)) {
        Py_CLEAR(*rows);
    }
}

/* The core's table of options. */
static PyObject *options(PyObject *module, PyObject *unused)
{
    (void)module;
    (void)unused;
    PyObject *rows = PyList_New(0);
    const irx_option *option;
    for (size_t i = 0; rows && (option = irx_option_at(i)); i++) {
        append(&rows, irx__py_option(option));
    }
    return rows;
}

/* The core's table of metrics. */
static PyObject *metrics(PyObject *module, PyObject *unused)
{
    (void)module;
    (void)unused;
    PyObject *rows = PyList_New(0);
    const irx_metric *metric;
    for (size_t i = 0; rows && (metric = irx_metric_at(i)); i++) {
        append(&rows, irx__py_metric(metric));
    }
    return rows;
}

/* What this process has to tell now. The core takes its locks while others may want the
 * interpreter's. */
static PyObject *samples(PyObject *module, PyObject *unused)
{
    (void)module;
    (void)unused;
    irx_sample *taken;
    size_t count;
    PyThreadState *state = PyEval_SaveThread();
    int code = irx_samples_take_all(&taken, &count);
    PyEval_RestoreThread(state);
    if (code != 0) {
        return irx__py_raise(code, NULL);
    }
    PyObject *rows = PyList_New(0);
    for (size_t i = 0; rows && i < count; i++) {
        append(&rows, irx__py_sample(&taken[i]));
    }
    irx_samples_free(taken);
    return rows;
}

/* The version of what is compiled in or loaded, or None. */
static PyObject *component_version(PyObject *module, PyObject *name)
{
    (void)module;
    const char *text = PyUnicode_AsUTF8AndSize(name, NULL);
    return text ? Py_BuildValue("z", irx_component_version(text)) : NULL;
}

static PyObject *jitter_offset(PyObject *module, PyObject *args)
{
    const char *election;
    const char *job;
    long long jitter;
    (void)module;
    if (!PyArg_ParseTuple(args, "ssL", &election, &job, &jitter)) {
        return NULL;
    }
    return PyLong_FromLongLong(irx_jitter_offset(election, job, jitter));
}

static PyObject *period_due(PyObject *module, PyObject *args)
{
    long long ms[4];
    (void)module;
    if (!PyArg_ParseTuple(args, "LLLL", &ms[0], &ms[1], &ms[2], &ms[3])) {
        return NULL;
    }
    return PyLong_FromLongLong(irx_period_due(ms[0], ms[1], ms[2], ms[3]));
}

static PyObject *drain_admit(PyObject *module, PyObject *args)
{
    int key, is_nested, has_waited, has_calls;
    (void)module;
    if (!PyArg_ParseTuple(args, "ippp", &key, &is_nested, &has_waited, &has_calls)) {
        return NULL;
    }
    return PyLong_FromLong(
        (long)irx_drain_admit((irx_key_state)key, is_nested, has_waited, has_calls));
}

/* The SQL, or None where PostgreSQL can't have such names. */
static PyObject *schema(PyObject *module, PyObject *args)
{
    const char *schema_name;
    const char *namespace_name;
    (void)module;
    if (!PyArg_ParseTuple(args, "zz", &schema_name, &namespace_name)) {
        return NULL;
    }
    size_t length = irx_schema(schema_name, namespace_name, NULL, 0);
    if (length == 0) {
        return Py_NewRef(Py_None);
    }
    char *text = PyMem_Malloc(length + 1);
    if (!text) {
        return PyErr_NoMemory();
    }
    length = irx_schema(schema_name, namespace_name, text, length + 1);
    PyObject *made =
        length > 0 ? PyUnicode_FromStringAndSize(text, (Py_ssize_t)length) : PyErr_NoMemory();
    PyMem_Free(text);
    return made;
}

/* The text that a resource fences itself with, or None for an unknown kind of store. */
static PyObject *fence(PyObject *module, PyObject *store)
{
    (void)module;
    const char *name = PyUnicode_AsUTF8AndSize(store, NULL);
    return name ? Py_BuildValue("z", irx_fence(name)) : NULL;
}

/* The HTML of the status page. */
static PyObject *status_page(PyObject *module, PyObject *unused)
{
    (void)module;
    (void)unused;
    return PyUnicode_FromString(irx_status_page());
}

/* A URL with its credentials as ***, as the core shows it in errors. */
static PyObject *shown(PyObject *module, PyObject *url)
{
    (void)module;
    const char *text = PyUnicode_AsUTF8AndSize(url, NULL);
    irx_url read;
    if (!text) {
        return NULL;
    }
    irx__medium_read_url(text, &read, NULL, NULL); /* makes `shown` of a wrong one, too */
    return PyUnicode_DecodeUTF8(read.shown, (Py_ssize_t)strlen(read.shown), "replace");
}

static PyObject *trim(PyObject *module, PyObject *arguments)
{
    (void)module;
    const char *text;
    int is_name;
    size_t length;
    if (!PyArg_ParseTuple(arguments, "sp", &text, &is_name)) {
        return NULL;
    }
    text = irx_setting_trim(text, is_name, &length);
    return PyUnicode_FromStringAndSize(text, (Py_ssize_t)length);
}

static PyMethodDef functions[] = {
    {"now", now, METH_NOARGS,
     "Seconds on the boot-time clock, which keeps running during suspend."},
    {"options", options, METH_NOARGS, "The core's table of options."},
    {"metrics", metrics, METH_NOARGS, "The core's table of metrics."},
    {"samples", samples, METH_NOARGS, "Metric samples of this process's elections."},
    {"shown", shown, METH_O, "A URL with its credentials as ***."},
    {"trim", trim, METH_VARARGS, "A setting without what its source added."},
    {"component_version", component_version, METH_O,
     "Of hiredis, libev, llhttp, yyjson, libyaml, libpq or openssl, or None."},
    {"jitter_offset", jitter_offset, METH_VARARGS, "As irx_jitter_offset."},
    {"drain_admit", drain_admit, METH_VARARGS, "As irx_drain_admit."},
    {"period_due", period_due, METH_VARARGS, "As irx_period_due."},
    {"fence", fence, METH_O, "The fencing script for a resource, or None."},
    {"status_page", status_page, METH_NOARGS, "The HTML of the status page."},
    {"schema", schema, METH_VARARGS, "The SQL that creates a postgres:// election's table."},
    {"close_idle", irx__py_close_idle, METH_O, "Closes the handles that have no work, together."},
    {"watch_termination", irx__py_watch_termination, METH_VARARGS, "As irx__termination_watch."},
    {"unwatch_termination", irx__py_unwatch_termination, METH_NOARGS, "Ends that watch."},
    {"catch_termination", irx__py_catch_termination, METH_NOARGS,
     "Catches SIGTERM if it has its default action."},
    {"count_sigterms", irx__py_count_sigterms, METH_NOARGS,
     "How often the application's handler has had SIGTERM, since the first call."},
    {"is_terminating", irx__py_is_terminating, METH_NOARGS, "Whether SIGTERM has been caught."},
    {NULL, NULL, 0, NULL},
};

static PyModuleDef_Slot slots[] = {
    {Py_mod_exec, (void *)execute},
    {Py_mod_multiple_interpreters, Py_MOD_MULTIPLE_INTERPRETERS_NOT_SUPPORTED},
#ifdef Py_GIL_DISABLED
    {Py_mod_gil, Py_MOD_GIL_NOT_USED},
#endif
    {0, NULL},
};

static struct PyModuleDef definition = {
    PyModuleDef_HEAD_INIT,
    .m_name = "interrex._interrex",
    .m_doc = "The C core's election handle; use the package interrex.",
    .m_size = 0,
    .m_methods = functions,
    .m_slots = slots,
};

PyMODINIT_FUNC PyInit__interrex(void)
{
    return PyModuleDef_Init(&definition);
}
