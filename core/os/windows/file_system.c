/* Recognises network drives on Windows, which include the file systems of WSL. */
#include "os/file_system.h"

#include "os/windows/system.h"

#ifdef IRX_OS_WINDOWS
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <wchar.h>

int irx__file_system_is_foreign(int directory, char name[IRX__FILE_SYSTEM_NAME_MAX])
{
    wchar_t *path = irx__windows_path(directory, ".");
    if (!path) {
        return -1;
    }
    /* Links and mapped drives are resolved: this is "\\?\UNC\host\..." or "\\?\C:\...". */
    const wchar_t drive[] = {path[4], L':', L'\\', 0};
    const bool is_remote =
        wcsncmp(path + 4, L"UNC\\", 4) == 0 || GetDriveTypeW(drive) == DRIVE_REMOTE;
    free(path);
    snprintf(name, IRX__FILE_SYSTEM_NAME_MAX, "%s", is_remote ? "a network drive" : "");
    return is_remote;
}
#endif
