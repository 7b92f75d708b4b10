/* Prisma names the CA by sslcert, and it and node-postgres verify against the system's authorities
 * by default. Decides when a URL is read their way: only where libpq's reading could not connect. It
 * must never weaken a check that libpq would make. */
#include "medium/postgres/libpq/trust.h"

#include "base/error.h"
#include "base/pem.h"
#include "medium/postgres/target.h"
#include "medium/server/tls.h"
#include "os/file.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/* libpq would look for it once a server is reached, at every attempt anew. */
static int check_readable(const irx_url *url, const char *parameter, const char *file,
                          irx_error *error)
{
    return irx__file_allows(file, IRX__FILE_READ)
               ? 0
               : irx__error_set(error, IRX_ECONFIG, "url %.160s: %s %.100s: %s", url->shown,
                                parameter, file, strerror(errno));
}

/* Adds PEM text, or what a file has if it can be read. False with errno. */
static bool add_authorities(int fd, const char *from)
{
    char piece[4096];
    bool good = true;
    if (irx__pem_is_text(from)) {
        return irx__file_write(fd, "\n", 1) == 0 && irx__file_write(fd, from, strlen(from)) == 0 &&
               irx__file_write(fd, "\n", 1) == 0;
    }
    FILE *file = irx__file_stream(from);
    while (file && good && !feof(file) && !ferror(file)) {
        good = irx__file_write(fd, piece, fread(piece, 1, sizeof piece, file)) == 0;
    }
    if (file) {
        fclose(file);
    }
    return good;
}

/* libpq reads CAs from one file only, so the system's and the runtime's are joined. Either may be
 * null. */
static int join_authorities(const char *system, const char *pem, irx__pg_trust *trust,
                            irx_error *error)
{
    if (irx__trust_file_open(&trust->joined) != 0) {
        return irx__error_system(error, errno, "create", "a file of CAs for libpq", "");
    }
    if ((system && !add_authorities(trust->joined.fd, system)) ||
        (pem && !add_authorities(trust->joined.fd, pem))) {
        return irx__error_system(error, errno, "write", "a file of CAs for libpq", "");
    }
    snprintf(trust->authorities, sizeof trust->authorities, "%s", trust->joined.path);
    return 0;
}

void irx__pg_trust_close(irx__pg_trust *trust)
{
    irx__trust_file_close(&trust->joined);
}

int irx__pg_trust_choose(const irx_url *url, const irx__pg_tls_settings *settings,
                         irx__pg_trust *trust, irx_error *error)
{
    const char *mode = settings->mode ? settings->mode : "";
    const char *certificate = settings->certificate;
    const bool verifies = strncmp(mode, "verify-", strlen("verify-")) == 0;
    const char *authorities = NULL;

    *trust = (irx__pg_trust){0};
    if (verifies && settings->root && strcmp(settings->root, "system") != 0) {
        return check_readable(url, "sslrootcert", settings->root, error);
    }
    if (settings->has_root || settings->has_service) {
        return 0;
    }
    if (certificate && !settings->has_key && !irx__trust_has_libpq_file("postgresql.key")) {
        if (!irx__file_allows(certificate, IRX__FILE_READ)) { /* libpq ignores a missing one */
            return verifies && !irx__trust_has_libpq_file("root.crt")
                       ? check_readable(url, "sslcert", certificate, error)
                       : 0;
        }
        trust->without_sslcert = true;
        authorities = verifies || !irx__pg_target_of(url)->any_certificate ? certificate : NULL;
    } else if (strcmp(mode, "verify-full") == 0 && !irx__trust_has_libpq_file("root.crt")) {
        /* Not for verify-ca: anybody can get a certificate from a public authority. */
        authorities = irx__tls_system_bundle();
        const char *pem = irx__tls_default_ca();
        if (pem || (authorities && irx__pem_is_text(authorities))) {
            return join_authorities(authorities, pem, trust, error);
        }
    }
    snprintf(trust->authorities, sizeof trust->authorities, "%s", authorities ? authorities : "");
    return 0;
}
