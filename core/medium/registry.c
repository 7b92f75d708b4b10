/* Finds the medium that a URL means. It knows no scheme of theirs: each medium names its own. */
#include "medium/registry.h"

#include "base/error.h"
#include "base/setting.h"

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define IRX__MEDIUM_ADDRESS(name) &irx__medium_##name,
static const irx_medium_class *const media[] = {IRX_MEDIUM_MAP(IRX__MEDIUM_ADDRESS)};
#undef IRX__MEDIUM_ADDRESS

enum { MEDIA = sizeof media / sizeof media[0], FORMS_MAX = 256 };

/* "postgres+*" is "postgres+asyncpg", too. */
static bool is_scheme(const char *word, const char *scheme)
{
    size_t length = strcspn(scheme, "*");
    return scheme[length] == '*' ? strncmp(word, scheme, length) == 0 && word[length] != '\0'
                                 : strcmp(word, scheme) == 0;
}

static bool is_one_of(const char *word, const char *const *list)
{
    for (; list && *list; list++) {
        if (is_scheme(word, *list)) {
            return true;
        }
    }
    return false;
}

static const irx_medium_class *find(const char *scheme)
{
    for (size_t i = 0; i < MEDIA; i++) {
        if (is_one_of(scheme, media[i]->schemes)) {
            return media[i];
        }
    }
    return NULL;
}

/* "local:, memory: or redis://": how URLs may begin. */
static void list_forms(char text[FORMS_MAX])
{
    size_t left = 0, used = 0;
    for (size_t i = 0; i < MEDIA; i++) {
        for (const char *const *form = media[i]->forms; *form; form++) {
            left++;
        }
    }
    for (size_t i = 0; i < MEDIA; i++) {
        for (const char *const *form = media[i]->forms; *form; form++, left--) {
            const char *behind = left > 2 ? ", " : left == 2 ? " or " : "";
            int length = snprintf(text + used, FORMS_MAX - used, "%s%s", *form, behind);
            used = used + (size_t)length < FORMS_MAX ? used + (size_t)length : FORMS_MAX - 1;
        }
    }
}

static int read_url(const char *text, irx_url *url, const irx_medium_class **class,
                    irx_error *error)
{
    const char *rest = NULL;
    char forms[FORMS_MAX], scheme[IRX_SCHEME_MAX + 1];
    irx__url_scheme(text, scheme);
    const irx_medium_class *found = find(scheme);
    int failed = irx__url_begin(text, found ? found->parameters : NULL, url, &rest, error);
    if (failed) {
        return failed;
    }
    list_forms(forms);
    if (!found) {
        return irx__error_set(error, IRX_ECONFIG, "url \"%s\": it must begin with %s", url->shown,
                              forms);
    }
    if (class) {
        *class = found;
    }
    return found->read_url(text, rest, url, error);
}

int irx__medium_read_url(const char *text, irx_url *url, const irx_medium_class **class,
                         irx_error *error)
{
    irx__span value = irx__setting_value(text ? text : "");
    char *trimmed = strndup(value.text, value.length);
    if (!trimmed) {
        memset(url, 0, sizeof *url);
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a URL");
    }
    int failed = read_url(trimmed, url, class, error);
    const char *damage = failed ? irx__setting_damage(trimmed) : NULL;
    free(trimmed);
    return damage ? irx__error_set(error, IRX_ECONFIG, "url %s", damage) : failed;
}
