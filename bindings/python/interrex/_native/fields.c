/* Reads the attributes of a request for a job or a lock, which Python passes whole. */
#include "binding.h"

static PyObject *field(PyObject *request, const char *name)
{
    return PyErr_Occurred() ? NULL : PyObject_GetAttrString(request, name);
}

int64_t irx__py_number_field(PyObject *request, const char *name)
{
    PyObject *value = field(request, name);
    const int64_t number = value ? PyLong_AsLongLong(value) : 0;
    Py_XDECREF(value);
    return number;
}

const char *irx__py_text_field(PyObject *request, const char *name)
{
    PyObject *value = field(request, name);
    const char *text = NULL;
    const bool is_read = value && PyArg_Parse(value, "z", &text);
    Py_XDECREF(value);
    return is_read ? text : NULL;
}
