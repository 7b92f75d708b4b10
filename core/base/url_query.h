/* The query of a URL, read by a table that says of each parameter what becomes of it. One URL is
 * often shared with other libraries of the application, so a medium's table knows their parameters,
 * too. What no row names is refused: it may be the misspelt name of one that counts. */
#ifndef IRX_URL_QUERY_H
#define IRX_URL_QUERY_H

#include "base/digits.h"
#include "base/url.h"

/* Takes a value, as it stands in the URL and not empty, into `target`, the medium's own. 0, or
 * IRX_ECONFIG with the parameter and the rule. */
typedef int irx__url_take(const irx_url *url, const irx__url_parameter *parameter, irx__span value,
                          void *target, irx_error *error);

struct irx__url_parameter {
    const char *name;    /* null ends a table */
    irx__url_take *take; /* null: let pass; it is about how another library works */
    bool plain;          /* its value holds no credential, and is shown in errors */
    const char *detail;  /* for `take`: another name, say, or a rule */
};

/* A `take` for what can't be had; `detail` says why and what to do. */
irx__url_take irx__url_refuse;

/* The rows of a table, by what becomes of a parameter: taken, and shown in errors or not; let pass;
 * refused. */
#define IRX__URL_PLAIN(text, function) {.name = text, .take = function, .plain = true}
#define IRX__URL_MASKED(text, function) {.name = text, .take = function}
#define IRX__URL_PASSED(text) {.name = text}
#define IRX__URL_REFUSED(text, why) {.name = text, .take = irx__url_refuse, .detail = why}

/* The row of this name; null where there is none, or no table. */
const irx__url_parameter *irx__url_parameter_of(const irx__url_parameter *known, irx__span name);

/* Reads a query, which is empty or begins with its '?'. */
int irx__url_read_query(const irx_url *url, const char *query, const irx__url_parameter *known,
                        void *target, irx_error *error);

/* Whether such a query has this parameter, with a value that is not empty. */
bool irx__url_query_has(const char *query, const char *name);

/* Reads the query of `rest`, in which no '@' may stand, and leaves *before: everything ahead of it.
 * `known` null: it may have no parameter. */
int irx__url_split_query(const irx_url *url, const char *rest, irx__span *before,
                         const irx__url_parameter *known, void *target, irx_error *error);

#endif
