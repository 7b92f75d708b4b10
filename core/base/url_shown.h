/* A URL as errors, logs and status pages may show it. */
#ifndef IRX_URL_SHOWN_H
#define IRX_URL_SHOWN_H

#include "base/digits.h"
#include "base/url.h"

/* More digits than this are a password whose '@' is missing, not a port. */
enum { IRX__PORT_DIGITS = 5 };

/* Writes `text` with everything that may be a credential as ***: what stands before the last '@',
 * and the value of every query parameter that is not plain in `known` (which may be null). Cut to
 * the size of `shown`. True if the URL is `doubtful` (url.h). */
bool irx__url_show(const char *text, const irx__url_parameter *known, char *shown, size_t size);

/* Whether a URL's "://" begins in this part of a terminated text, also percent-encoded or escaped as in JSON. */
bool irx__url_occurs_in(irx__span text);
/* Writes a message as one line, with each such URL in it masked. Cut to the size of `shown`. */
void irx__url_show_within(const char *text, char *shown, size_t size);
/* The same as a whole copy, to be freed. Null for null, or without memory. */
char *irx__url_masked_copy(const char *text);

/* Whether a query parameter, with its value, holds a password or a secret. A raw '&' in that makes
 * the rest look like further parameters. */
bool irx__url_holds_secret(irx__span parameter);

#endif
