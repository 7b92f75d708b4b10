/* A summary has the number of names, and the values at 0, 1, 2... of the polynomial whose roots are their digests, as
 * in the set reconciliation of Minsky, Trachtenberg and Zippel. One set contains another exactly if the quotient of
 * their polynomials is a polynomial too, and its roots are then the further names. */
#include "ledger/work_summary.h"

#include <string.h>

static constexpr uint64_t PRIME = 0x7fffffff;

static uint64_t minus(uint64_t a, uint64_t b)
{
    return (a % PRIME + PRIME - b % PRIME) % PRIME;
}

/* By Fermat's little theorem. */
static uint64_t inverse(uint64_t value)
{
    uint64_t result = 1;
    for (uint64_t exponent = PRIME - 2; exponent > 0; exponent >>= 1) {
        result = exponent & 1 ? result * value % PRIME : result;
        value = value * value % PRIME;
    }
    return result;
}

void irx__work_summarize(const irx__work_set *work, size_t points, uint32_t *words)
{
    words[0] = 0;
    for (size_t x = 0; x < points; x++) {
        words[1 + x] = 1;
    }
    for (size_t i = 0; i < work->count; i++) {
        if (work->digests[i] == IRX__WORK_UNNAMED) {
            continue;
        }
        words[0]++;
        for (size_t x = 0; x < points; x++) {
            words[1 + x] = (uint32_t)(words[1 + x] * minus(x, work->digests[i]) % PRIME);
        }
    }
    for (size_t i = 0; i <= points; i++) {
        words[i] = words[i] << 1 | 1;
    }
}

/* In Newton's form. */
typedef struct quotient {
    size_t degree;
    uint64_t coefficients[IRX__SUMMARY_POINTS_MOST];
} quotient;

/* False if there is a remainder, or too few points to tell. */
static bool divide(const uint32_t *larger, const uint32_t *smaller, size_t points, quotient *q)
{
    q->degree = (larger[0] >> 1) - (smaller[0] >> 1);
    if (q->degree >= points) {
        return false;
    }
    uint64_t *c = q->coefficients;
    for (size_t x = 0; x <= q->degree; x++) {
        c[x] = (larger[1 + x] >> 1) * inverse(smaller[1 + x] >> 1) % PRIME;
    }
    for (size_t order = 1; order <= q->degree; order++) {
        const uint64_t step = inverse(order);
        for (size_t x = q->degree; x >= order; x--) {
            c[x] = minus(c[x], c[x - 1]) * step % PRIME;
        }
    }
    return c[q->degree] == 1;
}

static bool is_root(const quotient *q, uint32_t digest)
{
    uint64_t value = 0;
    for (size_t k = q->degree + 1; k-- > 0;) {
        value = (value * minus(digest, k) + q->coefficients[k]) % PRIME;
    }
    return value == 0;
}

irx__work_difference irx__work_summary_compare(const irx__work_set *own, const uint32_t *words,
                                               size_t points)
{
    uint32_t ours[1 + IRX__SUMMARY_POINTS_MOST];
    irx__work_summarize(own, points, ours);
    if (memcmp(ours, words, (1 + points) * sizeof *words) == 0) {
        return (irx__work_difference){.is_certain = true};
    }
    quotient q;
    if (ours[0] < words[0] && (ours[0] >> 1 == 0 || divide(words, ours, points, &q))) {
        return (irx__work_difference){.other_has_more = true, .is_certain = true};
    }
    const bool has_all = ours[0] > words[0] && divide(ours, words, points, &q);
    for (size_t i = 0; has_all && i < own->count; i++) {
        if (is_root(&q, own->digests[i])) {
            return (irx__work_difference){
                .other_lacks = true, .is_certain = true, .lacking = own->digests[i]};
        }
    }
    return (irx__work_difference){.other_lacks = true, .other_has_more = true};
}
