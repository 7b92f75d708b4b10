/* The calls of a handle that return at once: a method per C function. Each turns its arguments and
 * its answer, and runs alone (see METHODS); none waits, keeps anything, or lets others in between
 * its look at the election and its call of the core, so that `close` can not free the election
 * under it. The core's thread never comes here. */
#include "binding.h"

#include <math.h>
#include <stdarg.h>

irx_election *irx__py_opened(PyObject *object)
{
    irx__py_handle *self = (irx__py_handle *)object;
    if (!self->election) {
        irx__py_raise(IRX_ESTOPPED, "the election is closed");
    }
    return self->election;
}

irx_election *irx__py_parsed(PyObject *object, PyObject *args, const char *format, ...)
{
    va_list targets;
    va_start(targets, format);
    const bool is_parsed = PyArg_VaParse(args, format, targets);
    va_end(targets);
    return is_parsed ? irx__py_opened(object) : NULL;
}

static PyObject *answer(int code)
{
    return code == 0 ? Py_NewRef(Py_None) : irx__py_raise(code, NULL);
}

bool irx__py_need_ms(PyObject *value, int64_t *need_ms)
{
    double need_s = PyFloat_AsDouble(value);
    if (need_s == -1.0 && PyErr_Occurred()) {
        return false;
    }
    if (!(need_s >= 0.0)) {
        PyErr_SetString(PyExc_ValueError, "need: a number of seconds, 0 or more, was expected");
        return false;
    }
    *need_ms = need_s >= 9e12 ? INT64_MAX : (int64_t)ceil(need_s * 1000.0);
    return true;
}

/* The token of a leadership that lasts for `need` seconds more, draining included; or None. */
static PyObject *handle_check(PyObject *object, PyObject *need)
{
    irx__py_handle *self = (irx__py_handle *)object;
    int64_t need_ms;
    if (!irx__py_need_ms(need, &need_ms)) {
        return NULL;
    }
    irx_token token = {0};
    if (self->election) {
        irx_election_check(self->election, need_ms, &token);
    }
    return irx__py_token(token);
}

/* The token of a leadership that takes new work; or None. */
static PyObject *handle_leads(PyObject *object, PyObject *unused)
{
    (void)unused;
    irx__py_handle *self = (irx__py_handle *)object;
    irx_token token = {0};
    if (self->election) {
        irx_election_leads(self->election, 0, &token);
    }
    return irx__py_token(token);
}

static const char PIECE[] = "interrex.piece_of_work";

static void end_once(irx__py_handle *self, PyObject *piece)
{
    bool ended = PyCapsule_GetContext(piece);
    if (!ended && self->election) {
        irx_election_work_end(self->election);
    }
    PyCapsule_SetContext(piece, self); /* anything but null: it has ended */
}

static void end_piece(PyObject *piece)
{
    irx__py_handle *self = PyCapsule_GetPointer(piece, PIECE);
    IRX_ALONE_BEGIN(self);
    end_once(self, piece);
    IRX_ALONE_END();
    Py_DECREF(self);
}

/* Begins a piece of leader work, and returns its token; or None. The piece is an object that ends
 * with its last reference. It is in the list `begun` before any signal handler can run: so a caller
 * who is interrupted can end it, and one who forgets it has done so. */
static PyObject *handle_work_begin(PyObject *object, PyObject *args)
{
    PyObject *begun;
    int joins_drain = 0;
    irx_election *election = irx__py_parsed(object, args, "O|p", &begun, &joins_drain);
    if (!election) {
        return NULL;
    }
    irx_token token;
    int code = (joins_drain ? irx_election_work_join : irx_election_work_begin)(election, &token);
    if (code == IRX_ENOTLEADER) {
        return Py_NewRef(Py_None);
    }
    if (code != 0) {
        return irx__py_raise(code, NULL);
    }
    PyObject *piece = PyCapsule_New(object, PIECE, end_piece);
    if (!piece) {
        irx_election_work_end(election);
        return NULL;
    }
    Py_INCREF(object);
    return irx__py_append(begun, piece) ? irx__py_token(token) : NULL;
}

/* Ends the pieces in `begun` and empties it. To empty it is not enough: a free-threaded Python may
 * free what another thread has made only when that thread goes on. */
static PyObject *handle_work_end(PyObject *object, PyObject *begun)
{
    Py_ssize_t count = PyList_Size(begun);
    for (Py_ssize_t i = 0; i < count; i++) {
        PyObject *piece = PySequence_GetItem(begun, i);
        if (!piece) {
            return NULL;
        }
        if (PyCapsule_IsValid(piece, PIECE)) {
            end_once((irx__py_handle *)object, piece);
        }
        Py_DECREF(piece);
    }
    return count < 0 || PyList_SetSlice(begun, 0, count, NULL) != 0 ? NULL : Py_NewRef(Py_None);
}

static PyObject *handle_work_failed(PyObject *object, PyObject *unused)
{
    (void)unused;
    irx_election_work_failed(((irx__py_handle *)object)->election); /* null once closed */
    return Py_NewRef(Py_None);
}

static PyObject *handle_program_failed(PyObject *object, PyObject *unused)
{
    (void)unused;
    irx_election_program_failed(((irx__py_handle *)object)->election); /* null once closed */
    return Py_NewRef(Py_None);
}

static PyObject *handle_pulse(PyObject *object, PyObject *unused)
{
    (void)unused;
    irx__py_handle *self = (irx__py_handle *)object;
    if (self->election) {
        irx_election_pulse(self->election);
    }
    return Py_NewRef(Py_None);
}

/* (username or None, password, lifetime in milliseconds) */
static PyObject *handle_log_in(PyObject *object, PyObject *arguments)
{
    irx_election *election = irx__py_opened(object);
    const char *username;
    const char *password;
    long long lifetime_ms;
    if (!election || !PyArg_ParseTuple(arguments, "zsL", &username, &password, &lifetime_ms)) {
        return NULL;
    }
    return answer(irx_election_log_in(election, username, password, lifetime_ms));
}

static PyObject *handle_login_failed(PyObject *object, PyObject *why)
{
    irx_election *election = irx__py_opened(object);
    const char *text = election ? PyUnicode_AsUTF8AndSize(why, NULL) : NULL;
    return text ? answer(irx_election_login_failed(election, text)) : NULL;
}

static PyObject *handle_transfer(PyObject *object, PyObject *session)
{
    if (!irx__py_opened(object)) {
        return NULL;
    }
    if (!PyUnicode_Check(session)) {
        PyErr_SetString(PyExc_TypeError, "id: a member's id, a str, was expected");
        return NULL;
    }
    const char *text = PyUnicode_AsUTF8AndSize(session, NULL);
    if (!text) {
        return NULL;
    }
    irx_id id;
    if (!irx_id_parse(text, &id)) {
        return irx__py_raise(IRX_ENOMEMBER,
                             "id: a member's id has 32 hexadecimal digits, see members()");
    }
    irx_election *election = irx__py_opened(object); /* reading a text may have let others in */
    return election ? answer(irx_election_transfer(election, id)) : NULL;
}

static PyObject *handle_status(irx_election *election)
{
    irx_status status;
    int code = irx_election_status(election, &status);
    return code == 0 ? irx__py_status(&status) : irx__py_raise(code, NULL);
}

static PyObject *handle_members(irx_election *election)
{
    irx_member_info *members = NULL;
    size_t count = 0;
    int code = irx_election_members(election, &members, &count);
    if (code != 0) {
        return irx__py_raise(code, NULL);
    }
    PyObject *list = irx__py_members(members, count);
    irx_members_free(members);
    return list;
}

/* The meta of one member, as bytes: of the leader, mostly. */
static PyObject *handle_meta_of(PyObject *object, PyObject *session)
{
    irx_election *election = irx__py_opened(object);
    irx_id id;
    const char *text = election ? PyUnicode_AsUTF8AndSize(session, NULL) : NULL;
    if (!text) {
        return NULL;
    }
    if (!irx_id_parse(text, &id)) {
        return Py_NewRef(Py_None);
    }
    election = irx__py_opened(object); /* reading a text may have let others in */
    if (!election) {
        return NULL;
    }
    irx_member_info *member = NULL;
    int code = irx_election_member(election, id, &member);
    if (code != 0) {
        return code == IRX_ENOMEMBER ? Py_NewRef(Py_None) : irx__py_raise(code, NULL);
    }
    PyObject *meta = irx__py_meta_of(member);
    irx_members_free(member);
    return meta;
}

static PyObject *handle_metrics(irx_election *election)
{
    irx_metrics metrics;
    int code = irx_election_metrics(election, &metrics);
    return code == 0 ? irx__py_metrics(&metrics) : irx__py_raise(code, NULL);
}

/* Frees the text. */
static PyObject *text_or_error(int code, char *text)
{
    if (code != 0) {
        return irx__py_raise(code, NULL);
    }
    PyObject *result = PyUnicode_DecodeUTF8(text, (Py_ssize_t)strlen(text), "replace");
    irx_text_free(text);
    return result;
}

static PyObject *text_of(irx_election *election, int (*read)(irx_election *, char **))
{
    char *text = NULL;
    int code = read(election, &text);
    return text_or_error(code, text);
}

static PyObject *handle_state(PyObject *object, PyObject *args)
{
    const char *query = "";
    int details = 0;
    Py_ssize_t length = 0;
    irx_election *election = irx__py_parsed(object, args, "|y#p:state", &query, &length, &details);
    if (!election) {
        return NULL;
    }
    char *text = NULL;
    int code = irx_election_state_for(election, query, details, &text);
    return text_or_error(code, text);
}

static int read_problems(irx_election *election, char **json)
{
    return irx_election_problems(election, true, json);
}

static PyObject *ticket_of(irx_election *election, int (*request)(irx_election *, uint64_t *))
{
    uint64_t ticket = 0;
    int code = request(election, &ticket);
    return irx__py_ticket_or(code, ticket, NULL);
}

static PyObject *handle_value(irx_election *election)
{
    irx_value *value = NULL;
    int code = irx_election_value(election, &value);
    if (code != 0) {
        return irx__py_raise(code, NULL);
    }
    PyObject *result = irx__py_published(value);
    irx_value_free(value);
    return result;
}

static PyObject *handle_event_fd(irx_election *election)
{
    int fd = irx_election_event_fd(election);
    return fd >= 0 ? PyLong_FromLong(fd) : irx__py_raise(fd, NULL);
}

/* The methods that take no argument and need an open `election`, each with its result. */
#define PLAIN_METHODS(_)                                                                           \
    _(start, answer(irx_election_start(election)))                                                 \
    _(stop, answer(irx_election_stop(election)))                                                   \
    _(move, answer(irx_election_move(election)))                                                   \
    _(resign, answer(irx_election_resign(election)))                                               \
    _(resign_after_jobs, answer(irx_election_resign_after_jobs(election)))                         \
    _(refresh_members, ticket_of(election, irx_election_refresh_members))                          \
    _(when_caught_up, ticket_of(election, irx_election_when_caught_up))                            \
    _(is_caught_up, PyBool_FromLong(irx_election_is_caught_up(election)))                          \
    _(jobs, text_of(election, irx_election_jobs))                                                  \
    _(problems, text_of(election, read_problems))                                                  \
    _(history, text_of(election, irx_election_history))                                            \
    _(successions, text_of(election, irx_election_successions))                                    \
    _(status, handle_status(election))                                                             \
    _(members, handle_members(election))                                                           \
    _(metrics, handle_metrics(election))                                                           \
    _(value, handle_value(election))                                                               \
    _(event_fd, handle_event_fd(election))

/* The other methods that run alone: all but `take`, which waits and lets signal handlers run. */
#define METHODS(_)                                                                                 \
    _(check, handle_check, METH_O)                                                                 \
    _(leads, handle_leads, METH_NOARGS)                                                            \
    _(work_begin, handle_work_begin, METH_VARARGS)                                                 \
    _(work_end, handle_work_end, METH_O)                                                           \
    _(program_failed, handle_program_failed, METH_NOARGS)                                          \
    _(work_failed, handle_work_failed, METH_NOARGS)                                                \
    _(pulse, handle_pulse, METH_NOARGS)                                                            \
    _(log_in, handle_log_in, METH_VARARGS)                                                         \
    _(login_failed, handle_login_failed, METH_O)                                                   \
    _(transfer, handle_transfer, METH_O)                                                           \
    _(state, handle_state, METH_VARARGS)                                                           \
    _(meta_of, handle_meta_of, METH_O)                                                             \
    IRX_PY_METHODS(_)

#define DEFINE_ALONE(name, function, flags)                                                        \
    static PyObject *alone_##name(PyObject *object, PyObject *argument)                            \
    {                                                                                              \
        PyObject *result;                                                                          \
        IRX_ALONE_BEGIN(object);                                                                   \
        result = function(object, argument);                                                       \
        IRX_ALONE_END();                                                                           \
        return result;                                                                             \
    }
METHODS(DEFINE_ALONE)

#define DEFINE_PLAIN(name, result)                                                                 \
    static PyObject *plain_##name(PyObject *object, PyObject *unused)                              \
    {                                                                                              \
        (void)unused;                                                                              \
        irx_election *election = irx__py_opened(object);                                           \
        return election ? (result) : NULL;                                                         \
    }                                                                                              \
    DEFINE_ALONE(name, plain_##name, METH_NOARGS)
PLAIN_METHODS(DEFINE_PLAIN)

#define ROW(name, function, flags)                                                                 \
    ,                                                                                              \
    {                                                                                              \
        #name, alone_##name, flags, NULL                                                           \
    }
#define PLAIN_ROW(name, result) ROW(name, plain_##name, METH_NOARGS)
PyMethodDef irx__py_methods[] = {
    {"take", irx__py_take, METH_VARARGS, NULL} METHODS(ROW) PLAIN_METHODS(PLAIN_ROW),
    {NULL, NULL, 0, NULL},
};
