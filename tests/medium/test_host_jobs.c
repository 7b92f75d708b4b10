/* Jobs on host:, which has neither messages nor locks. Kubernetes has no messages either. */
#include "host_network.h"

static void a_standby_with_a_due_job_preempts_a_leader_without_it(void **state)
{
    (void)state;
    network n = {0};
    temp_make(n.dir);
    begin(&n);
    const int worker = find_leader(&n) == 2 ? 1 : 2;
    const irx_once once = {.job = "export", .tick = 1};
    uint64_t ticket;
    irx_error error;
    assert_int_equal(
        irx_election_once_begin_with(n.members[worker], &once, IRX_OVERLAP_SKIP, &ticket, &error),
        IRX_EUNSUPPORTED);
    assert_non_null(strstr(error.text, "host: does not support locks"));

    assert_int_equal(irx_election_once_begin_with(n.members[worker], &once, IRX_OVERLAP_PREFER_SKIP,
                                                  &ticket, NULL),
                     0);
    RUN_UNTIL(&n, n.ticket == ticket);
    assert_int_equal(n.settled, 0);
    char *jobs;
    assert_int_equal(irx_election_jobs(n.members[worker], &jobs), 0);
    assert_non_null(strstr(jobs, "\"tick\":1,\"outcome\":\"running\""));
    irx_text_free(jobs);
    RUN_UNTIL(&n, strstr(n.said[worker], "run without a lock"));
    end(&n);
    temp_remove(n.dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_standby_with_a_due_job_preempts_a_leader_without_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
