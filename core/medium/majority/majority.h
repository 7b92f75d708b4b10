/* Several independent stores as one: what a member asks of each, and what their answers say
 * together.
 *
 * Every server keeps a record of its own, under the rules of core/ledger, and gives it away by the
 * rules of a single server: at once where it is vacant, or else after it was unchanged for a hold.
 * A leadership is a majority of them. The engine sees one store, and does not know.
 *
 * This is the pure part of redis+quorum: it reads no clock, keeps no timer and opens no connection, so
 * that the simulator can run it. docs/algorithm.md explains it. */
#ifndef IRX_MAJORITY_MAJORITY_H
#define IRX_MAJORITY_MAJORITY_H

#include "interrex_engine.h"

enum { IRX_MAJORITY_SERVERS_MAX = 7 };

/* The rules, by name, so that a run can leave any one of them out. */
// clang-format off
#define IRX_MAJORITY_RULE_MAP(X)                                                                   \
    X(HALF,       "half",       "a leadership is more than half of the servers")                   \
    X(HOLD,       "hold",       "a held record is overwritten only after a hold without a change") \
    X(EMPTY,      "empty",      "so is one that was made on an empty server")                      \
    X(RESTART,    "restart",    "so is one from before its server's restart, even by its holder")  \
    X(EXACT,      "exact",      "a claim names what it expects of each server")                    \
    X(CONFIRMED,  "confirmed",  "a renewal counts once a majority has it")                         \
    X(HIGHEST,    "highest",    "a claim's term is above every term that any server showed")       \
    X(FLOOR,      "floor",      "after a loss of data, terms begin above the servers' wall clocks")\
    X(REGAIN,     "regain",     "a leader takes the servers that it lacks")                        \
    X(GIVE_BACK,  "give-back",  "what a lost claim took is given back")                            \
    X(ONE_CHANGE, "one-change", "a list of voters waits for those that it does not overlap")       \
    X(HAND_OVER,  "hand-over",  "a list is sealed only when a majority of it holds the value")     \
    X(SEAL,       "seal",       "a store refuses the lists before the one that it sealed")         \
    X(NEWCOMER,   "newcomer",   "a new process changes its list only once that one is complete")   \
    X(FOLLOW,     "follow",     "a process catches up with the list that a leader has sealed")
// clang-format on

typedef enum irx__majority_rule {
#define X(name, word, text) IRX_MAJORITY_##name,
    IRX_MAJORITY_RULE_MAP(X)
#undef X
        IRX_MAJORITY_RULES
} irx__majority_rule;

/* A server as this member knows it. All zero: it has not answered yet. */
typedef struct irx__majority_server {
    irx_id epoch;
    bool has_record;
    irx_record record;
    int64_t since_ns;  /* when it first answered so */
    uint64_t answered; /* the newest operation that it answered */
    uint64_t failed;   /* and the newest that it will not answer */
    uint32_t missed;   /* operations in a row that it did not answer in time */
    bool claimed;      /* it was asked for its record by the operation under way */
    bool won;          /* and gave it */
} irx__majority_server;

typedef struct irx__majority {
    int count;
    int vacant;       /* of these: places without a server, which never answer */
    uint32_t without; /* set of rules that are left out */
    irx__majority_server servers[IRX_MAJORITY_SERVERS_MAX];
    irx_op op; /* under way, as the engine asked it */
    bool decided;
    bool unclear;      /* a server may have done what it was asked for, and will not say */
    irx_token led;     /* the last token that was handed to the engine */
    irx_result result; /* and the last result */
    uint64_t highest_term;
    int64_t longest_hold_ns;
    /* The engine wanted to claim, and too few servers could be taken: it is to wait for a hold, or
     * until one of them changes or catches up. */
    bool waits;
} irx__majority;

/* Splits an operation: asks[i] is for server i. It abandons the one before. A JOIN brings its number:
 * servers that count by themselves would give different ones. */
void irx__majority_ask(irx__majority *m, const irx_op *op, int64_t now_ns,
                       irx_op asks[IRX_MAJORITY_SERVERS_MAX]);

typedef enum irx__verdict {
    IRX_VERDICT_NONE,
    IRX_VERDICT_RESULT, /* the operation is decided: *result is for the engine */
    IRX_VERDICT_LOST,   /* the same, after a hint: its next look gives back what the claim took */
    IRX_VERDICT_NEWS /* it was decided before, and the engine was told what is no longer so: a hint */
} irx__verdict;

/* Takes a server's answer, or FAILED or UNKNOWN where none will come. */
irx__verdict irx__majority_answer(irx__majority *m, int server, const irx_result *answer,
                                  int64_t now_ns, irx_result *result);

#endif
