/* Fills errors and draws random ids. A text that does not fit is cut, never overrun. */
#include "base/error.h"

#include "os/libc.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

int irx__error_set(irx_error *error, int code, const char *format, ...)
{
    if (!error) {
        return code;
    }
    error->code = code;
    error->rule = 0;
    error->option = NULL;
    error->value[0] = '\0';
    va_list arguments;
    va_start(arguments, format);
    int written = vsnprintf(error->text, sizeof error->text, format, arguments);
    va_end(arguments);
    if (written < 0) {
        error->text[0] = '\0';
    }
    return code;
}

int irx__error_option(irx_error *error, const char *key, const char *value, const char *rule, ...)
{
    if (!error) {
        return IRX_ECONFIG;
    }
    error->code = IRX_ECONFIG;
    error->option = key;
    snprintf(error->value, sizeof error->value, "%s", value ? value : "");
    size_t room = sizeof error->text;
    error->rule = (size_t)snprintf(error->text, room, "option %s ", key);
    size_t used = error->rule;
    if (value && value[0] == '\0') {
        used += (size_t)snprintf(error->text + used, room - used, "is empty: ");
    } else if (value) {
        used += (size_t)snprintf(error->text + used, room - used, "is \"%s\": ", error->value);
        error->rule = used;
    }
    va_list arguments;
    va_start(arguments, rule);
    vsnprintf(error->text + used, room - used, rule, arguments);
    va_end(arguments);
    return IRX_ECONFIG;
}

/* What an errno means to an election. */
static int meaning(int number)
{
    switch (number) {
    case ENOSPC:
    case EDQUOT:
    case EMLINK: return IRX_EFULL;
    case EROFS:
    case EACCES:
    case EPERM:
    case ENOENT:
    case ENOTDIR:
    case EIO: return IRX_EUNAVAILABLE;
    case ENOMEM: return IRX_ENOMEM;
    default: return IRX_ESYSTEM;
    }
}

int irx__error_system(irx_error *error, int number, const char *doing, const char *where,
                      const char *file)
{
    return irx__error_set(error, meaning(number), "cannot %s %s%s%s: %s%s", doing, where,
                          *file ? "/" : "", file, strerror(number),
                          number == EMFILE ? "; raise the process's limit (ulimit -n)" : "");
}

irx_id irx__random_id(void)
{
    irx_id id = {0, 0};
    while (irx_id_none(id)) { /* all zero means "none" */
        irx__random(&id, sizeof id);
    }
    return id;
}
