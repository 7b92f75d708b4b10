/* The replacements for missing C library functions, and the small topics of the OS layer. */
#include "cmocka_all.h"
#include "os/clock.h"
#include "os/libc.h"
#include "os/library.h"
#include "os/random.h"
#include "os/thread.h"

#include <stdlib.h>

static void searches_agree_with_the_c_library(void **state)
{
    (void)state;
    static const char *const texts[] = {"", "a", "A", "ab", "aab", "abAB", "b@a@", "\xff", "a\xff"};
    const size_t count = sizeof texts / sizeof texts[0];
    for (size_t i = 0; i < count * count; i++) {
        const char *text = texts[i / count], *part = texts[i % count];
        const size_t length = strlen(text), part_length = strlen(part);
        assert_ptr_equal(irx__libc_memrchr(text, *part, length), memrchr(text, *part, length));
        assert_ptr_equal(irx__libc_memmem(text, length, part, part_length),
                         memmem(text, length, part, part_length));
        assert_ptr_equal(irx__libc_strcasestr(text, part), strcasestr(text, part));
        char copy[8] = "xxxxxxx";
        assert_ptr_equal(irx__libc_stpcpy(copy, text), copy + length);
        assert_string_equal(copy, text);
    }
}

static void dates_agree_with_the_c_library(void **state)
{
    (void)state;
    static const int years[] = {0, 1, 1900, 1969, 1970, 2000, 2023, 2024, 2100, 3001, 9999};
    for (size_t i = 0; i < sizeof years / sizeof years[0]; i++) {
        for (int day = 0; day < 12 * 31; day++) {
            struct tm parts = {.tm_year = years[i] - 1900,
                               .tm_mon = day / 31,
                               .tm_mday = day % 31 + 1,
                               .tm_hour = day % 24,
                               .tm_min = day % 60,
                               .tm_sec = day % 61};
            const time_t ours = irx__libc_timegm(&parts);
            assert_int_equal(ours, timegm(&parts));
        }
    }
}

static void big_endian_puts_the_high_byte_first(void **state)
{
    (void)state;
    const uint64_t turned = irx__libc_big_endian(UINT64_C(0x01020304050607f8));
    assert_memory_equal(&turned, "\1\2\3\4\5\6\7\xf8", 8);
    assert_int_equal(irx__libc_big_endian(turned), UINT64_C(0x01020304050607f8));
}

static void a_memory_stream_grows_and_keeps_every_byte(void **state)
{
    (void)state;
    char *text;
    size_t length;
    FILE *to = open_memstream(&text, &length);
    assert_non_null(to);
    for (size_t i = 0; i < 1000; i++) {
        fprintf(to, "%04zu", i);
        fputs("ab", to);
        fputc('\n', to);
        fwrite("\0", 1, 1, to);
    }
    assert_int_equal(ftell(to), 8000);
    assert_int_equal(ferror(to), 0);
    assert_int_equal(fclose(to), 0);
    assert_int_equal(length, 8000);
    assert_memory_equal(text, "0000ab\n", 8);
    assert_memory_equal(text + 7992, "0999ab\n\0", 9);
    free(text);
}

static void random_bits_fill_a_buffer_of_any_length(void **state)
{
    (void)state;
    uint64_t words[100] = {0};
    irx__random(words, sizeof words);
    for (size_t i = 1; i < 100; i++) {
        assert_true(words[i] != 0 && words[i] != words[i - 1]);
    }
}

static void a_timed_wait_lasts_until_its_deadline(void **state)
{
    (void)state;
    pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    pthread_cond_t cond;
    irx__thread_cond_init(&cond);
    const int64_t began_ns = irx__clock_boot_ns();
    const struct timespec until = irx__clock_wait_until(30);
    int result;
    pthread_mutex_lock(&lock);
    while ((result = irx__thread_cond_wait(&cond, &lock, &until)) == 0) {
    }
    pthread_mutex_unlock(&lock);
    assert_int_equal(result, ETIMEDOUT);
    assert_true(irx__clock_boot_ns() - began_ns >= 30000000);
    pthread_cond_destroy(&cond);
}

static void a_missing_library_is_named(void **state)
{
    (void)state;
    char why[200];
    assert_null(irx__library_load("interrex-has-no-such-library", "1", NULL, 0, why, sizeof why));
    assert_non_null(strstr(why, "interrex-has-no-such-library"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(searches_agree_with_the_c_library),
        cmocka_unit_test(dates_agree_with_the_c_library),
        cmocka_unit_test(big_endian_puts_the_high_byte_first),
        cmocka_unit_test(a_memory_stream_grows_and_keeps_every_byte),
        cmocka_unit_test(random_bits_fill_a_buffer_of_any_length),
        cmocka_unit_test(a_timed_wait_lasts_until_its_deadline),
        cmocka_unit_test(a_missing_library_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
