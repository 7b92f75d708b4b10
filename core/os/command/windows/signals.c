/* The console's events as signals. Windows calls the handler in a thread of its own. */
#include "os/signals.h"

#include "os/windows/system.h"

#ifdef IRX_OS_WINDOWS
#include "os/command/wait.h"
#include "os/wakeup.h"

#include <errno.h>

static atomic_int caught;
static irx__wakeup wakeup = IRX__WAKEUP_CLOSED;

static BOOL WINAPI note(DWORD event)
{
    const bool is_key = event == CTRL_C_EVENT || event == CTRL_BREAK_EVENT;
    atomic_store(&caught, is_key ? SIGINT : SIGTERM);
    irx__wakeup_signal(&wakeup);
    if (!is_key) {
        Sleep(INFINITE); /* a return would end the process before it has handed over */
    }
    return TRUE;
}

bool irx__signals_catch(void)
{
    if ((errno = irx__wakeup_open(&wakeup)) != 0) {
        return false;
    }
    return SetConsoleCtrlHandler(note, TRUE) || irx__windows_fail() == 0;
}

/* Only the processes that guard a command need this, and Windows has none. */
bool irx__signals_block(void)
{
    errno = ENOTSUP;
    return false;
}

void irx__signals_wait(irx__signals_fd fds[IRX__SIGNALS_FDS], int64_t until_ns)
{
    fd_set readable;
    FD_ZERO(&readable);
    FD_SET((SOCKET)wakeup.fd, &readable);
    for (int i = 0; i < IRX__SIGNALS_FDS; i++) {
        if (fds[i].fd >= 0) {
            FD_SET((SOCKET)fds[i].fd, &readable);
        }
    }
    const int wait_ms = irx__signals_wait_ms(until_ns);
    const struct timeval limit = {wait_ms / 1000, wait_ms % 1000 * 1000};
    const bool is_any = select(0, &readable, NULL, NULL, &limit) > 0;
    if (is_any && FD_ISSET((SOCKET)wakeup.fd, &readable)) {
        irx__wakeup_clear(&wakeup);
    }
    for (int i = 0; i < IRX__SIGNALS_FDS; i++) {
        fds[i].is_ready = is_any && fds[i].fd >= 0 && FD_ISSET((SOCKET)fds[i].fd, &readable);
    }
}

bool irx__signals_next(irx__signal *taken)
{
    *taken = (irx__signal){atomic_exchange(&caught, 0), IRX__SIGNAL_STOP};
    return taken->number != 0;
}

#endif
