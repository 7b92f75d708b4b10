/* The port and the clock of ticks_fixture.h. */
#include "ticks_fixture.h"

#include "base/error.h"

fixture f;

static irx__page_view look(void *owner, size_t index)
{
    (void)owner;
    assert_true(index < FIXTURE_PAGES);
    const fixture_page *page = &f.pages[index];
    return (irx__page_view){.is_read = !f.is_unread,
                            .is_later = page->is_later,
                            .term = f.page_term,
                            .version = page->version,
                            .text = page->text,
                            .length = strlen(page->text),
                            .breaks = page->breaks};
}

static void write_page(void *owner, size_t index, const char *text, size_t length)
{
    (void)owner;
    fixture_page *page = &f.pages[index];
    assert_true(length <= IRX_VALUE_MAX && f.page_term > 0 && !page->is_writing);
    assert_true(++f.writes < 1000);
    memcpy(page->written, text, length);
    page->written[length] = '\0';
    page->is_writing = true;
}

static void release(void *owner, size_t index)
{
    (void)owner, (void)index;
    f.page_term++;
}

static void settle(void *owner, void *cookie, const irx_event *event)
{
    (void)owner;
    request *r = cookie;
    assert_true(r->is_open && event->ticket == r->ticket);
    r->is_open = false;
    r->event = *event;
}

static void report(void *owner, const irx_error *what)
{
    (void)owner;
    f.reports++;
    f.report = *what;
}

static irx__lock_state lock(void *owner, const char *job, void *cookie, void **handle,
                            irx_error *why)
{
    (void)owner, (void)job;
    if (f.drops_lock_requests) {
        return IRX__LOCK_PENDING;
    }
    f.lock_requests += !*handle;
    f.lock_cookie = *handle = cookie;
    irx__error_set(why, IRX_EAUTH, "no permission");
    return f.lock;
}

static void unlock(void *owner, void *handle)
{
    (void)owner, (void)handle;
    f.lock_cookie = NULL;
}

static int64_t next_waiting(void *owner, const char *job, int64_t after)
{
    (void)owner;
    (void)job;
    const int64_t *tick = f.waiting;
    while (tick && *tick != IRX__NO_TICK && *tick <= after) {
        tick++;
    }
    return tick ? *tick : IRX__NO_TICK;
}

static void hand_over(void *owner, const char *job, int64_t tick)
{
    (void)owner;
    (void)job;
    f.handed_to = tick;
}

static void abandon(void *owner, const char *job, uint64_t ticket)
{
    (void)owner, (void)job;
    f.abandoned_ticket = ticket;
}

static void note_failing(void *owner, const char *poll, bool is_failing)
{
    (void)owner;
    (void)poll;
    f.noted_polls += is_failing ? 1 : -1;
}

void replace_member(void)
{
    const irx__tick_port port = {NULL,   look,    write_page,  release,      settle,
                                 report, lock,    unlock,      next_waiting, hand_over,
                                 NULL,   abandon, note_failing};
    irx__ticks_free(f.ticks, NULL);
    f.ticks = irx__ticks_new(&port, IRX_VALUE_MAX);
    f.lock_cookie = NULL;
}

int begin_case(void **state)
{
    (void)state;
    memset(&f, 0, sizeof f);
    f.facts = (irx__tick_facts){
        .now_ms = 1000, .wall_ms = NOW, .patience_ms = PATIENCE_MS, .label = "me"};
    f.lock = IRX__LOCK_HELD;
    replace_member();
    lead(TERM);
    return 0;
}

int end_case(void **state)
{
    (void)state;
    irx__ticks_free(f.ticks, NULL);
    f.ticks = NULL;
    return 0;
}

static bool end_writes(irx__write_outcome outcome)
{
    bool has_ended = false;
    for (fixture_page *page = f.pages; page < f.pages + FIXTURE_PAGES; page++) {
        if (!page->is_writing) {
            continue;
        }
        if (outcome == IRX__WRITE_CONFIRMED) {
            memcpy(page->text, page->written, strlen(page->written) + 1);
            page->version.index++;
        }
        page->is_writing = false;
        has_ended = true;
        irx__ticks_written(f.ticks, (size_t)(page - f.pages), outcome, page->version);
    }
    return has_ended;
}

void advance(void)
{
    do {
        f.needs = irx__ticks_advance(f.ticks, &f.facts);
    } while (!f.delays_writes && end_writes(IRX__WRITE_CONFIRMED));
    assert_true(f.needs.wake_ms > f.facts.now_ms);
    const irx__placement_facts facts = {.now_ms = f.facts.now_ms,
                                        .term = f.facts.leader_term,
                                        .jobs = &f.needs.findings,
                                        .patience_ms = PATIENCE_MS};
    f.plan = irx__placement_advance(&(irx__placement){}, &facts);
    irx__job_conflict_describe(&f.conflict, f.plan.job_conflict, facts.jobs, f.facts.label);
}

void pass_time(int64_t ms)
{
    const int64_t end_ms = f.facts.now_ms + ms;
    while (f.facts.now_ms < end_ms) {
        const int64_t at_ms = f.needs.wake_ms < end_ms ? f.needs.wake_ms : end_ms;
        f.facts.wall_ms += at_ms - f.facts.now_ms;
        f.facts.now_ms = at_ms;
        if (at_ms == f.needs.wake_ms) {
            advance();
        }
    }
}

void answer_write(irx__write_outcome outcome)
{
    assert_true(end_writes(outcome));
    advance();
}

static void set_role(bool leads, uint64_t term)
{
    f.facts.leads = f.facts.holds = leads;
    f.facts.may_take_over = !leads && term > 0;
    f.facts.leader_term = term;
    f.page_term = leads ? 100 * term : 0;
    advance();
}

void lead(uint64_t term)
{
    f.facts.token.term = term;
    set_role(true, term);
}

void follow(uint64_t term)
{
    set_role(false, term);
}

static void copy_with_quotes(char *to, const char *from)
{
    do {
        *to++ = (char)(*from == '\'' ? '"' : *from);
    } while (*from++);
}

void set_page(const char *text)
{
    copy_with_quotes(f.pages[0].text, text);
    f.pages[0].version.index++;
    advance();
}

void set_lock(irx__lock_state state)
{
    f.lock = state;
    if (f.lock_cookie) {
        irx__ticks_lock_changed(f.ticks, f.lock_cookie);
    }
    advance();
}

request *submit(irx_once once, irx_overlap overlap)
{
    assert_true(f.request_count < REQUESTS);
    request *r = &f.requests[f.request_count++];
    /* All tickets share one bucket. */
    *r = (request){.ticket = f.request_count * IRX__TICK_BUCKETS, .is_open = true};
    once.job = once.job ? once.job : "a";
    assert_int_equal(irx__once_check(&once, NULL), 0);
    irx_once_request whole = f.limits;
    whole.overlap = overlap;
    whole.once = once;
    assert_int_equal(irx__ticks_begin(f.ticks, &whole, r->ticket, r, f.facts.now_ms, NULL), 0);
    advance();
    return r;
}

int end_request(const request *r, irx_job_outcome outcome)
{
    const int code = irx__ticks_end(f.ticks, r->ticket, outcome, &f.facts);
    advance();
    return code;
}

int complete_request(const request *r)
{
    const int code = irx__ticks_complete(f.ticks, r->ticket, &f.facts);
    advance();
    return code;
}

bool has_started(const request *r, uint32_t attempt)
{
    return !r->is_open && r->event.error.code == 0 && r->event.attempt == attempt;
}

bool is_declined(const request *r)
{
    return has_started(r, 0);
}

static bool shows(const char *text, const char *part)
{
    if (!strstr(text, part)) {
        print_message("%s is not in %.400s\n", part, text);
    }
    return strstr(text, part);
}

bool has_failed(const request *r, int code, const char *text)
{
    return !r->is_open && r->event.error.code == code && shows(r->event.error.text, text);
}

bool page_has(const char *part)
{
    char text[512];
    copy_with_quotes(text, part);
    return strstr(f.pages[0].text, text);
}

bool was_reported(int count, const char *text)
{
    return shows(f.report.text, text) && f.reports == count;
}
