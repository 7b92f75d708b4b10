/* open_memstream for Windows, whose C runtime cannot back a FILE with memory. A temporary file would
 * put keys and passwords on disk, and disk I/O on the event loop. So a memory stream is a buffer
 * whose address has the lowest bit set, and these functions pass any other FILE on to the runtime. */
#include "os/libc.h"

#ifdef IRX_OS_WINDOWS
#include <stdbool.h>
#include <stdlib.h>

enum { FIRST_SIZE = 256 };

/* The caller's two variables are kept current, and the text terminated, after every write. */
typedef struct memstream {
    char **text;
    size_t *length;
    size_t size;
    bool failed;
} memstream;

static memstream *memstream_of(FILE *file)
{
    return (uintptr_t)file & 1 ? (void *)((char *)file - 1) : NULL;
}

/* Returns the place for `more` bytes and a terminator, or null. */
static char *extend(memstream *stream, size_t more)
{
    const size_t used = *stream->length;
    if (more >= stream->size - used) {
        char *larger = more < SIZE_MAX / 4 ? realloc(*stream->text, 2 * (used + more)) : NULL;
        if (!larger) {
            stream->failed = true;
            return NULL;
        }
        *stream->text = larger;
        stream->size = 2 * (used + more);
    }
    *stream->length = used + more;
    (*stream->text)[used + more] = '\0';
    return *stream->text + used;
}

FILE *irx__libc_open_memstream(char **text, size_t *length)
{
    memstream *stream = malloc(sizeof *stream);
    char *first = stream ? calloc(1, FIRST_SIZE) : NULL;
    if (!first) {
        free(stream);
        return NULL;
    }
    *text = first;
    *length = 0;
    *stream = (memstream){.text = text, .length = length, .size = FIRST_SIZE};
    return (void *)((char *)stream + 1);
}

size_t irx__libc_fwrite(const void *items, size_t size, size_t count, FILE *file)
{
    memstream *stream = memstream_of(file);
    if (!stream) {
        return (fwrite)(items, size, count, file);
    }
    char *to = size > 0 && count > 0 ? extend(stream, size * count) : NULL;
    if (to) {
        memcpy(to, items, size * count);
    }
    return to ? count : 0;
}

int irx__libc_fputs(const char *text, FILE *file)
{
    const size_t length = strlen(text);
    return fwrite(text, 1, length, file) == length ? 0 : EOF;
}

int irx__libc_fputc(int byte, FILE *file)
{
    const unsigned char one = (unsigned char)byte;
    return fwrite(&one, 1, 1, file) == 1 ? one : EOF;
}

int irx__libc_vfprintf(FILE *file, const char *format, va_list arguments)
{
    memstream *stream = memstream_of(file);
    if (!stream) {
        return (vfprintf)(file, format, arguments);
    }
    va_list measured;
    va_copy(measured, arguments);
    const int length = vsnprintf(NULL, 0, format, measured);
    va_end(measured);
    char *to = extend(stream, length < 0 ? SIZE_MAX : (size_t)length);
    return to ? vsnprintf(to, (size_t)length + 1, format, arguments) : -1;
}

int irx__libc_fprintf(FILE *file, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    const int length = vfprintf(file, format, arguments);
    va_end(arguments);
    return length;
}

long irx__libc_ftell(FILE *file)
{
    const memstream *stream = memstream_of(file);
    return stream ? (long)*stream->length : (ftell)(file);
}

int irx__libc_ferror(FILE *file)
{
    const memstream *stream = memstream_of(file);
    return stream ? stream->failed : (ferror)(file);
}

int irx__libc_fflush(FILE *file)
{
    const memstream *stream = memstream_of(file);
    return !stream ? (fflush)(file) : stream->failed ? EOF : 0;
}

int irx__libc_fclose(FILE *file)
{
    memstream *stream = memstream_of(file);
    if (!stream) {
        return (fclose)(file);
    }
    const int result = fflush(file);
    free(stream);
    return result;
}
#endif
