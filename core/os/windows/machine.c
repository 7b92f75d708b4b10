/* The host name, in UTF-8 and without starting Winsock, and the process id on Windows. */
#include "os/machine.h"

#include "os/platform.h"

#ifdef IRX_OS_WINDOWS
#include <windows.h>

bool irx__machine_name(char *name, size_t size)
{
    wchar_t wide[256];
    DWORD length = ARRAYSIZE(wide);
    return GetComputerNameExW(ComputerNameDnsHostname, wide, &length) &&
           WideCharToMultiByte(CP_UTF8, 0, wide, -1, name, (int)size, NULL, NULL) > 1;
}

int64_t irx__machine_process_id(void)
{
    return GetCurrentProcessId();
}
#endif
