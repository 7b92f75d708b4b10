/* Removes from JSON what a route must not show. */
#ifndef IRX_REDACTION_H
#define IRX_REDACTION_H

#include "os/libc.h"

#include <stdbool.h>
#include <stdio.h>

/* Writes valid JSON with the credentials in its URLs masked. Without `details`, each string that is not
 * known to be public becomes null. The caller must then have left out members' metadata, whose keys
 * are the user's. */
void irx__redact(FILE *to, const char *json, bool details);

#endif
