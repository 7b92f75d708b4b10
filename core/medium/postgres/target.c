/* Reads the URLs of the PostgreSQL medium, for libpq to read again: it gets those parameters that it
 * knows, in its own words, and judges their values (libpq/place.c). */
#include "medium/postgres/target.h"

#include "base/error.h"
#include "base/url_parts.h"
#include "os/libc.h"

#include <stdio.h>
#include <string.h>

/* SQLAlchemy names the driver behind a '+'. */
const char *const irx__pg_schemes[] = {"postgres", "postgresql", "postgres+*", "postgresql+*",
                                       NULL};
const char *const irx__pg_forms[] = {"postgres://", NULL};

_Static_assert(sizeof(irx__pg_target) <= IRX_TARGET_MAX, "a URL has room for it");

int irx__pg_append(const irx_url *url, irx__pg_target *target, irx__span text, const char *escaped,
                   irx_error *error)
{
    size_t used = strlen(target->uri);
    for (size_t i = 0; i < text.length; i++) {
        if (used + sizeof "%00" > sizeof target->uri) {
            return irx__error_set(error, IRX_ECONFIG,
                                  "url \"%s\": it is too long once it is percent-encoded",
                                  url->shown);
        }
        used += (size_t)snprintf(target->uri + used, sizeof "%00",
                                 strchr(escaped, text.text[i]) ? "%%%02X" : "%c", text.text[i]);
    }
    return 0;
}

/* A database may have an '@' in its name. But if a port or a path follows that, it ends a password
 * that has a raw '/'. */
static bool has_misplaced_at(irx__span path)
{
    const char *at = memchr(path.text, '@', path.length);
    return at && at + strcspn(at, ":/") < path.text + path.length;
}

int irx__pg_read_url(const char *text, const char *rest, irx_url *url, irx_error *error)
{
    irx__pg_target *target = (irx__pg_target *)url->target;
    (void)text;
    if (strncmp(rest, "//", 2) != 0) {
        return irx__error_set(error, IRX_ECONFIG, "url \"%s\": %s: must be followed by //",
                              url->shown, url->scheme);
    }
    const char *authority = rest + 2;
    const char *path = authority + strcspn(authority, "/?");
    const char *query = path + strcspn(path, "?");
    const char *at = memrchr(authority, '@', (size_t)(path - authority));
    const char *host = at ? at : authority;
    if (has_misplaced_at((irx__span){path, (size_t)(query - path)})) {
        return irx__url_misplaced_at(url, error);
    }
    /* libpq ends the password at the first '@' before any '/', even at one in the query. */
    const irx__span slash = {"/", path == query && strchr(query, '@') ? 1 : 0};
    strcpy(target->uri, "postgres://");
    int failed =
        irx__pg_append(url, target, (irx__span){authority, (size_t)(host - authority)}, "@", error);
    failed =
        failed ? failed
               : irx__pg_append(url, target, (irx__span){host, (size_t)(query - host)}, "", error);
    failed = failed ? failed : irx__pg_append(url, target, slash, "", error);
    return failed ? failed : irx__pg_read_query(url, query, target, error);
}
