/* What systemd is told of a service of Type=notify. Without systemd nothing happens. Only the command
 * `interrex` links this. */
#ifndef IRX_OS_SERVICE_H
#define IRX_OS_SERVICE_H

#include <stdint.h>

/* Reads $NOTIFY_SOCKET and $WATCHDOG_USEC and takes them away: they are not for the command. Gives how
 * often the watchdog wants a sign of life, or 0. */
int64_t irx__service_begin(void);

/* "READY=1", "STATUS=…", as sd_notify(3) has them. */
void irx__service_notify(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif
