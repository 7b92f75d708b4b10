/* What a client asks for. */
#ifndef IRX_CLI_HTTP_REQUEST_H
#define IRX_CLI_HTTP_REQUEST_H

#include <stdbool.h>
#include <stddef.h>

enum { CLI_REQUEST_MAX = 8192 }; /* bytes of a request's head; a longer one never completes */

typedef struct cli_request {
    char path[16];    /* without its query; a longer one is cut, and no page has such a name */
    char query[1024]; /* a longer one is cut; the page puts its own parameter first */
    char host[264];   /* the Host header; empty: none */
    bool head;        /* HEAD: the answer has no body */
    bool live;        /* an EventSource asks */
} cli_request;

/* Reads what has come so far. 0: more has to come; 200: *request is written; else the status that
 * refuses it. */
int cli_request_read(const char *bytes, size_t length, cli_request *request);

#endif
