/* How processes hear of each other's end sooner than by asking their store.
 *
 * Who has a presence listens on a socket, its *line*. Who watches a process has a connection to its
 * line, a *link*, and sees it end when the process does, however that ends. It proves nothing: it
 * says when to ask the store. All that is ever said on a link is whom its caller means. */
#ifndef IRX_LINKS_H
#define IRX_LINKS_H

#include "interrex_types.h"
#include "os/listener.h"

#include <ev.h>
#include <stdbool.h>

enum {
    /* Descriptors that callers cost us at most. Those beyond wait with the kernel, and see our end
     * all the same. */
    IRX__CALLERS = 64,
    IRX__LINE_ADDRESS_MAX = 80 /* "10.0.0.5 41234", final zero included */
};

typedef struct irx__caller {
    struct ev_io heard; /* active: the place is taken */
    bool means_us;      /* it has said so */
} irx__caller;

/* Zero: closed. */
typedef struct irx__line {
    irx__listener listener;
    bool is_named; /* for this host, and not by TCP */
    irx_id process;
    irx__caller callers[IRX__CALLERS];
} irx__line;

/* Opens a line to processes of this host. Where it can't be had nobody calls, and watchers ask as
 * often as without it. */
void irx__line_open(irx__line *line, struct ev_loop *loop, irx_id process);
/* The same by TCP, at the address that the socket `beside` has here; port 0: any. */
void irx__line_open_tcp(irx__line *line, struct ev_loop *loop, irx_id process, int beside,
                        uint16_t port);
/* What to tell those who may call a line of TCP; false: it is closed. */
bool irx__line_address(const irx__line *line, char text[IRX__LINE_ADDRESS_MAX]);
void irx__line_close(irx__line *line, struct ev_loop *loop);
void irx__line_forked(irx__line *line);

/* Calls a process; false: that can't succeed, as nobody of that name is on this host. The callback
 * and the data of `link` are the caller's, who also closes it. */
bool irx__link_open(struct ev_io *link, struct ev_loop *loop, irx_id process);
/* The same by TCP, at what irx__line_address has said. */
bool irx__link_open_tcp(struct ev_io *link, struct ev_loop *loop, const char *address);
/* Somebody has answered. */
bool irx__link_stands(const struct ev_io *link);
/* First thing in its callback: true, it stands from now on; false, it has ended, or nobody answered. */
bool irx__link_begin(struct ev_io *link, struct ev_loop *loop, irx_id process);
void irx__link_close(struct ev_io *link, struct ev_loop *loop);

#endif
