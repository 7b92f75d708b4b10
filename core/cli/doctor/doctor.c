/* The verb doctor: says what a store is, what it allows, and what an election held there is worth. It
 * decides how findings are told and what the exit status is; the files beside it look. */
#include "cli/doctor/doctor.h"

#include "base/json.h"
#include "base/utf8.h"
#include "cli/backends.h"
#include "os/environment.h"
#include "os/terminal.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

enum { FOUND_MAX = 1024, CHECK_WIDTH = 12, COLUMN = 7 + 2 + CHECK_WIDTH + 2 };

/* ---- findings -------------------------------------------------------------------------------- */

static void print_json(const char *check, const char *state, const char *found, const char *mend)
{
    cli_print(stdout, "{\"check\":\"%s\",\"state\":\"%s\",\"found\":", check, state);
    irx__json_text(stdout, found, strlen(found));
    fputs(",\"mend\":", stdout);
    if (mend[0]) {
        irx__json_text(stdout, mend, strlen(mend));
    } else {
        fputs("null", stdout);
    }
    puts("}");
}

void doctor_tell(doctor *d, const char *check, doctor_state state, const char *mend,
                 const char *format, ...)
{
    static const char *const names[] = {"ok", "warning", "problem"};
    static const char *const colours[] = {"\033[32m", "\033[33m", "\033[31m"};
    char found[FOUND_MAX] = "", remedy[FOUND_MAX];
    va_list arguments;
    if (d->server) {
        snprintf(found, sizeof found, "%.300s: ", d->server);
    }
    size_t used = strlen(found);
    va_start(arguments, format);
    vsnprintf(found + used, sizeof found - used, format, arguments);
    va_end(arguments);
    irx__make_printable(found);
    snprintf(remedy, sizeof remedy, "%s", mend ? mend : "");
    irx__make_printable(remedy);
    if (d->silent) {
        return;
    }
    if (state == DOCTOR_PROBLEM && d->exit_status == CLI_DONE) {
        d->exit_status = CLI_NOT_SO;
    }
    if (d->json) {
        print_json(check, names[state], found, remedy);
    } else {
        cli_print(stdout, "%s%-7s%s  %-*s  ", d->colours ? colours[state] : "", names[state],
                  d->colours ? "\033[0m" : "", CHECK_WIDTH, check);
        cli_wrap(stdout, found, COLUMN, d->width);
        if (remedy[0]) {
            cli_print(stdout, "%*s> ", COLUMN, "");
            cli_wrap(stdout, remedy, COLUMN + 2, d->width);
        }
    }
    fflush(stdout);
}

static const char *mend_server(int code)
{
    switch (code) {
    case IRX_EUNREACHABLE:
        return "start the server, correct the host and port in the URL, or check the firewall";
    case IRX_EAUTH:
        return "check the user and password; if they are right, grant what \"Permissions\" on the "
               "backend's page in docs/stores lists";
    case IRX_EUNAVAILABLE:
        return "if this is a replica, use the primary's address; otherwise check the server's log";
    case IRX_EFOREIGN:
        return "use another --namespace, or inspect the conflicting data and move it away";
    case IRX_ETLS: return "renew the certificate, or pass its CA with --tls-ca";
    case IRX_EFULL: return "set maxmemory-policy to noeviction, and set maxmemory high enough";
    default: return "correct the URL, version or option that the error names";
    }
}

static const char *mend_peer(int code)
{
    switch (code) {
    case IRX_EUNREACHABLE:
        return "start that peer, or correct its host and port in the URL; check for a firewall, or "
               "another program on that port";
    case IRX_EAUTH:
        return "use the same secret for all peers and in this URL: see docs/stores/peers.md";
    case IRX_EFOREIGN:
        return "give that peer a port that no other program uses, and run the same version on all "
               "peers";
    default: return mend_server(code);
    }
}

void doctor_tell_error(doctor *d, const char *check, doctor_state state, const irx_error *why)
{
    const char *server = d->server;
    const char *mend = d->is_peer ? mend_peer(why->code) : mend_server(why->code);
    if (why->code == IRX_EUNREACHABLE && strstr(why->text, "certificate")) { /* libpq's words */
        mend = "set sslrootcert to the root CA, and use a host name that the certificate lists";
    } else if (why->code == IRX_EUNSUPPORTED && state == DOCTOR_WARNING) {
        mend = "elections work; use another server if this limit matters";
    }
    d->server = NULL; /* the text names it */
    doctor_tell(d, check, state, mend, "%s", why->text);
    d->server = server;
}

void doctor_tell_guarantee(doctor *d, const irx_medium_class *class, const char *raise)
{
    static const char *const worth[] = {
        [IRX_GUARANTEE_NONE] = "no guarantee",
        [IRX_GUARANTEE_KERNEL] = "the kernel prevents a second leader in this directory",
        [IRX_GUARANTEE_EXCLUSIVE] = "never two leaders at once, provided that clocks run at the "
                                    "same rate and only one server accepts writes",
        [IRX_GUARANTEE_MAJORITY] =
            "never two leaders at once, even if a minority of the servers fails",
        [IRX_GUARANTEE_TERM] =
            "one leader per term; two can overlap if the store loses its data, or "
            "without the profile steady its contact with a live leader",
    };
    irx_guarantee fast = class->watch && !class->has_voters ? class->guarantee_fast : d->safe;
    if (fast == d->safe) {
        doctor_tell(d, "guarantee", DOCTOR_OK, raise, "%s: %s", irx_guarantee_text(fast),
                    worth[fast]);
        return;
    }
    doctor_tell(d, "guarantee", DOCTOR_OK,
                "takeover=safe with profile=steady strengthens the guarantee; a new election then "
                "waits one timeout for its first leader",
                "%s by default (%s); %s with takeover=safe (%s)", irx_guarantee_text(fast),
                worth[fast], irx_guarantee_text(d->safe), worth[d->safe]);
}

/* ---- backends with nothing to examine -------------------------------------------------------- */

void doctor_memory(doctor *d, const irx_url *url)
{
    (void)url;
    doctor_tell(d, "medium", DOCTOR_WARNING,
                "use a backend that processes can share: local:, redis://, postgres://, etcd://",
                "this backend is for tests: it is limited to one process");
}

void doctor_host(doctor *d, const irx_url *url)
{
    (void)url;
    doctor_tell(d, "connection", DOCTOR_WARNING, "check `connected` in the application",
                "the application provides the transport, so doctor cannot check it");
}

void doctor_other(doctor *d, const irx_url *url)
{
    (void)url;
    doctor_tell(d, "medium", DOCTOR_WARNING, "interrex status shows whether it can be reached",
                "doctor has no checks for this backend");
}

/* ---- the verb -------------------------------------------------------------------------------- */

int cli_doctor(cli_arguments *arguments)
{
    const char *given = arguments->given[CLI_URL];
    const irx_medium_class *class;
    irx_url url;
    if (!cli_read_url(arguments, &url, &class)) {
        return CLI_USAGE;
    }
    doctor d = {
        .settings = &arguments->options->settings,
        .json = arguments->given[CLI_JSON],
        .width = irx__terminal_width(),
        .colours = !irx__environment_get("NO_COLOR") && irx__terminal_has_colours(),
        .loop = ev_loop_new(EVFLAG_AUTO),
        .pace = irx__default_pace(class),
        .safe = class->guarantee_safe,
    };
    if (!d.loop) {
        cli_say("%s", irx_error_text(IRX_ENOMEM));
        return CLI_INTERNAL;
    }
    doctor_tell(&d, "url", DOCTOR_OK, NULL, "%s (%s)", url.shown,
                given ? "--url" : "$INTERREX_URL");
    cli_backend_of(class)->diagnose(&d, &url);
    ev_loop_destroy(d.loop);
    return d.exit_status;
}
