/* `interrex run --http`: answers applications beside it that only want to know who leads. */
#ifndef IRX_CLI_HTTP_H
#define IRX_CLI_HTTP_H

#include "cli/cli.h"
#include "cli/http_request.h"
#include "cli/monitor.h"
#include "interrex.h"

typedef struct cli_http cli_http;

/* Listens at --http, and answers in a thread of its own until it is ended, which is before the election is
 * closed. The thread inherits which signals are blocked. Null, with the exit status: it was told why.
 * `monitor` may be null. */
cli_http *cli_http_begin(const cli_arguments *arguments, irx_election *election,
                         cli_monitor *monitor, int *exit_status);
void cli_http_end(cli_http *http); /* at once, whoever still reads; null is fine */

/* http_address.c: a descriptor that listens there; -1 as above. */
int cli_http_listen(const char *address, bool *is_loopback, int *exit_status);

/* http_host.c. `hosts` is what --http-host gives. False if that is malformed, which was reported. */
bool cli_http_hosts_check(const char *hosts);
/* Whether a request with this Host header is answered; `hosts` may be empty. */
bool cli_http_host_allowed(const char *host, const char *hosts);

/* http_answers.c. What is sent; `bytes` null: memory is out. */
typedef struct cli_answer {
    char *bytes;
    size_t length;
    bool live; /* events follow */
    bool shows_work;
    bool shows_locks;
} cli_answer;

/* What one client may see of an election. */
typedef struct cli_exposure {
    irx_election *election;
    bool details;
    bool token;
} cli_exposure;

/* `status` as cli_request_read gives it, or another one that refuses. */
cli_answer cli_answer_to(const cli_exposure *exposure, const cli_request *request, int status);
cli_answer cli_answer_event(const cli_exposure *exposure, const cli_request *request);

#endif
