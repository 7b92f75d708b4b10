/* The pages of an election's job ledger. Each is the published value of an election of its own, beside
 * the application's: `<name>.cron`, `<name>.cron.1` and so on. A member watches them as a hidden
 * observer, and is their candidate only while it needs to write. All on the loop thread. */
#ifndef IRX_PAGES_H
#define IRX_PAGES_H

#include "interrex.h"
#include "ticks/ticks.h"

typedef enum irx__page_role { IRX__PAGE_IDLE, IRX__PAGE_WATCH, IRX__PAGE_OWN } irx__page_role;

typedef struct irx__pages {
    irx_election *elections[IRX__PAGES_MAX];
    irx__page_role roles[IRX__PAGES_MAX]; /* as which each was last started */
    size_t count;
    int64_t yields_until_ns; /* no page is claimed before */
    int64_t opens_at_ns;     /* none is opened before */
    irx_error trouble;       /* the last, until a page is written or read; code 0: none */
    char *report;            /* JSON for the first page's row while it is watched; null: no row */
    irx_id writer;           /* the last leader that was seen to use the ledger */
    bool are_read_rarely;
} irx__pages;

/* Opens pages up to `count`, and takes each a step towards the role. False: call it again soon. */
bool irx__pages_steer(irx_election *owner, irx__pages *pages, size_t count, irx__page_role role);
/* As irx__engine_read_rarely, for the pages that are watched. */
void irx__pages_read_rarely(irx__pages *pages, bool is_rare);
/* Does any page still take part in this role? */
bool irx__pages_act_as(const irx__pages *pages, irx__page_role role);
/* Whether the leadership's release has to wait for a page's. A backend with a queue keeps their order itself. */
bool irx__pages_precede_release(const irx__pages *pages);
/* Has the store answered for each open page since its start? */
bool irx__pages_are_read(const irx__pages *pages);
/* Takes the pages' events: outcomes of writes go to `ticks`, and requests to the owner's application. */
void irx__pages_listen(irx_election *owner, irx__pages *pages, irx__ticks *ticks);
irx__page_view irx__pages_look(const irx__pages *pages, size_t index);
/* Why the store refuses a page, if that is a permission or foreign data; else null. */
const irx_error *irx__pages_refusal(const irx__pages *pages);
void irx__pages_write(irx__pages *pages, irx__ticks *ticks, size_t index, const char *text,
                      size_t length);
/* Asks whoever owns a page to let this member have it, where a page can't simply be taken. */
void irx__pages_ask(const irx__pages *pages);

#endif
