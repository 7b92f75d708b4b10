/* Where an election is held: the part of a URL that all media have in common. */
#ifndef IRX_URL_H
#define IRX_URL_H

#include "interrex_types.h"

#include <stdbool.h>
#include <stddef.h>

enum { IRX_TARGET_MAX = 5120, IRX_SCHEME_MAX = 31 };

/* Plain data: two URLs of one medium that mean the same place have the same target. */
typedef struct irx_url {
    char scheme[IRX_SCHEME_MAX + 1]; /* in lower case */
    char shown[512];                 /* the URL with its credentials as ***, for errors and logs */
    /* A credential may be where a host, a path or a parameter is expected: errors quote none of them. */
    bool doubtful;
    bool has_key_prefix; /* another client's, which does not keep elections apart */
    bool needs_saving;   /* its state lasts only if the application saves it */
    bool is_unsaved;     /* it names a voter that keeps its state only in memory */
    /* What the medium of this scheme has read of the rest, in a form of its own; zero behind it.
     * It may hold credentials and must never be shown. */
    _Alignas(max_align_t) unsigned char target[IRX_TARGET_MAX];
} irx_url;

/* What a medium knows of its URLs' queries (url_query.h). */
typedef struct irx__url_parameter irx__url_parameter;

/* The scheme of `text`, which may be null: in lower case, empty where there is none that could be a
 * medium's. Returns what follows its colon. */
const char *irx__url_scheme(const char *text, char scheme[IRX_SCHEME_MAX + 1]);

/* Reads the scheme, which may be of any medium or of none, and makes `shown`, in which the values
 * of those query parameters stand that are plain in `known`; *rest is what follows the scheme's
 * colon in `text`. IRX_ECONFIG with the part, the value and the rule in *error. */
int irx__url_begin(const char *text, const irx__url_parameter *known, irx_url *url,
                   const char **rest, irx_error *error);

#endif
