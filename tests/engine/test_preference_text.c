/* How a preference is stored behind a meta. */
#include "cmocka_all.h"
#include "engine/preference.h"

#include <string.h>

static uint32_t draw(uint64_t *seed, uint32_t below)
{
    *seed = *seed * UINT64_C(6364136223846793005) + 1;
    return (uint32_t)(*seed >> 33) % below;
}

/* Every later release has to read these bytes. */
static void the_stored_form_is_pinned(void **state)
{
    (void)state;
    char meta[IRX_META_MAX] = "{}";
    assert_int_equal(irx__preference_append((irx__preference){0}, meta, 2), 2);
    assert_int_equal(irx__preference_append((irx__preference){5, true, false}, meta, 2), 34);
    assert_string_equal(meta, "{}\t \t\t \t   \t \t                 \t \t");
    assert_int_equal(irx__preference_append((irx__preference){-1, false, true}, meta, 0), 36);
    assert_string_equal(meta, "null\t \t\t \t  \t \t \t\t\t\t\t\t\t\t\t\t\t\t\t\t\t\t\t\t\t\t");
}

static void any_meta_and_preference_come_back(void **state)
{
    (void)state;
    uint64_t seed = 33;
    for (int round = 0; round < 5000; round++) {
        char given[IRX_META_MAX], stored[IRX_META_MAX];
        size_t length =
            draw(&seed, round % 8 == 0 ? IRX_META_MAX - 2 * IRX__PREFERENCE_BYTES + 1 : 40);
        for (size_t i = 0; i < length; i++) {
            given[i] = " \t \t \t\0x"[draw(&seed, round % 2 == 0 ? 8 : 2)];
        }
        if (round % 5 == 0) { /* a meta that itself ends in a preference */
            length = irx__preference_append((irx__preference){.priority = 9}, given, length);
        }
        const int32_t priorities[] = {0, IRX_PRIORITY_MAX, -IRX_PRIORITY_MAX,
                                      (int32_t)draw(&seed, 2 * IRX_PRIORITY_MAX) -
                                          IRX_PRIORITY_MAX};
        irx__preference preference = {.priority = priorities[draw(&seed, 4)]};
        preference.preempts = draw(&seed, 2);
        preference.is_newest_first = draw(&seed, 2);
        memcpy(stored, given, length);
        size_t read_length;
        const size_t stored_length = irx__preference_append(preference, stored, length);
        assert_true(irx__preference_equals(
            irx__preference_read(stored, stored_length, &read_length), preference));
        assert_int_equal(read_length, length);
        assert_memory_equal(stored, given, length);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_stored_form_is_pinned),
        cmocka_unit_test(any_meta_and_preference_come_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
