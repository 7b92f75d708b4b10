/* Restores the lines of PEM text. Line breaks may have become \n escapes or spaces or be gone, and the
 * text may be indented, quoted or encoded in base64. It must never change the data of a block, revive
 * a block that is commented out, or put any of the text into an error. */
#include "base/pem.h"

#include "base/base64.h"
#include "base/error.h"
#include "base/setting.h"
#include "base/written.h"

#include <stdlib.h>
#include <string.h>

enum { LINE_LENGTH = 64 };

static const char BEGIN[] = "-----BEGIN ", END[] = "-----END ", DASHES[] = "-----";
static const char ENCODED_BEGIN[] = "LS0tLS1CRUdJTi";

static bool is_encoded(const char *text)
{
    return strncmp(irx__setting_value(text).text, ENCODED_BEGIN, strlen(ENCODED_BEGIN)) == 0;
}

bool irx__pem_is_text(const char *setting)
{
    return strstr(setting, BEGIN) || is_encoded(setting);
}

/* Moves the digits of base64 in `text` to `to`, which may be the same place, and returns how many they
 * are. Each layer of quoting may have doubled a backslash, and JSON may escape a slash. */
static size_t keep_digits(irx__span text, char *to)
{
    size_t count = 0;
    bool escaped = false;
    for (size_t i = 0; i < text.length; i++) {
        char c = text.text[i];
        if (!strchr(escaped ? "\\ \t\r\nnrt" : "\\ \t\r\n", c)) {
            to[count++] = c;
        }
        escaped = c == '\\';
    }
    return count;
}

/* In place: the bytes are fewer than their digits. */
static bool decode(char *text)
{
    size_t length = keep_digits(irx__setting_value(text), text);
    text[length] = '\0';
    bool good = irx__base64_decode(text, text, length, &length);
    text[length] = '\0';
    return good;
}

typedef struct block {
    irx__span first; /* its BEGIN line */
    char *body;      /* up to `last` */
    irx__span last;  /* its END line */
} block;

/* Reads the block that begins at `at`; false where it has no end. */
static bool read_block(char *at, block *found)
{
    char *label_end = strstr(at + strlen(BEGIN), DASHES);
    char *body = label_end ? label_end + strlen(DASHES) : NULL;
    const char *last = body ? strstr(body, DASHES) : NULL;
    bool ends = last && strncmp(last, END, strlen(END)) == 0;
    const char *end = ends ? strstr(last + strlen(END), DASHES) : NULL;
    if (!end) {
        return false;
    }
    *found =
        (block){{at, (size_t)(body - at)}, body, {last, (size_t)(end - last) + strlen(DASHES)}};
    return true;
}

/* Does the line of `at` have a '#' between `from` and there? */
static bool is_comment(const char *from, const char *at)
{
    for (; at > from && at[-1] != '\n'; at--) {
        if (at[-1] == '#') {
            return true;
        }
        if (at[-1] == 'n' && at - 1 > from && at[-2] == '\\') {
            break;
        }
    }
    return false;
}

static void write_line(FILE *to, const char *text, size_t length)
{
    fwrite(text, 1, length, to);
    fputc('\n', to);
}

/* Returns what is wrong with the block, or null. */
static const char *write_block(FILE *to, const block *found)
{
    irx__span body = {found->body, (size_t)(found->last.text - found->body)};
    if (memchr(body.text, ':',
               body.length)) { /* the headers of an encrypted key need their lines */
        write_line(to, found->first.text, found->first.length + body.length + found->last.length);
        return NULL;
    }
    /* The base64 of a certificate or key begins with M. OpenSSL would skip such a CA in silence. */
    if (strncmp(body.text, "nM", 2) == 0 || strncmp(body.text, "rnM", 3) == 0) {
        return "has the letter n in place of its line breaks: systemd and shells drop the "
               "backslash "
               "of an unquoted \\n, so put the value in single quotes";
    }
    size_t count = keep_digits(body, found->body);
    write_line(to, found->first.text, found->first.length);
    for (size_t at = 0; at < count; at += LINE_LENGTH) {
        write_line(to, found->body + at, count - at < LINE_LENGTH ? count - at : LINE_LENGTH);
    }
    write_line(to, found->last.text, found->last.length);
    return NULL;
}

/* Returns what is wrong with the text, or null. Overwrites the text. */
static const char *write_blocks(FILE *to, char *text)
{
    bool whole = false, cut = false;
    for (char *at; (at = strstr(text, BEGIN));) {
        block found;
        bool skipped = is_comment(text, at);
        if (skipped || !read_block(at, &found)) {
            cut = cut || !skipped;
            text = at + strlen(BEGIN);
            continue;
        }
        const char *wrong = write_block(to, &found);
        if (wrong) {
            return wrong;
        }
        whole = true;
        text = at + (found.last.text - at) + found.last.length;
    }
    return cut && !whole ? "has a -----BEGIN line but no -----END line: in an env file, write the "
                           "value on one line with \\n for its line breaks"
                         : NULL;
}

int irx__pem_restore(const char *key, char **text, irx_error *error)
{
    irx__written restored = {0};
    const char *wrong = NULL;
    FILE *to = irx__written_begin(&restored);
    if (to) {
        wrong = is_encoded(*text) && !decode(*text)
                    ? "begins like PEM text in base64, but is not valid base64"
                    : write_blocks(to, *text);
    }
    free(*text);
    *text = NULL;
    if (!to || !irx__written_end(&restored, to)) {
        return irx__error_set(error, IRX_ENOMEM, "out of memory for a certificate");
    }
    if (wrong) {
        free(restored.text);
        return irx__error_option(error, key, NULL, "%s", wrong);
    }
    *text = restored.text;
    return 0;
}
