/* Reading the dates that servers, other programs and operators write. */
#ifndef IRX_DATE_H
#define IRX_DATE_H

#include <stdbool.h>
#include <stdint.h>

/* Both set their result only on success. */

/* "2025-03-01T12:00:00Z", optionally with a space for the T or an offset for the Z. The seconds may
 * have a fraction, or be left out. */
bool irx__date_read_rfc3339(const char *text, int64_t *unix_ms);
/* "Sat, 01 Mar 2025 12:00:00 GMT" */
bool irx__date_read_http(const char *text, int64_t *unix_s);

#endif
