/* Several independent stores as one: what a member asks of each, and what their answers say
 * together.
 *
 * Every server keeps a record of its own, under the rules of core/ledger, and gives it away by the
 * rules of a single server: at once where it is vacant, or else after it was unchanged for a hold.
 * A leadership is a majority of them. The engine sees one store, and does not know.
 *
 * This is the pure part of redis+quorum: it reads no clock, keeps no timer and opens no connection, so
 * that the simulator can run it. core/INTERNALS.md explains it. */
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
    X(CHOSEN,     "chosen",     "a value counts once a majority has it from one leader")           \
    X(INHERIT,    "inherit",    "a leader writes what it inherited before it is elected")          \
    X(ANNOUNCE,   "announce",   "the first value follows a stamp that a majority has")             \
    X(UNSURE,     "unsure",     "a publish that any server was asked for is never refused")        \
    X(WITNESS,    "witness",    "a server without a value is no witness of the newest")            \
    X(OUTRANKED,  "outranked",  "a leader that sees a higher term that was led steps down")        \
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
    uint64_t since_op; /* and to which operation */
    int64_t barred_ns; /* until then it is not claimed, as it refused this member; 0: it did not */
    uint64_t answered; /* the newest operation that it answered */
    uint64_t failed;   /* and the newest that it will not answer */
    uint32_t missed;   /* operations in a row that it did not answer in time */
    bool claimed;      /* it was asked for its record by the operation under way */
    bool won;          /* and gave it */
    uint64_t own_term; /* the last in which it was seen to be held by this member */
    bool is_original; /* it has not restarted since a majority showed that there was no value yet */
} irx__majority_server;

/* What a claim that was granted has to warn of. */
typedef enum irx__risk {
    IRX_RISK_NONE,
    IRX_RISK_VALUE, /* a voter that is missing may have a newer value */
    IRX_RISK_TERMS  /* this member has led a term below an earlier one */
} irx__risk;

/* A set of servers has a bit for each. */
static inline uint32_t irx__server_bit(int server)
{
    return UINT32_C(1) << server;
}

typedef struct irx__majority {
    int count;
    int vacant;       /* of these: places without a server, which never answer */
    uint32_t without; /* set of rules that are left out */
    irx__majority_server servers[IRX_MAJORITY_SERVERS_MAX];
    irx_op op; /* under way, as the engine asked it, but always with this member's session */
    bool decided;
    bool unclear;      /* a server may have done what it was asked for, and will not say */
    irx_token led;     /* the last token that was handed to the engine */
    irx_result result; /* and the last result */
    irx_record known;  /* that of the last operation that a majority answered; all zero: none */
    irx_id joiner;     /* the session that last sent a JOIN */
    uint64_t join;     /* and the number of its first */
    uint64_t highest_term;
    int64_t longest_hold_ns;
    /* The engine wanted to claim, and too few servers could be taken: it is to wait for a hold, or
     * until one of them changes or catches up. */
    bool waits;
    uint64_t highest_led; /* of the terms that were surely led, not just claimed */

    /* The published value (heritage.h). Versions are as the servers hold them. */
    irx_version newest;   /* that any server ever showed */
    irx_version writes;   /* the newest that this member has sent as a leader */
    irx_version source;   /* whose bytes that has */
    irx_version numbered; /* of the last publish, whatever became of it */
    uint64_t won_term;    /* of the last claim that a majority granted */
    irx_id won_incarnation;
    uint32_t sent;    /* the servers that were sent `writes` since the last claim or renewal */
    uint32_t refused; /* and of these, the ones that did not take it */
    bool continues;   /* the claim under way is of a majority that this member holds already */
    bool is_blind;    /* it does not wait for witnesses */
    bool has_taken;   /* it was granted, and `writes` is what it inherits */
    bool is_grounded; /* a majority holds some version of this leadership */
    irx__risk risk;   /* until the medium has warned of it */
    uint64_t doubts;  /* claims in a row that had too few witnesses */
    int64_t doubts_since_ns;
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
/* The same for the write of a value, on which a claim may wait. What was spread beside an operation is
 * answered under that operation's id. */
irx__verdict irx__majority_written(irx__majority *m, int server, const irx_result *answer,
                                   irx_result *result);

#endif
