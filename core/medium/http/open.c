/* The way from a closed connection to one that requests may be sent on: the socket, then TLS where it
 * has to be. Decides how long that may take, and says where it ended. It must never block, look a
 * name up, or ask the server anything. */
#include "base/error.h"
#include "medium/http/internal.h"
#include "medium/medium.h"

#include <errno.h>
#include <string.h>

static void opened(irx__http *http)
{
    http->state = IRX_HTTP_OPEN;
    ev_timer_stop(http->loop, &http->attempt);
    http->hooks->opened(http->owner, http);
}

/* ---- the socket ------------------------------------------------------------------------------ */

/* What came of dialling: it goes on, or the last address' error is told, soon. */
static void dialled(irx__http *http, int status)
{
    irx_error error;
    if (status == 0) {
        ev_io_set(&http->writing, http->dial.fd, EV_WRITE);
        ev_io_start(http->loop, &http->writing);
        return;
    }
    irx__error_set(&error, IRX_EUNREACHABLE, "%.160s: %s", http->shown, strerror(status));
    irx__http_fail(http, &error);
}

void irx__http_connected(irx__http *http)
{
    ev_io_stop(http->loop, &http->writing);
    int status = irx__dial_go_on(&http->dial);
    if (status != 0) {
        dialled(http, status == EINPROGRESS ? 0 : status);
        return;
    }
    irx__http_reader_begin(&http->reader);
    ev_io_set(&http->reading, http->dial.fd, EV_READ);
    ev_io_set(&http->writing, http->dial.fd, EV_WRITE);
    ev_io_start(http->loop, &http->reading);
    irx_error why;
    if (!http->tls_client) {
        opened(http);
    } else if (irx__tls_open(http->tls_client, &http->tls, &why) != 0) {
        irx__http_fail_with(http, why.code, why.text);
    } else {
        http->state = IRX_HTTP_SHAKING;
        irx__http_shake(http);
    }
}

/* ---- the handshake --------------------------------------------------------------------------- */

void irx__http_shake(irx__http *http)
{
    irx_error why, unsent;
    if (!irx__http_take_sealed(http, &why)) {
        irx_error told;
        irx__error_set(&told, why.code, "%.200s (does it speak TLS at this port?)", why.text);
        irx__http_fail_with(http, told.code, told.text);
        return;
    }
    int done = irx__tls_shake(http->tls, &why);
    /* Also where it failed: the server logs what it is told then. */
    int sent = irx__http_send_sealed(http, &unsent);
    if (done < 0 || sent < 0) {
        const irx_error *first = done < 0 ? &why : &unsent;
        irx__http_fail_with(http, first->code, first->text);
        return;
    }
    if (sent == 0) {
        ev_io_start(http->loop, &http->writing);
    } else {
        ev_io_stop(http->loop, &http->writing);
    }
    if (done > 0) {
        /* The server's first word may have come with the end of the handshake. */
        ev_feed_event(http->loop, &http->reading, EV_READ);
        opened(http);
    }
}

/* ---- the attempt ----------------------------------------------------------------------------- */

void irx__http_attempt_over(irx__http *http)
{
    irx_error error;
    irx__error_set(&error, IRX_EUNREACHABLE, "%.160s: %s within %d s", http->shown,
                   http->state == IRX_HTTP_RESOLVING    ? "its address was not found"
                   : http->state == IRX_HTTP_CONNECTING ? "no connection was made"
                                                        : "TLS was not agreed on (does it speak "
                                                          "TLS at this port?)",
                   (int)(IRX_CONNECT_LIMIT_NS / 1000000000));
    irx__http_fail_now(http, &error);
}

void irx__http_open(irx__http *http, const char *host)
{
    http->state = IRX_HTTP_RESOLVING;
    http->serial++;
    http->host = host;
    ev_timer_set(&http->attempt, (double)IRX_CONNECT_LIMIT_NS * 1e-9, 0.0);
    ev_now_update(http->loop);
    ev_timer_start(http->loop, &http->attempt);
}

void irx__http_connect(irx__http *http, const irx__addresses *addresses)
{
    http->state = IRX_HTTP_CONNECTING;
    dialled(http, irx__dial_begin(&http->dial, addresses));
}
