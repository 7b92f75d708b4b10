/* Opens DLLs from the program's directory and the system's. The working directory is never
 * searched, because anybody may have put a file there. */
#include "os/library.h"

#include "os/platform.h"

#ifdef IRX_OS_WINDOWS
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <windows.h>

void *irx__library_open(const char *file, char *why, size_t why_size)
{
    HMODULE handle = LoadLibraryExA(file, NULL, LOAD_LIBRARY_SEARCH_DEFAULT_DIRS);
    if (!handle) {
        const DWORD code = GetLastError();
        snprintf(why, why_size, "%s %s (Windows error %lu)", file,
                 code == ERROR_MOD_NOT_FOUND ? "or a library that it needs was not found"
                                             : "cannot be loaded",
                 code);
    }
    return handle;
}

/* Like dlsym, it also searches the DLLs that this one imports: half of OpenSSL is in libcrypto. */
void *irx__library_symbol(void *handle, const char *name)
{
    const char *base = handle;
    const IMAGE_NT_HEADERS *headers = (const void *)(base + ((IMAGE_DOS_HEADER *)handle)->e_lfanew);
    const IMAGE_DATA_DIRECTORY table =
        headers->OptionalHeader.DataDirectory[IMAGE_DIRECTORY_ENTRY_IMPORT];
    FARPROC found = GetProcAddress(handle, name);
    for (const IMAGE_IMPORT_DESCRIPTOR *each = (const void *)(base + table.VirtualAddress);
         !found && table.Size > 0 && each->Name; each++) {
        HMODULE imported = GetModuleHandleA(base + each->Name);
        found = imported ? GetProcAddress(imported, name) : NULL;
    }
    return (void *)found;
}

void irx__library_pin_self(void)
{
    static atomic_bool is_pinned;
    HMODULE self;
    if (!atomic_exchange(&is_pinned, true)) {
        GetModuleHandleExW(GET_MODULE_HANDLE_EX_FLAG_FROM_ADDRESS | GET_MODULE_HANDLE_EX_FLAG_PIN,
                           (const void *)&is_pinned, &self);
    }
}
#endif
