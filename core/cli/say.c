/* What the command says to people. */
#include "base/url_shown.h"
#include "base/utf8.h"
#include "base/written.h"
#include "cli/cli.h"
#include "os/terminal.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

enum { LINE_MAX_BYTES = 1024 };

/* Returns a copy in which no name can reorder the text around it. Null without memory. */
static char *escaped(const char *text, size_t length)
{
    const unsigned char *at = (const unsigned char *)text, *end = at + length;
    char *copy = malloc(2 * length + 1), *to = copy;
    while (copy && at < end) {
        const unsigned bidi = irx__bidi_control(at, end);
        if (bidi != 0) {
            to += snprintf(to, sizeof "\\u202e", "\\u%04x", bidi & 0xffff);
            at += IRX__BIDI_LENGTH;
        } else {
            *to++ = (char)*at++;
        }
    }
    if (copy) {
        *to = '\0';
    }
    return copy;
}

void cli_print(FILE *to, const char *format, ...)
{
    irx__written written = {0};
    FILE *draft = irx__written_begin(&written);
    if (draft) {
        va_list arguments;
        va_start(arguments, format);
        vfprintf(draft, format, arguments);
        va_end(arguments);
        irx__written_end(&written, draft);
    }
    char *text = written.text ? escaped(written.text, strlen(written.text)) : NULL;
    fputs(text ? text : "(out of memory)\n", to);
    free(text);
    free(written.text);
}

void cli_print_foreign(const void *bytes, size_t length, bool keep_lines)
{
    const unsigned char *text = bytes;
    for (size_t at = 0, taken; at < length; at += taken ? taken : 1) {
        const bool kept = keep_lines && (text[at] == '\n' || text[at] == '\t');
        taken = kept ? 1 : irx__printable_length(text + at, text + length);
        if (irx__bidi_control(text + at, text + length) != 0) {
            cli_print(stdout, "%.*s", IRX__BIDI_LENGTH, (const char *)text + at);
        } else {
            fwrite(taken ? text + at : (const void *)"?", 1, taken ? taken : 1, stdout);
        }
    }
}

void cli_say(const char *format, ...)
{
    char line[LINE_MAX_BYTES] = "interrex: ";
    size_t used = strlen(line);
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line + used, sizeof line - used - 1, format, arguments);
    va_end(arguments);
    used = strlen(line);
    irx__make_printable(line);
    line[used] = '\n';
    char *text = escaped(line, used + 1);
    if (text) {
        irx__terminal_write_error(text, strlen(text));
    } else { /* the line may be about the lack of memory */
        irx__terminal_write_error(line, used + 1);
    }
    free(text);
}

const char *cli_masked(const char *word)
{
    static char shown[256];
    irx__url_show(word, NULL, shown, sizeof shown);
    return shown;
}

void cli_say_error(const irx_error *error)
{
    const irx_option *option = NULL;
    for (size_t i = 0; error->option && error->rule && (option = irx_option_at(i)) != 0; i++) {
        if (strcmp(option->key, error->option) == 0) {
            break;
        }
    }
    if (!option) {
        cli_say("%s", error->text);
        return;
    }
    char name[32];
    const char *unit = option->kind == IRX_OPTION_MILLISECONDS ? " ms" : "";
    if (error->value[0]) {
        cli_say("--%s is \"%s\"%s: %s", cli_name_of(option, name), error->value, unit,
                error->text + error->rule);
    } else {
        cli_say("--%s %s", cli_name_of(option, name), error->text + error->rule);
    }
}

const char *cli_token_text(const irx_token *token, char text[CLI_TOKEN_SIZE])
{
    char incarnation[33];
    irx_id_print(token->incarnation, incarnation);
    snprintf(text, CLI_TOKEN_SIZE, "%llu-%s", (unsigned long long)token->term, incarnation);
    return text;
}
