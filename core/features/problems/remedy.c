/* Writes a command that can be pasted into a POSIX shell. It must never hold a credential, and no name
 * may be interpreted by the shell. */
#include "features/problems/remedy.h"

#include "base/utf8.h"
#include "base/written.h"

#include <string.h>

static void put_word(FILE *to, const char *word)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_+:,./-";
    if (*word && word[strspn(word, plain)] == '\0') {
        fprintf(to, " %s", word);
        return;
    }
    fputs(" '", to);
    const unsigned char *end = (const unsigned char *)word + strlen(word);
    for (; *word; word++) {
        const unsigned char *at = (const unsigned char *)word;
        if (irx__bidi_control(at, end) != 0) { /* the command must read as it runs */
            fprintf(to, "'\"$(printf '\\%o\\%o\\%o')\"'", at[0], at[1], at[2]);
            word += IRX__BIDI_LENGTH - 1;
        } else if (*word == '\'') {
            fputs("'\"'\"'", to);
        } else {
            fputc(*word, to);
        }
    }
    fputc('\'', to);
}

static void put_option(FILE *to, const char *option, const char *value)
{
    if (value && *value) {
        put_word(to, option);
        put_word(to, value);
    }
}

static void put_path(FILE *to, const char *option, const irx__shared_text *path_or_pem)
{
    const char *text = irx__shared_text_read(path_or_pem);
    put_option(to, option, text && !strstr(text, "-----") ? text : NULL);
}

static void put_tls(FILE *to, const irx__access *access)
{
    fputs(access->tls ? " --tls" : "", to);
    fputs(access->tls_verify ? "" : " --tls-verify=false", to);
    put_option(to, "--tls-server-name", access->tls_server_name);
    put_path(to, "--tls-ca", access->tls_ca);
    put_path(to, "--tls-cert", access->tls_cert);
    put_path(to, "--tls-key", access->tls_key);
}

static bool is_url_complete(const irx__command_place *place)
{
    return place->url && !strstr(place->url, "***") && !strstr(place->url, "...") &&
           !(place->access && place->access->asks_login);
}

char *irx__remedy(const irx__command_place *place, const char *const *words)
{
    irx__written written = {0};
    FILE *to = irx__written_begin(&written);
    if (!to) {
        return NULL;
    }
    fprintf(to, "interrex %s", *words++);
    put_option(to, "--name", place->name);
    put_option(to, "--namespace", place->space);
    if (is_url_complete(place)) {
        put_option(to, "--url", place->url);
    } else {
        fputs(" --url \"${INTERREX_URL:?}\"", to);
    }
    if (place->url && place->access) {
        put_tls(to, place->access);
    }
    for (; *words; words++) {
        put_word(to, *words);
    }
    irx__written_end(&written, to);
    return written.text;
}
