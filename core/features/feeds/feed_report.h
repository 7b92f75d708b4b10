/* What the owner of a feed publishes. A feed is an election called ELECTION.feed.NAME. */
#ifndef IRX_FEED_REPORT_H
#define IRX_FEED_REPORT_H

#include "interrex.h"

#include <stdio.h>
#include <yyjson/yyjson.h>

#define IRX__FEED_INFIX ".feed."
#define IRX__POSITION_NUMBER_MAX INT64_C(9007199254740991)

enum { IRX__FEED_TEXT_SIZE = 512 };

typedef enum irx__position_kind {
    IRX__POSITION_NONE,
    IRX__POSITION_TEXT,
    IRX__POSITION_NUMBER,
    IRX__POSITION_BIGINT
} irx__position_kind;

typedef struct irx__position {
    irx__position_kind kind;
    int64_t number;
    const char *text; /* borrowed: the text, or the digits of a bigint */
    size_t length;
} irx__position;

/* Whether this is an integer as JSON writes it, of any size. */
bool irx__position_is_integer(const char *text, size_t length);
/* Reads null, "text", 123 or {"bigint":"123"}. False for anything else, and *position is unchanged. */
bool irx__position_read(yyjson_val *json, irx__position *position);
void irx__position_print(FILE *to, const irx__position *position);

typedef struct irx__feed_report {
    yyjson_doc *document; /* owns the position's text; null: there is no report */
    irx__position position;
    int64_t progress_at_ms;          /* 0: none */
    int64_t error_at_ms;             /* 0: there was no error */
    char error[IRX__FEED_TEXT_SIZE]; /* masked and cut */
    char *cause;                     /* masked and whole; may be null */
    const char *remedy;              /* a command, which names the store; may be null */
    const char *advice;              /* what that command is for; may be null */
    irx__position error_position;
    int64_t complete_at_ms; /* every event up to this time is stored; 0: unknown */
    int64_t failing_at_ms;  /* since when it has been failing; 0: it is not, or that is unknown */
    int64_t full_at_ms;     /* likewise, full */
    int64_t untaken_at_ms;  /* since when jobs are due, and no worker takes any; 0: not so */
    int64_t lost_at_ms;     /* when Redis was last found to have lost its position; 0: never */
    int64_t source_lost_at_ms; /* likewise, its source to have lost events that it had counted */
    int64_t rewound_at_ms;  /* since when its source has gone back and not grown; 0: it has not */
    int64_t crashing_at_ms; /* since when its owners keep ending without progress; 0: they do not */
    int64_t lag_ms;         /* as the owner last measured it */
    int64_t events;
    bool has_lag;
    bool has_events; /* false under an owner of version 0.5, which has no stop or hang either */
    bool is_stopped;
    bool is_hung;
    bool is_failing;
    bool is_full;
} irx__feed_report;

/* The feed's own name within `name`; null unless that is a feed of the election `parent`. */
const char *irx__feed_name_in(const char *name, const char *parent);
/* False if the election's name or value is not that of a feed. Before the first publish it is true,
 * and the report is empty. From any thread; it is no pulse. */
bool irx__feed_report_read(irx_election *election, irx__feed_report *report);
void irx__feed_report_free(irx__feed_report *report);
/* Negative if it is unknown. It grows while the source is not being read. */
int64_t irx__feed_lag_ms(const irx__feed_report *report, const irx_leader *owner);
/* "unowned", "stopped", "failing", "hung", "full", "behind" or "running". */
const char *irx__feed_state(const irx__feed_report *report, const irx_leader *owner);
/* The members of a JSON object, without its braces. */
void irx__feed_report_print(FILE *to, const char *name, const irx_leader *owner,
                            const irx__feed_report *report);

/* feed_list.c: a JSON array of up to `most` of the election's feeds that run in this process, failing
 * ones first; returns how many there are in all. */
size_t irx__feeds_print(FILE *to, const irx_election *parent, size_t most);
/* Visits the handles of those feeds. A feed can have several. The caller holds the runtime's lock. */
void irx__feeds_each(const irx_election *parent,
                     void (*visit)(void *argument, irx_election *election, const char *name),
                     void *argument);

#endif
