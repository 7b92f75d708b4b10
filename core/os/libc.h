/* Functions of Linux's C library that macOS or Windows lacks, under their usual names: memrchr,
 * memmem, stpcpy, strcasestr, strcasecmp, strncasecmp, timegm, gmtime_r, localtime_r, htobe64,
 * be64toh and open_memstream. Include it in place of <strings.h> and <endian.h>.
 *
 * On Windows, open_memstream returns no real FILE. Only the stdio functions that are redefined here
 * accept it, so every file that writes to such a stream must include this header. */
#ifndef IRX_OS_LIBC_H
#define IRX_OS_LIBC_H

#include "os/platform.h"

#include <errno.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

/* The replacements are compiled everywhere, so that the tests can compare them with Linux's. */
void *irx__libc_memrchr(const void *bytes, int byte, size_t length);
void *irx__libc_memmem(const void *bytes, size_t length, const void *part, size_t part_length);
char *irx__libc_stpcpy(char *to, const char *from);
char *irx__libc_strcasestr(const char *text, const char *part);
/* Needs a month from 0 to 11, and leaves *parts as it is. */
time_t irx__libc_timegm(const struct tm *parts);
/* Converts between the host's byte order and big-endian, in either direction. */
uint64_t irx__libc_big_endian(uint64_t value);

#ifdef IRX_OS_LINUX
#include <endian.h>
#else
#undef htobe64
#undef be64toh
#define htobe64 irx__libc_big_endian
#define be64toh irx__libc_big_endian
#define memrchr irx__libc_memrchr
#endif

#ifdef IRX_OS_WINDOWS
#define EDQUOT 10069 /* WSAEDQUOT: <errno.h> has none */

#define memmem irx__libc_memmem
#define stpcpy irx__libc_stpcpy
#define strcasestr irx__libc_strcasestr
#define timegm irx__libc_timegm
#define gmtime_r(seconds, parts) (gmtime_s(parts, seconds) ? NULL : (parts))
#define localtime_r(seconds, parts) (localtime_s(parts, seconds) ? NULL : (parts))

FILE *irx__libc_open_memstream(char **text, size_t *length);
size_t irx__libc_fwrite(const void *items, size_t size, size_t count, FILE *file);
int irx__libc_fputs(const char *text, FILE *file);
int irx__libc_fputc(int byte, FILE *file);
int irx__libc_vfprintf(FILE *file, const char *format, va_list arguments);
int irx__libc_fprintf(FILE *file, const char *format, ...)
    __attribute__((format(__MINGW_PRINTF_FORMAT, 2, 3)));
long irx__libc_ftell(FILE *file);
int irx__libc_fflush(FILE *file);
int irx__libc_ferror(FILE *file);
int irx__libc_fclose(FILE *file);

/* With parameters, so that os/windows/memstream.c reaches the originals as (fputs)(text, file). */
#define open_memstream(text, length) irx__libc_open_memstream(text, length)
#define fwrite(...) irx__libc_fwrite(__VA_ARGS__)
#define fputs(...) irx__libc_fputs(__VA_ARGS__)
#define fputc(...) irx__libc_fputc(__VA_ARGS__)
#define putc(...) irx__libc_fputc(__VA_ARGS__)
#define vfprintf(...) irx__libc_vfprintf(__VA_ARGS__)
#define fprintf(...) irx__libc_fprintf(__VA_ARGS__)
#define ftell(file) irx__libc_ftell(file)
#define fflush(file) irx__libc_fflush(file)
#define ferror(file) irx__libc_ferror(file)
#define fclose(file) irx__libc_fclose(file)
#endif

#endif
