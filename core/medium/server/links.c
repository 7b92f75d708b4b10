/* Lines and links between processes. Decides who may hang on our line: whoever means us and says no
 * more. On one host a line is found by the id of its process (os/rendezvous.h). */
#include "medium/server/links.h"

#include "base/digits.h"
#include "os/rendezvous.h"
#include "os/socket.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

enum { NAME_BYTES = 16, DIGITS_SIZE = 33 };

/* ---- our line -------------------------------------------------------------------------------- */

static void hang_up(struct ev_loop *loop, struct ev_io *io)
{
    ev_io_stop(loop, io);
    irx__socket_close(io->fd);
}

static void on_caller(struct ev_loop *loop, struct ev_io *heard, int events)
{
    irx__caller *caller = (irx__caller *)heard;
    irx__line *line = heard->data;
    unsigned char said[NAME_BYTES + 1];
    (void)events;
    ssize_t length = irx__socket_receive(heard->fd, said, sizeof said);
    if (length < 0 && errno == EAGAIN) {
        return;
    }
    if (!caller->means_us && length == NAME_BYTES &&
        memcmp(said, &line->process, NAME_BYTES) == 0) {
        caller->means_us = true;
        return;
    }
    hang_up(loop, heard);
    irx__listener_resume(&line->listener);
}

/* A free place, or that of somebody who has not said whom he means; null: there is neither. */
static irx__caller *find_place(irx__line *line)
{
    irx__caller *unknown = NULL;
    for (irx__caller *one = line->callers; one < line->callers + IRX__CALLERS; one++) {
        if (!ev_is_active(&one->heard)) {
            return one;
        }
        unknown = one->means_us ? unknown : one;
    }
    if (unknown) {
        hang_up(line->listener.loop, &unknown->heard);
    }
    return unknown;
}

/* Without a place the listener pauses until one leaves; who waits hears of our end, too. */
static bool make_room(void *line)
{
    return find_place(line);
}

static void on_call(void *owner, int fd)
{
    irx__line *line = owner;
    irx__caller *caller = find_place(line);
    irx__socket_keep_alive(fd);
    caller->means_us = false;
    ev_io_init(&caller->heard, on_caller, fd, EV_READ);
    caller->heard.data = line;
    ev_io_start(line->listener.loop, &caller->heard);
}

static void open_line(irx__line *line, struct ev_loop *loop, irx_id process, int fd)
{
    static const irx__listener_hooks hooks = {on_call, make_room};
    if (fd >= 0) {
        line->process = process;
        irx__listener_open(&line->listener, loop, fd, &hooks, line);
    }
}

void irx__line_open(irx__line *line, struct ev_loop *loop, irx_id process)
{
    char digits[DIGITS_SIZE];
    irx_id_print(process, digits);
    irx__line_close(line, loop);
    int fd = irx__rendezvous_listen(digits);
    line->is_named = fd >= 0;
    open_line(line, loop, process, fd);
}

void irx__line_open_tcp(irx__line *line, struct ev_loop *loop, irx_id process, int beside,
                        uint16_t port)
{
    irx__address address;
    if (irx__socket_address(beside, &address) && irx__address_set_port(&address, port)) {
        irx__line_close(line, loop);
        open_line(line, loop, process, irx__socket_listen(irx__socket_bind(&address)));
    }
}

bool irx__line_address(const irx__line *line, char text[IRX__LINE_ADDRESS_MAX])
{
    const int fd = irx__listener_socket(&line->listener);
    irx__address address;
    char host[IRX__ADDRESS_TEXT_MAX];
    if (fd < 0 || !irx__socket_address(fd, &address) || !irx__address_format(&address, host)) {
        return false;
    }
    snprintf(text, IRX__LINE_ADDRESS_MAX, "%s %u", host, (unsigned)irx__address_port(&address));
    return true;
}

void irx__line_close(irx__line *line, struct ev_loop *loop)
{
    for (irx__caller *one = line->callers; one < line->callers + IRX__CALLERS; one++) {
        if (ev_is_active(&one->heard)) {
            hang_up(loop, &one->heard);
        }
    }
    irx__listener_close(&line->listener);
    if (line->is_named) {
        char digits[DIGITS_SIZE];
        irx_id_print(line->process, digits);
        irx__rendezvous_release(digits);
        line->is_named = false;
    }
}

void irx__line_forked(irx__line *line)
{
    for (irx__caller *one = line->callers; one < line->callers + IRX__CALLERS; one++) {
        if (ev_is_active(&one->heard)) {
            irx__socket_close(one->heard.fd);
        }
    }
    irx__listener_forked(&line->listener);
}

/* ---- links to others ------------------------------------------------------------------------- */

static bool call(struct ev_io *link, struct ev_loop *loop, int fd)
{
    if (fd < 0) {
        return false;
    }
    ev_io_set(link, fd, EV_WRITE);
    ev_io_start(loop, link);
    return true;
}

bool irx__link_open(struct ev_io *link, struct ev_loop *loop, irx_id process)
{
    char digits[DIGITS_SIZE];
    irx_id_print(process, digits);
    return call(link, loop, irx__rendezvous_connect(digits));
}

bool irx__link_open_tcp(struct ev_io *link, struct ev_loop *loop, const char *address)
{
    char host[IRX__LINE_ADDRESS_MAX];
    irx__address found;
    uint64_t port;
    size_t split = strcspn(address, " ");
    if (address[split] == '\0' || split >= sizeof host) {
        return false;
    }
    snprintf(host, sizeof host, "%.*s", (int)split, address);
    const char *digits = address + split + 1;
    return irx__read_number((irx__span){digits, strlen(digits)}, UINT16_MAX, &port) &&
           irx__address_parse(host, (uint16_t)port, &found) &&
           call(link, loop, irx__socket_connect(&found, 0));
}

bool irx__link_stands(const struct ev_io *link)
{
    return (link->events & EV_READ) != 0;
}

bool irx__link_begin(struct ev_io *link, struct ev_loop *loop, irx_id process)
{
    /* Nothing but its end is ever heard on one that stands. */
    if (irx__link_stands(link) || irx__socket_send(link->fd, &process, NAME_BYTES) != NAME_BYTES) {
        return false;
    }
    ev_io_stop(loop, link);
    ev_io_set(link, link->fd, EV_READ);
    ev_io_start(loop, link);
    return true;
}

void irx__link_close(struct ev_io *link, struct ev_loop *loop)
{
    hang_up(loop, link);
}
