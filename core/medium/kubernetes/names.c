/* Decides the names of Leases. An election's own name is used wherever Kubernetes allows it, so that
 * other electors can be given the same one. Any other name is simplified and gets a digest, which keeps
 * "Billing" and "billing!" apart. These rules must never change: two versions would elect two leaders. */
#include "medium/kubernetes/names.h"

#include "medium/sweep.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define DEFAULT_PREFIX "interrex"

enum { DIGEST_DIGITS = 16, STEM_MAX = IRX__KUBE_LABEL_MAX - DIGEST_DIGITS };

static bool is_plain(char letter)
{
    return (letter >= 'a' && letter <= 'z') || (letter >= '0' && letter <= '9');
}

/* A label of RFC 1123, of any length. */
static bool is_word(irx__span word)
{
    for (size_t i = 0; i < word.length; i++) {
        const bool inside = i > 0 && i + 1 < word.length;
        if (!is_plain(word.text[i]) && !(inside && word.text[i] == '-')) {
            return false;
        }
    }
    return word.length > 0;
}

bool irx__kube_is_namespace(irx__span name)
{
    return name.length <= IRX__KUBE_LABEL_MAX && is_word(name);
}

static bool is_object_name(const char *name)
{
    irx__span rest = {name, strlen(name)}, word;
    for (bool more = true; more;) {
        more = irx__span_cut(&rest, '.', &word);
        if (!is_word(word)) {
            return false;
        }
    }
    return true;
}

/* Appends the letters and digits of `text`, with a '-' behind each run of them. */
static size_t add_stem(char *stem, size_t used, const char *text)
{
    for (size_t i = 0, length = strlen(text); i <= length; i++) {
        const char letter = text[i] >= 'A' && text[i] <= 'Z' ? (char)(text[i] | 0x20) : text[i];
        if (is_plain(letter) && used + 1 < STEM_MAX) {
            stem[used++] = letter;
        } else if (used > 0 && stem[used - 1] != '-') {
            stem[used++] = '-';
        }
    }
    return used;
}

static void name_election(const char *prefix, const char *name, irx__kube_names *names)
{
    const bool prefixed = strcmp(prefix, DEFAULT_PREFIX) != 0;
    const uint64_t digest =
        irx__fnv1a(irx__fnv1a(IRX__FNV1A, prefix, strlen(prefix) + 1), name, strlen(name));
    const size_t used =
        add_stem(names->label, prefixed ? add_stem(names->label, 0, prefix) : 0, name);
    snprintf(names->label + used, DIGEST_DIGITS + 1, "%016" PRIx64, digest);
    snprintf(names->lease, sizeof names->lease, "%s", name);
    if (prefixed || !is_object_name(name)) {
        strcpy(names->lease, names->label);
    } else if (strlen(name) <= IRX__KUBE_LABEL_MAX) {
        strcpy(names->label, name);
    }
}

void irx__kube_name(const char *prefix, const char *name, irx__kube_names *names)
{
    const char *infix = strstr(name, IRX__SWEEP_INFIX);
    irx__kube_names owner = {0};
    if (infix) {
        char owner_name[IRX_NAME_MAX + 1];
        snprintf(owner_name, sizeof owner_name, "%.*s", (int)(infix - name), name);
        name_election(prefix, owner_name, &owner);
    }
    name_election(prefix, name, names);
    memcpy(names->lock_of, owner.label, sizeof names->lock_of);
}

const char *irx__kube_name_member(const irx__kube_names *names, irx_id session,
                                  char name[IRX__KUBE_NAME_MAX + 1])
{
    snprintf(name, IRX__KUBE_NAME_MAX + 1, "%s.member-%016" PRIx64, names->lease, session.hi);
    return name;
}

const char *irx__kube_name_liveness(const irx__kube_names *names, irx_id session,
                                    char name[IRX__KUBE_NAME_MAX + 1])
{
    snprintf(name, IRX__KUBE_NAME_MAX + 1, "%s.alive-%016" PRIx64, names->lease, session.hi);
    return name;
}
