/* Characters of UTF-8, as RFC 3629 has them. */
#ifndef IRX_UTF8_H
#define IRX_UTF8_H

#include <stdbool.h>
#include <stddef.h>

/* Bytes of the character that begins at `at`, which is before `end`; 0: it is malformed. */
size_t irx__utf8_length(const unsigned char *at, const unsigned char *end);

/* The same, but 0 for a control character too (U+0000 to U+001F, U+007F to U+009F). */
size_t irx__printable_length(const unsigned char *at, const unsigned char *end);

/* The code point at `at` if it is an embedding, override or isolate, which can reorder the text after it;
 * else 0. Each has IRX__BIDI_LENGTH bytes. The marks act like letters, and right-to-left names need them. */
enum { IRX__BIDI_LENGTH = 3 };
unsigned irx__bidi_control(const unsigned char *at, const unsigned char *end);

/* Whether all of it is well-formed, and free of control characters. */
bool irx__is_printable(const char *text, size_t length);

/* Replaces each byte of a control or malformed character with '?', so that the text is safe in a
 * terminal or a log. */
void irx__make_printable(char *text);

#endif
