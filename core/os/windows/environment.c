/* The environment on Windows, read from the process and not from the C runtime's copy. */
#include "os/environment.h"

#include "os/windows/system.h"

#ifdef IRX_OS_WINDOWS
#include <stdlib.h>
#include <string.h>

enum { VALUE_MAX = 32768 };

/* Callers of getenv free nothing, so each distinct value is kept once, for good. */
typedef struct kept {
    struct kept *next;
    char *value;
} kept;

static const char *keep(char *value)
{
    static SRWLOCK lock = SRWLOCK_INIT;
    static kept *all;
    AcquireSRWLockExclusive(&lock);
    kept *one = all;
    while (one && strcmp(one->value, value) != 0) {
        one = one->next;
    }
    if (!one && (one = malloc(sizeof *one))) {
        *one = (kept){all, value};
        all = one;
    } else {
        free(value);
    }
    ReleaseSRWLockExclusive(&lock);
    return one ? one->value : NULL;
}

const char *irx__environment_get(const char *name)
{
    wchar_t *key = irx__windows_wide(name), *wide = calloc(VALUE_MAX, sizeof *wide);
    SetLastError(ERROR_SUCCESS); /* an empty value has length 0 too */
    const bool is_set =
        key && wide &&
        (GetEnvironmentVariableW(key, wide, VALUE_MAX) > 0 || GetLastError() == ERROR_SUCCESS);
    char *value = is_set ? irx__windows_narrow(wide) : NULL;
    free(key);
    free(wide);
    return value ? keep(value) : NULL;
}

const char *irx__windows_getenv(const char *name)
{
    char *room = calloc(VALUE_MAX, 1);
    char *value = room && GetEnvironmentVariableA(name, room, VALUE_MAX) > 0 ? _strdup(room) : NULL;
    free(room);
    return value ? keep(value) : NULL;
}

bool irx__environment_list(void (*each)(void *argument, const char *variable), void *argument)
{
    wchar_t *block = GetEnvironmentStringsW();
    if (!block) {
        return false;
    }
    const wchar_t *at = block;
    for (char *variable; *at && (variable = irx__windows_narrow(at)); at += wcslen(at) + 1) {
        each(argument, variable);
        free(variable);
    }
    const bool is_whole = !*at;
    FreeEnvironmentStringsW(block);
    return is_whole;
}

bool irx__environment_sets(const char *variable, const char *name)
{
    const size_t length = strlen(name);
    return _strnicmp(variable, name, length) == 0 && variable[length] == '=';
}
#endif
