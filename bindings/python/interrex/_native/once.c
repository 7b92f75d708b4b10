/* The job ledger's calls. once.py has checked the types; the core checks the values. */
#include "binding.h"

/* once_begin(once, tickets).
 * The ticket goes into that list, where no signal handler can lose it; None: nobody waits. */
PyObject *irx__py_once_begin(PyObject *object, PyObject *args)
{
    PyObject *given, *tickets;
    if (!PyArg_ParseTuple(args, "OO:once_begin", &given, &tickets)) {
        return NULL;
    }
    const irx_once_request request = {
        .size = sizeof request,
        .overlap = (irx_overlap)irx__py_number_field(given, "overlap"),
        .attempts = irx__py_number_field(given, "attempt_limit"),
        .retry_delay_ms = irx__py_number_field(given, "retry_delay_ms"),
        .time_limit_ms = irx__py_number_field(given, "time_limit_ms"),
        .catch_up = irx__py_number_field(given, "catch_up"),
        .once.job = irx__py_text_field(given, "job"),
        .once.tick = irx__py_number_field(given, "tick"),
        .once.grace_ms = irx__py_number_field(given, "grace_ms"),
        .once.retry = irx__py_number_field(given, "retry") != 0,
        .once.mode = (irx_once_mode)irx__py_number_field(given, "mode"),
        .once.next = irx__py_number_field(given, "next"),
        .once.schedule = irx__py_text_field(given, "schedule"),
        .once.window = irx__py_number_field(given, "window"),
        .once.trust_leader = irx__py_number_field(given, "trust_leader") != 0,
    };
    irx_election *election = PyErr_Occurred() ? NULL : irx__py_opened(object);
    if (!election) {
        return NULL;
    }
    const bool waits = tickets != Py_None;
    uint64_t ticket = 0;
    irx_error error;
    if (irx_election_once_request(election, &request, waits ? &ticket : NULL, &error) != 0) {
        return irx__py_raise_error(&error);
    }
    if (!waits) {
        return Py_NewRef(Py_None);
    }
    atomic_store(&((irx__py_handle *)object)->has_jobs, true);
    if (!irx__py_append(tickets, PyLong_FromUnsignedLongLong(ticket))) {
        irx_election_once_end(election, ticket, IRX_JOB_INTERRUPTED);
        return NULL;
    }
    return Py_NewRef(Py_None);
}

/* once_end(ticket, outcome, is_complete=False): whether the run counts as interrupted. So it does once
 * the handle is closed, or in the child of a fork. */
PyObject *irx__py_once_end(PyObject *object, PyObject *args)
{
    unsigned long long ticket;
    int outcome, is_complete = 0;
    if (!PyArg_ParseTuple(args, "Ki|p:once_end", &ticket, &outcome, &is_complete)) {
        return NULL;
    }
    irx_election *election = ((irx__py_handle *)object)->election;
    const int code = is_complete
                         ? irx_election_once_complete(election, ticket)
                         : irx_election_once_end(election, ticket, (irx_job_outcome)outcome);
    return PyBool_FromLong(code != 0);
}

/* once_fail(ticket, name, message): as once_end. */
PyObject *irx__py_once_fail(PyObject *object, PyObject *args)
{
    unsigned long long ticket;
    const char *name, *message;
    if (!PyArg_ParseTuple(args, "Kss:once_fail", &ticket, &name, &message)) {
        return NULL;
    }
    irx_election *election = ((irx__py_handle *)object)->election;
    return PyBool_FromLong(irx_election_once_fail(election, ticket, name, message) != 0);
}

/* once_last_success(ticket): a tick, or None. */
PyObject *irx__py_once_last_success(PyObject *object, PyObject *args)
{
    unsigned long long ticket;
    if (!PyArg_ParseTuple(args, "K:once_last_success", &ticket)) {
        return NULL;
    }
    const int64_t tick =
        irx_election_once_last_success(((irx__py_handle *)object)->election, ticket);
    return tick < 0 ? Py_NewRef(Py_None) : PyLong_FromLongLong(tick);
}

/* once_owed(ticket): the fields of irx_owed, or None. */
PyObject *irx__py_once_owed(PyObject *object, PyObject *args)
{
    unsigned long long ticket;
    if (!PyArg_ParseTuple(args, "K:once_owed", &ticket)) {
        return NULL;
    }
    irx_owed owed;
    if (!irx_election_once_owed(((irx__py_handle *)object)->election, ticket, &owed)) {
        return Py_NewRef(Py_None);
    }
    return Py_BuildValue("LLLL", (long long)owed.again, (long long)owed.next, (long long)owed.from,
                         (long long)owed.until);
}

/* once_aborted(ticket): the reason and whether the run is abandoned, or None. */
PyObject *irx__py_once_aborted(PyObject *object, PyObject *args)
{
    unsigned long long ticket;
    if (!PyArg_ParseTuple(args, "K:once_aborted", &ticket)) {
        return NULL;
    }
    irx_error why;
    const irx_abort_state state =
        irx_election_once_aborted(((irx__py_handle *)object)->election, ticket, &why);
    if (state == IRX_ABORT_NONE) {
        return Py_NewRef(Py_None);
    }
    return Py_BuildValue("sO", why.text, state == IRX_ABORT_ABANDONED ? Py_True : Py_False);
}

/* grace_extension(grace): both in seconds. */
PyObject *irx__py_grace_extension(PyObject *object, PyObject *args)
{
    double grace;
    if (!PyArg_ParseTuple(args, "d:grace_extension", &grace)) {
        return NULL;
    }
    const int64_t grace_ms = grace >= 0 && grace < INT32_MAX ? (int64_t)(grace * 1000) : 0;
    irx_election *election = ((irx__py_handle *)object)->election;
    return PyFloat_FromDouble((double)irx_election_grace_extension_ms(election, grace_ms) / 1000);
}

PyObject *irx__py_has_running_jobs(PyObject *object, PyObject *unused)
{
    (void)unused;
    return PyBool_FromLong(irx_election_has_running_jobs(((irx__py_handle *)object)->election));
}

PyObject *irx__py_judge_failure(PyObject *object, PyObject *is_hung)
{
    irx_election *election = ((irx__py_handle *)object)->election;
    return PyLong_FromLong(irx_election_judge_failure(election, Py_IsTrue(is_hung)));
}

/* On a closed or forked election, the work itself reports that. */
PyObject *irx__py_work_declare(PyObject *object, PyObject *arguments)
{
    const char *name;
    int has_work;
    if (!PyArg_ParseTuple(arguments, "sp", &name, &has_work)) {
        return NULL;
    }
    const int code =
        irx_election_work_declare(((irx__py_handle *)object)->election, name, has_work);
    return code == IRX_ENOMEM ? PyErr_NoMemory() : Py_NewRef(Py_None);
}

/* It only reports, so it never raises into a supervisor. */
PyObject *irx__py_work_failing(PyObject *object, PyObject *arguments)
{
    const char *name;
    int is_failing;
    if (!PyArg_ParseTuple(arguments, "sp", &name, &is_failing)) {
        return NULL;
    }
    (void)irx_election_work_failing(((irx__py_handle *)object)->election, name, is_failing);
    return Py_NewRef(Py_None);
}

/* count_adds(queue, outcome, count) */
PyObject *irx__py_count_adds(PyObject *object, PyObject *arguments)
{
    const char *queue;
    int outcome;
    unsigned long long count;
    if (!PyArg_ParseTuple(arguments, "siK", &queue, &outcome, &count)) {
        return NULL;
    }
    irx_election_count_adds(((irx__py_handle *)object)->election, queue, (irx_add_outcome)outcome,
                            count);
    return Py_NewRef(Py_None);
}

/* The text of the conflict, or None. */
PyObject *irx__py_job_conflict(PyObject *object, PyObject *unused)
{
    (void)unused;
    irx_error error;
    if (!irx_election_job_conflict(((irx__py_handle *)object)->election, &error)) {
        return Py_NewRef(Py_None);
    }
    return PyUnicode_DecodeUTF8(error.text, (Py_ssize_t)strlen(error.text), "replace");
}
