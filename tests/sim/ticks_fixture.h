/* One tick ledger whose pages, lock, clock and leadership the test sets by hand. It starts as the leader
 * of term TERM, and owns an empty ledger. */
#ifndef TICKS_FIXTURE_H
#define TICKS_FIXTURE_H

#include "cmocka_all.h"
#include "placement/placement.h"
#include "ticks/rules/rules.h"

#include <stdio.h>
#include <string.h>

enum { TERM = 5, REQUESTS = 256, FIXTURE_PAGES = 3 };

#define PATIENCE_MS INT64_C(3000)
/* The wall clock at the start. */
#define NOW INT64_C(1800000000000)

typedef struct request {
    uint64_t ticket;
    bool is_open;
    irx_event event;
} request;

typedef struct fixture_page {
    char text[2 * IRX_VALUE_MAX]; /* a test may store more than fits */
    irx_version version;
    char written[IRX_VALUE_MAX + 1];
    bool is_writing;
    bool is_later;
    uint32_t breaks;
} fixture_page;

typedef struct fixture {
    irx__ticks *ticks;
    irx__tick_facts facts;
    irx__tick_needs needs;
    irx__placement_plan plan; /* for those needs */
    irx_error conflict;
    fixture_page pages[FIXTURE_PAGES];
    uint64_t page_term; /* 0: the pages are not owned */
    bool delays_writes; /* until answer_write */
    int writes;
    irx__lock_state lock;
    bool drops_lock_requests; /* as without memory */
    bool is_unread;
    void *lock_cookie; /* null: no lock is requested */
    int lock_requests;
    uint64_t abandoned_ticket; /* of the run whose code last lost the job's lock */
    irx_once_request limits;   /* the attempts, delay and time limit of each request */
    const int64_t *waiting;    /* other members' ticks, in order, up to IRX__NO_TICK; null: none */
    int64_t handed_to;         /* the last of them that was given the leadership */
    int noted_polls;           /* as failing */
    int reports;
    irx_error report; /* the last one */
    request requests[REQUESTS];
    size_t request_count;
} fixture;

extern fixture f;

int begin_case(void **state);
int end_case(void **state);
/* Another process takes this one's place. */
void replace_member(void);
/* Advances until nothing is left to do now. */
void advance(void);
/* Lets time pass, and advances only when the ledger has asked for that. */
void pass_time(int64_t ms);
void answer_write(irx__write_outcome outcome);
void lead(uint64_t term);
/* Term 0: nobody leads. */
void follow(uint64_t term);
void set_page(const char *text);
void set_lock(irx__lock_state state);
/* The job is "a" unless the request names one. */
request *submit(irx_once once, irx_overlap overlap);
int end_request(const request *r, irx_job_outcome outcome);
int complete_request(const request *r);

#define ASK(...) submit((irx_once){__VA_ARGS__}, IRX_OVERLAP_ALLOW)
#define ASK_AS(policy, ...) submit((irx_once){__VA_ARGS__}, IRX_OVERLAP_##policy)

bool has_started(const request *r, uint32_t attempt);
/* Has it settled with nothing to do? */
bool is_declined(const request *r);
bool has_failed(const request *r, int code, const char *text);
/* In `part`, as in set_page, ' stands for ". */
bool page_has(const char *part);
bool was_reported(int count, const char *text);

#define CASE(name) cmocka_unit_test_setup_teardown(name, begin_case, end_case)

#endif
