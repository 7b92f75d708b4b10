/* Certificate authorities on Windows: the roots in its certificate store. It must never offer one
 * that Windows distrusts, or trusts only for other purposes than identifying servers. */
#include "os/trust.h"

#include "os/windows/system.h"

#ifdef IRX_OS_WINDOWS

#include "os/environment.h"
#include "os/file.h"
#include "os/path.h"
#include "os/random.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <wchar.h>
#include <wincrypt.h>

/* ---- the certificate store ------------------------------------------------------------------- */

static char *roots; /* PEM; null: none */
static size_t roots_length;

static bool identifies_servers(const CERT_CONTEXT *certificate)
{
    DWORD size = 0;
    if (!CertGetEnhancedKeyUsage(certificate, 0, NULL, &size)) {
        return GetLastError() == (DWORD)CRYPT_E_NOT_FOUND;
    }
    CERT_ENHKEY_USAGE *usage = malloc(size);
    bool does = false;
    SetLastError(0);
    if (usage && CertGetEnhancedKeyUsage(certificate, 0, usage, &size)) {
        /* An empty list means every purpose with this code, and none without it. */
        does = usage->cUsageIdentifier == 0 && GetLastError() == (DWORD)CRYPT_E_NOT_FOUND;
        for (DWORD i = 0; i < usage->cUsageIdentifier; i++) {
            does = does || strcmp(usage->rgpszUsageIdentifier[i], szOID_PKIX_KP_SERVER_AUTH) == 0;
        }
    }
    free(usage);
    return does;
}

static bool is_in(HCERTSTORE store, const CERT_CONTEXT *certificate)
{
    const CERT_CONTEXT *found =
        store ? CertFindCertificateInStore(store, X509_ASN_ENCODING, 0, CERT_FIND_EXISTING,
                                           certificate, NULL)
              : NULL;
    if (!found) {
        return false;
    }
    CertFreeCertificateContext(found);
    return true;
}

static void add_root(const CERT_CONTEXT *certificate)
{
    const DWORD format = CRYPT_STRING_BASE64HEADER | CRYPT_STRING_NOCR;
    const BYTE *bytes = certificate->pbCertEncoded;
    DWORD size = 0;
    char *larger = CryptBinaryToStringA(bytes, certificate->cbCertEncoded, format, NULL, &size)
                       ? realloc(roots, roots_length + size)
                       : NULL;
    if (!larger) {
        return;
    }
    roots = larger;
    if (CryptBinaryToStringA(bytes, certificate->cbCertEncoded, format, roots + roots_length,
                             &size)) {
        roots_length += strlen(roots + roots_length); /* Wine may report one byte too many */
    }
    roots[roots_length] = '\0';
}

/* The user's view of a store includes the machine's certificates and those of group policy. */
static HCERTSTORE open_store(const wchar_t *name)
{
    return CertOpenStore(CERT_STORE_PROV_SYSTEM_W, 0, 0,
                         CERT_SYSTEM_STORE_CURRENT_USER | CERT_STORE_READONLY_FLAG, name);
}

static void read_roots(void)
{
    HCERTSTORE trusted = open_store(L"ROOT");
    if (!trusted) {
        return;
    }
    HCERTSTORE distrusted = open_store(L"Disallowed");
    for (const CERT_CONTEXT *each = NULL; (each = CertEnumCertificatesInStore(trusted, each));) {
        if (identifies_servers(each) && !is_in(distrusted, each)) {
            add_root(each);
        }
    }
    if (distrusted) {
        CertCloseStore(distrusted, 0);
    }
    CertCloseStore(trusted, 0);
}

const char *irx__trust_system(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, read_roots);
    return roots_length > 0 ? roots : NULL;
}

/* ---- libpq ----------------------------------------------------------------------------------- */

bool irx__trust_has_libpq_file(const char *name)
{
    const char *data = irx__environment_get("APPDATA");
    char path[IRX__PATH_MAX];
    return data && snprintf(path, sizeof path, "%s/postgresql/%s", data, name) < (int)sizeof path &&
           irx__file_allows(path, 0);
}

/* FILE_FLAG_DELETE_ON_CLOSE would keep fopen from opening the file, so a killed process leaves it
 * behind. One that is in use cannot be deleted. */
static void sweep(const wchar_t *directory)
{
    wchar_t path[2 * MAX_PATH + 1];
    WIN32_FIND_DATAW entry;
    swprintf(path, sizeof path / sizeof path[0], L"%lsinterrex-ca-*.pem", directory);
    HANDLE search = FindFirstFileW(path, &entry);
    if (search == INVALID_HANDLE_VALUE) {
        return;
    }
    do {
        swprintf(path, sizeof path / sizeof path[0], L"%ls%ls", directory, entry.cFileName);
        DeleteFileW(path);
    } while (FindNextFileW(search, &entry));
    FindClose(search);
}

int irx__trust_file_open(irx__trust_file *file)
{
    wchar_t directory[MAX_PATH + 1], shorter[MAX_PATH + 1];
    char narrow[sizeof file->path - 64];
    *file = (irx__trust_file){0};
    if (!GetTempPathW(MAX_PATH + 1, directory)) {
        return irx__windows_fail();
    }
    sweep(directory);
    /* libpq takes paths in the ANSI code page, which may lack a letter of the user's name. */
    const DWORD length = GetShortPathNameW(directory, shorter, MAX_PATH + 1);
    if (!WideCharToMultiByte(CP_ACP, 0, length > 0 && length <= MAX_PATH ? shorter : directory, -1,
                             narrow, sizeof narrow, NULL, NULL)) {
        return irx__windows_fail();
    }
    uint64_t number;
    irx__random(&number, sizeof number);
    snprintf(file->path, sizeof file->path, "%sinterrex-ca-%016llx.pem", narrow,
             (unsigned long long)number);
    HANDLE handle = CreateFileA(file->path, GENERIC_WRITE, FILE_SHARE_READ, NULL, CREATE_NEW,
                                FILE_ATTRIBUTE_TEMPORARY, NULL);
    if (handle == INVALID_HANDLE_VALUE) {
        file->path[0] = '\0';
        return irx__windows_fail();
    }
    file->fd = (int)(intptr_t)handle;
    return 0;
}

void irx__trust_file_rewind(const irx__trust_file *file)
{
    (void)file;
}

void irx__trust_file_close(irx__trust_file *file)
{
    if (file->path[0] != '\0') {
        irx__file_close(file->fd);
        DeleteFileA(file->path);
        file->path[0] = '\0';
    }
}

#endif
