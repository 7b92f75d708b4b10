/* The standard streams on Linux and macOS. */
#include "os/terminal.h"

#include "os/platform.h"

#ifdef IRX_OS_POSIX
#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/select.h>
#include <unistd.h>

/* The next descriptor to be opened would be taken for a missing stream, also by a child. */
char **irx__terminal_begin(int *count, char **words) // NOLINT(readability-non-const-parameter)
{
    (void)count;
    int fd;
    do {
        fd = open("/dev/null", O_RDWR);
    } while (fd >= 0 && fd <= STDERR_FILENO);
    close(fd);
    return words;
}

bool irx__terminal_is_present(void)
{
    return isatty(STDOUT_FILENO);
}

bool irx__terminal_has_colours(void)
{
    return irx__terminal_is_present();
}

size_t irx__terminal_width(void)
{
    struct winsize window = {0};
    ioctl(STDOUT_FILENO, TIOCGWINSZ, &window);
    return window.ws_col;
}

/* It uses select, because poll on macOS does not support devices. */
void irx__terminal_write_error(const char *line, size_t length)
{
    fd_set writable;
    FD_ZERO(&writable);
    FD_SET(STDERR_FILENO, &writable);
    if (select(STDERR_FILENO + 1, NULL, &writable, NULL, &(struct timeval){0}) == 1) {
        ssize_t written = write(STDERR_FILENO, line, length);
        (void)written;
    }
}

#endif
