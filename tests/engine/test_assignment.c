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
            members[m] = (irx__claimant){m == 0 ? 1 : draw(4), &claims[m], &leads[m], 0, 0};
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
    irx__claimant two[] = {{1, &earlier, &earlier, 0, 0}, {1, &later, &later, 0, 0}};
    (void)state;
    irx__assign(two, 2, owners, 3);
    assert_memory_equal(owners, ((uint32_t[]){0, 1, 1}), 3 * sizeof *owners);
}

static void the_largest_cards_fit_a_meta(void **state)
{
    static char letters[512][4];
    static const char *names[512];
    irx__card card = {.weight = IRX_WEIGHT_MAX, .life = UINT32_MAX, .down_count = IRX__DOWN_MAX};
    (void)state;
    for (size_t i = 0; i < IRX__DOWN_MAX; i++) {
        card.down[i] = (irx__down){UINT64_MAX, UINT32_MAX};
    }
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
        card.leads = card.claims;
        const size_t length = irx__card_print(&card, &list, text);
        assert_in_range(length, 1, IRX__CARD_MAX - 1);
        assert_true(irx__card_read(text, length, &read));
        assert_true(irx__set_equals(&read.leads, &card.leads));
        irx__partition_list_free(&list);
    }
}

/* Dead members keep their rows behind a pooler, so there may be more than a card can report. */
static void a_report_that_nobody_else_has_is_kept(void **state)
{
    enum { ROWS = IRX__DOWN_MAX + 3, SELF = ROWS - 1, LAST_DEAD = SELF - 1 };
    static char metas[ROWS * IRX__CARD_MAX];
    static irx__group group;
    irx_member rows[ROWS];
    irx__partition_list list;
    (void)state;
    assert_int_equal(irx__partition_list_make(&list, "g", NULL, 1, NULL), 0);
    irx__group_begin(&group, &list, 1);
    for (size_t i = 0; i < ROWS; i++) {
        irx__card card = group.card;
        card.down[card.down_count++] = (irx__down){i, 0}; /* the member before it */
        rows[i] = (irx_member){.session = {1, i + 1}, .meta_at = i * IRX__CARD_MAX};
        rows[i].meta_length = (uint32_t)irx__card_print(&card, &list, metas + rows[i].meta_at);
        group.card = i == SELF ? card : group.card;
    }
    assert_true(irx__group_take(&group, rows, ROWS, metas));
    irx__group_advance(&group, &(irx__group_facts){.session = rows[SELF].session,
                                                   .is_connected = true,
                                                   .is_willing = true,
                                                   .leads = &(irx__set){{0}}});
    assert_true(irx__card_reports(&group.card, rows[LAST_DEAD].session, 0));
    assert_true(irx__set_has(&group.share, 0));
    irx__group_free(&group);
}

/* The sentry's last answer may be from before the pause, when the leader had not yet renewed. */
static void a_member_reports_nobody_just_after_its_own_pause(void **state)
{
    static char meta[IRX__CARD_MAX];
    static irx__group group;
    irx__partition_list list;
    (void)state;
    assert_int_equal(irx__partition_list_make(&list, "g", NULL, 1, NULL), 0);
    irx__group_begin(&group, &list, 1);
    irx__card owner = group.card;
    owner.claims.bytes[0] = owner.leads.bytes[0] = 1;
    const irx_member rows[] = {
        {.session = {1, 1}, .meta_length = (uint32_t)irx__card_print(&owner, &list, meta)},
        {.session = {1, 2}}};
    assert_true(irx__group_take(&group, rows, 2, meta));
    irx__group_facts facts = {.timeout_ns = 1500,
                              .session = rows[1].session,
                              .is_connected = true,
                              .leads = &(irx__set){{0}}};
    irx__group_advance(&group, &facts);
    facts.verdict = IRX__VERDICT_ABANDONED;
    for (facts.now_ns = 5000; facts.now_ns <= 6500; facts.now_ns += 300) {
        irx__group_advance(&group, &facts);
        assert_int_equal(irx__card_reports(&group.card, rows[0].session, 0), facts.now_ns == 6500);
    }
    irx__group_free(&group);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(adopting_the_result_does_not_change_it),
        cmocka_unit_test(the_odd_partition_stays_with_the_later_member),
        cmocka_unit_test(a_member_reports_nobody_just_after_its_own_pause),
        cmocka_unit_test(the_largest_cards_fit_a_meta),
        cmocka_unit_test(a_report_that_nobody_else_has_is_kept),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
