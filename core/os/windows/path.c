/* Paths and well-known directories on Windows. Paths reach the system in their extended form, which has no
 * limit of 260 characters. */
#include "os/path.h"

#include "os/file.h"
#include "os/windows/system.h"

#ifdef IRX_OS_WINDOWS
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <userenv.h>
#include <wchar.h>

enum { PREFIX_MAX = 8 };

/* `whole` has IRX__PATH_MAX characters. */
static bool fits(DWORD length, size_t more)
{
    if (length == 0) {
        irx__windows_fail();
        return false;
    }
    errno = ENAMETOOLONG;
    return length + more < IRX__PATH_MAX;
}

/* "C:\a" becomes "\\?\C:\a", and "\\host\a" becomes "\\?\UNC\host\a". */
static bool resolve(const wchar_t *path, wchar_t *whole)
{
    const DWORD length = GetFullPathNameW(path, IRX__PATH_MAX, whole, NULL);
    if (!fits(length, PREFIX_MAX)) {
        return false;
    }
    const bool is_share = whole[0] == L'\\' && whole[1] == L'\\';
    if (!is_share || (whole[2] != L'?' && whole[2] != L'.')) {
        const wchar_t *prefix = is_share ? L"\\\\?\\UNC" : L"\\\\?\\";
        wmemmove(whole + wcslen(prefix), whole + is_share, length + 1 - is_share);
        wmemcpy(whole, prefix, wcslen(prefix));
    }
    return true;
}

/* Win32 opens nothing relative to a handle, so the directory is asked where it is. The extended form is taken
 * literally: GetFullPathNameW removes "." and "..", and turns the slashes. */
static bool join(int at, const wchar_t *path, wchar_t *whole)
{
    wchar_t joined[IRX__PATH_MAX];
    DWORD length =
        GetFinalPathNameByHandleW(irx__windows_handle(at), joined, IRX__PATH_MAX, VOLUME_NAME_DOS);
    if (!fits(length, wcslen(path) + 1)) {
        return false;
    }
    if (joined[length - 1] != L'\\') {
        joined[length++] = L'\\';
    }
    wcscpy(joined + length, path);
    const bool is_share = wcsncmp(joined, L"\\\\?\\UNC\\", PREFIX_MAX) == 0;
    if (is_share) {
        joined[6] = L'\\';
    }
    return resolve(joined + (is_share ? 6 : 4), whole);
}

wchar_t *irx__windows_path(int at, const char *path)
{
    const int before = errno;
    if (!path[0] || (at < 0 && at != IRX__FILE_CWD)) {
        errno = path[0] ? EBADF : ENOENT;
        return NULL;
    }
    wchar_t *wide = irx__windows_wide(path);
    wchar_t *whole = wide ? malloc(IRX__PATH_MAX * sizeof *whole) : NULL;
    if (whole && (at == IRX__FILE_CWD ? resolve(wide, whole) : join(at, wide, whole))) {
        errno = before;
    } else {
        free(whole);
        whole = NULL;
    }
    free(wide);
    return whole;
}

char *irx__path_current(void)
{
    wchar_t wide[IRX__PATH_MAX];
    return fits(GetCurrentDirectoryW(IRX__PATH_MAX, wide), 0) ? irx__windows_narrow(wide) : NULL;
}

int irx__path_rendezvous(char *path, size_t room)
{
    wchar_t wide[IRX__PATH_MAX];
    DWORD count = IRX__PATH_MAX;
    HANDLE token;
    if (!OpenProcessToken(GetCurrentProcess(), TOKEN_QUERY, &token)) {
        return irx__windows_fail();
    }
    const int failed = GetUserProfileDirectoryW(token, wide, &count) ? 0 : irx__windows_fail();
    CloseHandle(token);
    char *profile = failed ? NULL : irx__windows_narrow(wide);
    if (!profile) {
        return -1;
    }
    const int length = snprintf(path, room, "%s\\AppData\\Local\\interrex", profile);
    free(profile);
    errno = ENAMETOOLONG;
    return (size_t)length < room ? 0 : -1;
}
#endif
