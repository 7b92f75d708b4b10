/* Keeps what the application says of the way to a server: the texts that are too long for every
 * election to have a copy, and the comparison that lets elections share a connection. It must never
 * read a file, nor judge what a text says. */
#include "medium/access.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

struct irx__shared_text {
    atomic_uint holders;
    char text[];
};

static void hold(irx__shared_text *text)
{
    if (text) {
        atomic_fetch_add(&text->holders, 1);
    }
}

void irx__shared_text_drop(irx__shared_text **text)
{
    if (*text && atomic_fetch_sub(&(*text)->holders, 1) == 1) {
        free(*text);
    }
    *text = NULL;
}

static bool is_same(const irx__shared_text *one, const irx__shared_text *other)
{
    return one == other || (one && other && strcmp(one->text, other->text) == 0);
}

const char *irx__shared_text_read(const irx__shared_text *text)
{
    return text ? text->text : NULL;
}

bool irx__shared_text_set(irx__shared_text **to, const char *text)
{
    size_t size = strlen(text) + 1;
    irx__shared_text *made = malloc(sizeof *made + size);
    if (!made) {
        return false;
    }
    atomic_init(&made->holders, 1);
    memcpy(made->text, text, size);
    irx__shared_text_drop(to);
    *to = made;
    return true;
}

bool irx__login_set(irx__login *login, const char *username, const char *password)
{
    irx__login made = {.count = login->count + 1};
    if ((username && !irx__shared_text_set(&made.username, username)) ||
        !irx__shared_text_set(&made.password, password)) {
        irx__login_drop(&made);
        return false;
    }
    irx__login_drop(login);
    *login = made;
    return true;
}

void irx__login_drop(irx__login *login)
{
    irx__shared_text_drop(&login->username);
    irx__shared_text_drop(&login->password);
}

const char *irx__access_tls_option(const irx__access *access)
{
    return access->tls                          ? "tls"
           : access->tls_ca                     ? "tls_ca"
           : access->tls_cert                   ? "tls_cert"
           : access->tls_key                    ? "tls_key"
           : access->tls_server_name[0] != '\0' ? "tls_server_name"
           : !access->tls_verify                ? "tls_verify"
                                                : NULL;
}

void irx__access_hold(const irx__access *access)
{
    hold(access->tls_ca);
    hold(access->tls_cert);
    hold(access->tls_key);
}

void irx__access_drop(irx__access *access)
{
    irx__shared_text_drop(&access->tls_ca);
    irx__shared_text_drop(&access->tls_cert);
    irx__shared_text_drop(&access->tls_key);
}

bool irx__access_equal(const irx__access *one, const irx__access *other)
{
    return one->asks_login == other->asks_login && one->tls == other->tls &&
           one->tls_verify == other->tls_verify &&
           strcmp(one->tls_server_name, other->tls_server_name) == 0 &&
           is_same(one->tls_ca, other->tls_ca) && is_same(one->tls_cert, other->tls_cert) &&
           is_same(one->tls_key, other->tls_key) && one->links == other->links &&
           one->links_port == other->links_port;
}
