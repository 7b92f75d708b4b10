/* The assignment of partitions and the cards that it is computed from, for seeded random groups. */
#include "cmocka_all.h"
#include "partitions/group.h"

#include <stdio.h>

enum { MEMBERS = 9, MOST = 70, SEEDS = 300 };

static uint64_t random_state;
static irx__set claims[MEMBERS], leads[MEMBERS];
static irx__claimant members[MEMBERS];
static uint32_t owners[MOST];

static unsigned draw(unsigned below)
{
    random_state = random_state * 6364136223846793005U + 1442695040888963407U;
    return (unsigned)(random_state >> 33) % below;
}

static void adopt(uint32_t member, size_t count)
{
    for (size_t p = 0; p < count; p++) {
        irx__set_put(&claims[member], p, owners[p] == member);
    }
}

static void settle(size_t count)
{
    irx__assign(members, MEMBERS, owners, count);
    for (uint32_t m = 0; m < MEMBERS; m++) {
        adopt(m, count);
        leads[m] = claims[m];
    }
}

/* Members adopt in any order, and each must find what the first one found. */
static void adopting_the_result_does_not_change_it(void **state)
{
    (void)state;
    for (random_state = 0; random_state < SEEDS;) {
        const uint64_t seed = random_state;
        const size_t count = 1 + draw(MOST);
        memset(claims, 0, sizeof claims);
        memset(leads, 0, sizeof leads);
        for (uint32_t m = 0; m < MEMBERS; m++) {
            members[m] = (irx__claimant){.weight = m == 0 ? 1 : draw(4),
                                         .claims = &claims[m],
                                         .leads = &leads[m],
                                         .join = draw(2)};
        }
        settle(count);
        members[1 + draw(MEMBERS - 1)].weight = draw(4);
        members[1 + draw(MEMBERS - 1)].weight = draw(4);
        uint32_t first[MOST], total = 0;
        irx__assign(members, MEMBERS, first, count);
        for (int step = 0; step < 2 * MEMBERS; step++) {
            irx__assign(members, MEMBERS, owners, count);
            assert_memory_equal(owners, first, count * sizeof *owners);
            adopt(draw(MEMBERS), count);
        }
        for (uint32_t m = 0; m < MEMBERS; m++) {
            total += members[m].weight;
        }
        for (uint32_t m = 0; m < MEMBERS; m++) {
            const size_t exact = members[m].weight * count;
            assert_in_range(members[m].held, exact / total, (exact + total - 1) / total);
        }
        random_state = seed + 1;
    }
}

static void the_odd_partition_stays_with_the_later_member(void **state)
{
    static const irx__set earlier = {{1}}, later = {{6}};
    irx__claimant two[] = {{.weight = 1, .claims = &earlier, .leads = &earlier},
                           {.weight = 1, .claims = &later, .leads = &later}};
    (void)state;
    irx__assign(two, 2, owners, 3);
    assert_memory_equal(owners, ((uint32_t[]){0, 1, 1}), 3 * sizeof *owners);
}

static void the_largest_cards_fit_a_meta(void **state)
{
    static char letters[512][4];
    static const char *names[512];
    irx__card card = {.weight = IRX_WEIGHT_MAX, .life = UINT32_MAX};
    card.is_pending = card.is_busy = card.is_idle = card.is_settled = card.waits = true;
    card.keys = (irx__key_counts){true, UINT32_MAX, UINT32_MAX};
    card.timeout_ms = UINT32_MAX;
    (void)state;
    for (size_t count = 1; count <= IRX_PARTITIONS_MAX; count += count < 512 ? 1 : 512) {
        irx__partition_list list;
        irx__card read;
        char text[IRX__CARD_MAX];
        if (count <= 512) {
            snprintf(letters[count - 1], sizeof *letters, "%c%c", (char)('!' + count / 90),
                     (char)('!' + count % 90));
            names[count - 1] = letters[count - 1];
        }
        assert_int_equal(
            irx__partition_list_make(&list, "g", count <= 512 ? names : NULL, count, NULL), 0);
        card.count = count;
        irx__set_put(&card.claims, count - 1, true);
        card.leads = card.declines = card.claims;
        const size_t length = irx__card_print(&card, &list, text);
        assert_in_range(length, 1, IRX__CARD_MAX - 1);
        assert_true(irx__card_read(text, length, &read));
        assert_true(irx__set_equals(&read.leads, &card.leads));
        assert_true(irx__set_equals(&read.declines, &card.declines) && read.waits);
        assert_true(read.keys.are_known && read.keys.failing == UINT32_MAX);
        irx__partition_list_free(&list);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(adopting_the_result_does_not_change_it),
        cmocka_unit_test(the_odd_partition_stays_with_the_later_member),
        cmocka_unit_test(the_largest_cards_fit_a_meta),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
