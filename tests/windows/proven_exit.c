/* Prints whether a listener's exit counts as proven, while it lives and once it is killed. */
#include "os/rendezvous.h"
#include "os/socket.h"
#include "os/windows/system.h"

#ifdef IRX_OS_WINDOWS
#include <stdio.h>

enum { LIMIT_MS = 60000, STEP_MS = 10 };

int main(int count, char **words)
{
    if (count > 1) {
        if (irx__rendezvous_listen(words[1]) < 0) {
            return 1;
        }
        Sleep(LIMIT_MS);
        return 0;
    }
    char name[32];
    char command[64];
    char program[MAX_PATH];
    snprintf(name, sizeof name, "test%lu", GetCurrentProcessId());
    snprintf(command, sizeof command, "listener %s", name);
    GetModuleFileNameA(NULL, program, sizeof program);
    PROCESS_INFORMATION child;
    STARTUPINFOA start = {.cb = sizeof start};
    if (!CreateProcessA(program, command, NULL, NULL, FALSE, 0, NULL, NULL, &start, &child)) {
        return 1;
    }
    int fd = -1;
    for (int waited = 0; fd < 0 && waited < LIMIT_MS; waited += STEP_MS) {
        Sleep(STEP_MS);
        fd = irx__rendezvous_connect(name);
    }
    irx__rendezvous_owner owner = {0};
    printf("unknown %d, ", irx__rendezvous_is_trusted("nobody", fd, &owner));
    printf("trusted %d, ", irx__rendezvous_is_trusted(name, fd, &owner));
    irx__socket_close(fd);
    printf("closed %d, ", irx__rendezvous_has_exited(owner, true));
    printf("reset %d, ", irx__rendezvous_has_exited(owner, false));
    TerminateProcess(child.hProcess, 1);
    WaitForSingleObject(child.hProcess, LIMIT_MS);
    printf("killed %d\n", irx__rendezvous_has_exited(owner, false));
    return 0;
}

#endif
