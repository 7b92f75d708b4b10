/* The user who runs this process, and who else controls a directory. */
#ifndef IRX_OS_ACCOUNT_H
#define IRX_OS_ACCOUNT_H

#include <stdbool.h>

enum { IRX__ACCOUNT_MAX = 192 };

/* Prints the effective user id, or on Windows the SID. */
void irx__account_name(char name[IRX__ACCOUNT_MAX]);

typedef struct irx__account_rights {
    char owner[IRX__ACCOUNT_MAX];
    bool is_owner_trusted; /* this user, or the system's administrator */
    bool is_public;        /* every user may add or remove entries */
    char grant[64];        /* if so, what allows that: "mode 0777" */
    const char *remedy;    /* and how to take it back: "chmod o-w" */
} irx__account_rights;

/* Examines a directory that os/file.h has opened. -1 with errno. */
int irx__account_rights_of(int directory, irx__account_rights *rights);

#endif
