/* How the server behind a URL is reached, where the application says more of that than the URL. */
#ifndef IRX_MEDIUM_ACCESS_H
#define IRX_MEDIUM_ACCESS_H

#include <stdbool.h>
#include <stdint.h>

enum { IRX_SERVER_NAME_MAX = 255 };

/* A text of any length, which all copies of a setting share. Never changed. */
typedef struct irx__shared_text irx__shared_text;

/* How members hear of the end of each other's processes; in the order of the option's words. */
typedef enum irx__links { IRX_LINKS_HOST = 1, IRX_LINKS_TCP, IRX_LINKS_OFF } irx__links;

/* Plain data but for its shared texts: a copy that outlives the original holds them, too. */
typedef struct irx__access {
    bool asks_login;                               /* the application says who connects */
    bool tls;                                      /* also where the URL's scheme does not say so */
    bool tls_verify;                               /* the server's certificate is checked */
    char tls_server_name[IRX_SERVER_NAME_MAX + 1]; /* in that certificate; empty: the URL's host */
    /* Each is PEM text or the path of a file that has it; null where it was not given. */
    irx__shared_text *tls_ca; /* null: the authorities of this machine */
    irx__shared_text *tls_cert;
    irx__shared_text *tls_key;
    int links;           /* irx__links */
    uint32_t links_port; /* where others call by TCP; 0: any */
} irx__access;

/* Who connects, where the application says that and not the URL. */
typedef struct irx__login {
    irx__shared_text *username; /* null: the URL's */
    irx__shared_text *password;
    unsigned count; /* how many there were, this one included; 0: nobody has logged in */
} irx__login;

/* Both texts are copied, `username` may be null; false without memory, and the old ones stay. */
bool irx__login_set(irx__login *login, const char *username, const char *password);
void irx__login_drop(irx__login *login);

/* The key of an option by which the application said something of TLS; null where it did not. */
const char *irx__access_tls_option(const irx__access *access);

void irx__access_hold(const irx__access *access);
void irx__access_drop(irx__access *access);
/* Whether both lead to a server in the same way, so that elections may share a connection. */
bool irx__access_equal(const irx__access *one, const irx__access *other);

/* The text, or null where there is none. */
const char *irx__shared_text_read(const irx__shared_text *text);
/* Puts a copy of `text` in the place of *to, which may be null; false without memory. */
bool irx__shared_text_set(irx__shared_text **to, const char *text);
/* Leaves null in *text, which may be null before. */
void irx__shared_text_drop(irx__shared_text **text);

#endif
