/* The command that a problem recommends. */
#ifndef IRX_REMEDY_H
#define IRX_REMEDY_H

#include "medium/access.h"

/* How the command finds an election. */
typedef struct irx__command_place {
    const char *name;
    const char *space;         /* null: no namespace was given */
    const char *url;           /* masked, as irx_url.shown; null: it is not to be shown */
    const irx__access *access; /* may be null */
} irx__command_place;

/* `words` are the verb and its arguments, and end with null. To be freed; null without memory. */
char *irx__remedy(const irx__command_place *place, const char *const *words);
#define IRX__REMEDY(place, ...) irx__remedy(place, (const char *const[]){__VA_ARGS__, NULL})
/* For a command that would do harm once the work has recovered. cli/needed.c checks that. */
#define IRX__GUARDED_REMEDY(place, ...) IRX__REMEDY(place, __VA_ARGS__, "--if-needed")

#endif
