/* What starting a thread does to signals and to the dynamic loader. */
#include "cmocka_all.h"
#include "os/thread.h"

#include <dlfcn.h>
#include <signal.h>

static void *read_mask(void *mask)
{
    pthread_sigmask(SIG_BLOCK, NULL, mask);
    return NULL;
}

static sigset_t mask_of_a_new_thread(void)
{
    sigset_t mask;
    pthread_t thread;
    assert_int_equal(irx__thread_create(&thread, read_mask, &mask), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
    return mask;
}

/* It must come first: only the first thread pins the module. */
static void pinning_an_executable_leaves_no_error(void **state)
{
    (void)state;
    (void)dlerror();
    mask_of_a_new_thread();
    assert_null(dlerror());
}

static void a_thread_takes_its_own_faults_and_no_other_signal(void **state)
{
    static const int faults[] = {SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP};
    static const int others[] = {SIGCHLD, SIGHUP, SIGINT, SIGPIPE, SIGPROF, SIGTERM};
    sigset_t own;
    (void)state;
    sigemptyset(&own);
    pthread_sigmask(SIG_SETMASK, &own, NULL);
    const sigset_t mask = mask_of_a_new_thread();
    read_mask(&own);
    for (size_t i = 0; i < sizeof faults / sizeof faults[0]; i++) {
        assert_int_equal(sigismember(&mask, faults[i]), 0);
    }
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        assert_int_equal(sigismember(&mask, others[i]), 1);
        assert_int_equal(sigismember(&own, others[i]), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pinning_an_executable_leaves_no_error),
        cmocka_unit_test(a_thread_takes_its_own_faults_and_no_other_signal),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
