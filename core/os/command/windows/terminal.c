/* The command line and the standard streams on Windows, where the C runtime would pass the arguments
 * through the ANSI code page and turn each line feed into two characters. */
#include "os/terminal.h"

#include "os/windows/system.h"

#ifdef IRX_OS_WINDOWS
#include <fcntl.h>
#include <io.h>
#include <shellapi.h>
#include <stdio.h>
#include <stdlib.h>

/* The console outlives this process, so it gets its settings back. 0: unchanged. */
static UINT former_code_page;
static DWORD former_mode;

static HANDLE output(void)
{
    return GetStdHandle(STD_OUTPUT_HANDLE);
}

static void restore(void)
{
    if (former_code_page) {
        SetConsoleOutputCP(former_code_page);
    }
    if (former_mode) {
        SetConsoleMode(output(), former_mode);
    }
}

/* Ctrl-C ends a process without its atexit handlers. */
static BOOL WINAPI on_event(DWORD event)
{
    (void)event;
    restore();
    return FALSE;
}

static char **read_arguments(int *count)
{
    wchar_t **wide = CommandLineToArgvW(GetCommandLineW(), count);
    if (!wide) {
        irx__windows_fail();
        return NULL;
    }
    char **words = calloc((size_t)*count + 1, sizeof *words);
    for (int i = 0; words && i < *count; i++) {
        words[i] = irx__windows_narrow(wide[i]);
        if (!words[i]) {
            words = NULL; /* the process is about to exit */
        }
    }
    LocalFree(wide);
    return words;
}

char **irx__terminal_begin(int *count, char **words)
{
    (void)words;
    if (_fileno(stdout) >= 0) {
        _setmode(_fileno(stdout), _O_BINARY);
    }
    if (irx__terminal_is_present()) {
        former_code_page = GetConsoleOutputCP();
        SetConsoleOutputCP(CP_UTF8);
    }
    (void)atexit(restore);
    SetConsoleCtrlHandler(on_event, TRUE);
    return read_arguments(count);
}

/* The C runtime's isatty is also true for NUL. */
bool irx__terminal_is_present(void)
{
    DWORD mode;
    return GetConsoleMode(output(), &mode);
}

bool irx__terminal_has_colours(void)
{
    return GetConsoleMode(output(), &former_mode) &&
           SetConsoleMode(output(), former_mode | ENABLE_VIRTUAL_TERMINAL_PROCESSING);
}

size_t irx__terminal_width(void)
{
    CONSOLE_SCREEN_BUFFER_INFO screen;
    if (!GetConsoleScreenBufferInfo(output(), &screen)) {
        return 0;
    }
    return (size_t)(screen.srWindow.Right - screen.srWindow.Left) + 1;
}

void irx__terminal_write_error(const char *line, size_t length)
{
    DWORD written, mode;
    HANDLE error = GetStdHandle(STD_ERROR_HANDLE);
    if (!GetConsoleMode(error, &mode)) {
        WriteFile(error, line, (DWORD)length, &written, NULL);
        return;
    }
    /* The code page is left alone unless the standard output is the console too. */
    wchar_t *wide = calloc(length + 1, sizeof *wide);
    if (wide) {
        const int count = MultiByteToWideChar(CP_UTF8, 0, line, (int)length, wide, (int)length);
        WriteConsoleW(error, wide, (DWORD)count, &written, NULL);
    }
    free(wide);
}

#endif
