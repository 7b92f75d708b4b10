/* Dates as servers, plugins and operators write them. The expected numbers are those of `date -d TEXT`. */
#include "base/date.h"
#include "cmocka_all.h"

static int64_t by(bool (*read)(const char *, int64_t *), const char *text)
{
    int64_t moment = -1;
    const bool is_date = read(text, &moment);
    assert_int_equal(is_date, moment != -1);
    return moment;
}

static void rfc3339(void **state)
{
    static const struct {
        const char *text;
        int64_t unix_ms;
    } good[] = {{"2025-03-01T12:00:00Z", 1740830400000},
                {"2025-03-01T12:00:00.999999999Z", 1740830400999},
                {"2025-03-01T17:30:00+05:30", 1740830400000},
                {"2025-03-01T04:00:00.5-08:00", 1740830400500},
                {"2025-03-01 12:00Z", 1740830400000},
                {"2024-02-29T00:00:07Z", 1709164807000},
                {"9999-12-31T00:00Z", 253402214400000}};
    static const char *const bad[] = {"",
                                      "2025-03-01",
                                      "2025-03-01T12:00:00",
                                      "2025-03-01T12:00:00.Z",
                                      "2025-03-01T12:00:00+05",
                                      "2025-03-01T12:00:00+24:00",
                                      "2025-03-01T12:00.5Z",
                                      "2025-02-29T12:00:00Z",
                                      "2025-12-32T12:00:00Z",
                                      "2025-13-01T12:00:00Z",
                                      "2025-03-01T24:00:00Z"};
    (void)state;
    for (size_t i = 0; i < sizeof good / sizeof *good; i++) {
        assert_int_equal(by(irx__date_read_rfc3339, good[i].text), good[i].unix_ms);
    }
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        assert_int_equal(by(irx__date_read_rfc3339, bad[i]), -1);
    }
}

static void http(void **state)
{
    (void)state;
    assert_int_equal(by(irx__date_read_http, "Sat, 01 Mar 2025 12:00:00 GMT"), 1740830400);
    assert_int_equal(by(irx__date_read_http, "Sat, 01 Mrz 2025 12:00:00 GMT"), -1);
    assert_int_equal(by(irx__date_read_http, "Sat, 01 Mar 2025 12:00"), -1);
    assert_int_equal(by(irx__date_read_http, "5"), -1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(rfc3339), cmocka_unit_test(http)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
