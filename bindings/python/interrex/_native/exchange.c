/* The calls of a handle by which members tell each other something: meta, messages, the published
 * value. Bytes go in and come out as they are; what they mean is decided in json_values.py.
 * Each returns at once with the ticket of what it began, and runs alone, as the calls in calls.c
 * do and for the same reason. Who may do what is the core's to say: here its refusal gets the
 * words that the caller's arguments explain. */
#include "binding.h"
/* After <Python.h>, as every header must be. */
#include "features/jobs/job_backend.h"
#include "runtime/fenced.h"

#include <stdio.h>

/* The words for a refusal that depends on nothing but the size, or null: the core's own will do. */
static const char *size_text(int code, const char *what, size_t length, size_t limit, char *text,
                             size_t room)
{
    if (code == IRX_ETOOLARGE) {
        snprintf(text, room, "%s of %zu bytes of JSON is larger than the limit of %zu bytes", what,
                 length, limit);
        return text;
    }
    if (code == IRX_EFULL) {
        snprintf(text, room, "%s was refused: %d requests of this election are already in progress",
                 what, (int)IRX_REQUESTS_MAX);
        return text;
    }
    return NULL;
}

PyObject *irx__py_set_meta(PyObject *object, PyObject *meta)
{
    irx_election *election = irx__py_opened(object);
    char *data;
    Py_ssize_t length;
    if (!election || PyBytes_AsStringAndSize(meta, &data, &length) != 0) {
        return NULL;
    }
    uint64_t ticket = 0;
    char text[IRX_ERROR_TEXT_MAX];
    int code = irx_election_set_meta(election, data, (size_t)length, &ticket);
    return irx__py_ticket_or(
        code, ticket,
        size_text(code, "a meta", (size_t)length, IRX_OWN_META_MAX, text, sizeof text));
}

/* 'leader', 'followers', 'all' or 32 hexadecimal digits. */
static bool audience_from(const char *to, irx_audience *audience, irx_id *member)
{
    static const struct {
        const char *word;
        irx_audience audience;
    } known[] = {
        {"leader", IRX_TO_LEADER},
        {"followers", IRX_TO_FOLLOWERS},
        {"all", IRX_TO_ALL},
    };
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (strcmp(to, known[i].word) == 0) {
            *audience = known[i].audience;
            return true;
        }
    }
    *audience = IRX_TO_MEMBER;
    return irx_id_parse(to, member);
}

static const char *send_text(int code, irx_audience audience)
{
    if (code == IRX_ENOMEMBER) {
        return audience == IRX_TO_LEADER ? "cannot send to the leader: no leader is known"
                                         : "to: no member has this id, see members()";
    }
    if (code == IRX_ESTATE && audience == IRX_TO_LEADER) {
        return "this member is the leader, and cannot send a message to itself";
    }
    if (code == IRX_EUNSUPPORTED) {
        return "this backend does not support messages: send them over the transport that host: "
               "uses";
    }
    return NULL;
}

PyObject *irx__py_send(PyObject *object, PyObject *args)
{
    const char *to;
    const char *data;
    Py_ssize_t length;
    if (!irx__py_opened(object) || !PyArg_ParseTuple(args, "sy#:send", &to, &data, &length)) {
        return NULL;
    }
    irx_audience audience;
    irx_id member = {0, 0};
    if (!audience_from(to, &audience, &member)) {
        return irx__py_raise(IRX_ENOMEMBER,
                             "to: 'leader', 'followers', 'all' or a member's id was expected, 32 "
                             "hexadecimal digits, see members()");
    }
    irx_election *election = irx__py_opened(object); /* reading a text may have let others in */
    if (!election) {
        return NULL;
    }
    uint64_t ticket = 0;
    char text[IRX_ERROR_TEXT_MAX];
    int code = irx_election_send(election, audience, member, data, (size_t)length, &ticket);
    const char *story = size_text(code, "a message", (size_t)length,
                                  irx_election_message_max(election), text, sizeof text);
    return irx__py_ticket_or(code, ticket, story ? story : send_text(code, audience));
}

PyObject *irx__py_check_ledger(PyObject *object, PyObject *will_restore)
{
    irx_election *election = ((irx__py_handle *)object)->election;
    irx_error error;
    if (election && irx__jobs_check_backend(election, will_restore == Py_True, &error) != 0) {
        return irx__py_raise(error.code, error.text);
    }
    Py_RETURN_NONE;
}

PyObject *irx__py_mark_fenced(PyObject *object, PyObject *unused)
{
    (void)unused;
    irx__election_mark_fenced(((irx__py_handle *)object)->election);
    Py_RETURN_NONE;
}

PyObject *irx__py_check_saving(PyObject *object, PyObject *unused)
{
    (void)unused;
    irx_error error;
    if (irx_election_check_saving(((irx__py_handle *)object)->election, &error) != 0) {
        return irx__py_raise(error.code, error.text);
    }
    Py_RETURN_NONE;
}

/* (value, the term of the leadership that publishes it; by default the present one) */
PyObject *irx__py_publish(PyObject *object, PyObject *args)
{
    const char *data;
    Py_ssize_t length;
    unsigned long long term = 0;
    irx_election *election = irx__py_parsed(object, args, "y#|K:publish", &data, &length, &term);
    if (!election) {
        return NULL;
    }
    uint64_t ticket = 0;
    char text[IRX_ERROR_TEXT_MAX];
    int code = irx_election_publish_as(election, term, data, (size_t)length, &ticket);
    if (code == IRX_ECONFIG) {
        return irx__py_check_saving(object, NULL);
    }
    return irx__py_ticket_or(
        code, ticket, size_text(code, "a value", (size_t)length, IRX_VALUE_MAX, text, sizeof text));
}

PyObject *irx__py_receive(PyObject *object, PyObject *args)
{
    const char *from;
    const char *data;
    Py_ssize_t length;
    irx_election *election = irx__py_parsed(object, args, "sy#:receive", &from, &data, &length);
    if (!election) {
        return NULL;
    }
    int code = irx_election_receive(election, from, data, (size_t)length);
    return code == 0 ? Py_NewRef(Py_None) : irx__py_raise(code, NULL);
}

static PyObject *change_voters(PyObject *object, PyObject *args,
                               int (*change)(irx_election *, const char *, irx_error *))
{
    const char *voters;
    irx_error error;
    irx_election *election = irx__py_parsed(object, args, "s", &voters);
    if (!election) {
        return NULL;
    }
    int code = change(election, voters, &error);
    return code == 0 ? Py_NewRef(Py_None) : irx__py_raise(code, error.text);
}

PyObject *irx__py_set_voters(PyObject *object, PyObject *args)
{
    return change_voters(object, args, irx_election_set_voters);
}

PyObject *irx__py_add_voter(PyObject *object, PyObject *args)
{
    return change_voters(object, args, irx_election_add_voter);
}

PyObject *irx__py_remove_voter(PyObject *object, PyObject *args)
{
    return change_voters(object, args, irx_election_remove_voter);
}

PyObject *irx__py_restore(PyObject *object, PyObject *args)
{
    const char *state;
    Py_ssize_t length;
    irx_error error;
    irx_election *election = irx__py_parsed(object, args, "y#:restore", &state, &length);
    if (!election) {
        return NULL;
    }
    int code = irx_election_restore(election, state, (size_t)length, &error);
    return code == 0 ? Py_NewRef(Py_None) : irx__py_raise(code, error.text);
}

PyObject *irx__py_persisted(PyObject *object, PyObject *args)
{
    const char *failure;
    irx_election *election = irx__py_opened(object);
    if (!election || !PyArg_ParseTuple(args, "z:persisted", &failure)) {
        return NULL;
    }
    int code = irx_election_persisted(election, failure);
    return code == 0 ? Py_NewRef(Py_None) : irx__py_raise(code, NULL);
}
