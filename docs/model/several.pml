/* Several servers as one store: redis+quorum://, peers:// and host:. Never two leaders at an instant,
 * and terms grow, while servers restart empty and members disagree on whether one of them counts.
 *
 * Members are sessions, and ticks and requests are what they are in ledger.pml. Its record is not
 * used, since here there are several and less is needed of each. Everybody sees every change at once:
 * who sees it later waits longer, which only leaves out steps. So how long a record was unchanged is
 * kept once, with the record. A member that gives up a request takes back what has not arrived;
 * what is late is a request whose sender does nothing else meanwhile. */

/* The violation that Spin finds without each rule, and the length of the shortest such history:
 *
 *   HALF: Each of two servers has its own leader. (7 steps)
 *   EXACT: A late claim overwrites a record that another member has since taken. (7 steps)
 *   EMPTY: A server forgets its leader and is free at once. (8 steps)
 *   HOLD one tick short: A record is taken in the last tick of a lease. (8 steps)
 *   CONFIRMED: A leader continues on one server while the others are taken. (12 steps)
 *   TIME_FROM_SEND: A delayed claim grants a full lease. (9 steps)
 *   HIGHEST: The claimant derives its term from one server, and another has already issued that
 *     term. (8 steps)
 *   FLOOR: Most servers are empty, and terms restart. (7 steps)
 *   FRESH_CLAIM: The claimant takes an empty server and relies on outdated terms from the others.
 *     (10 steps)
 *   ONE_CHANGE: Two servers are added at once and outvote the original one. (7 steps)
 *
 * Retaking an empty server (REGAIN) and releasing what a failed claim took (GIVE_BACK) are optional
 * steps here. The simulator shows that liveness needs both. */

#ifndef SERVERS
#define SERVERS 3
#endif
#ifndef MEMBERS
#define MEMBERS 2
#endif
#ifndef TERMS
#define TERMS 3            /* the first one is over when a run begins; after the last nobody claims */
#endif
#ifndef LEASE
#define LEASE 2
#endif
#ifndef HOLD
#define HOLD LEASE
#endif

/* Each can be left out (-DRULE=0); docs/model/README.md says which run then fails. */
#ifndef HALF
#define HALF 1             /* a leadership is more than half of the servers */
#endif
#ifndef EXACT
#define EXACT 1            /* a claim is taken only where the record is exactly as expected */
#endif
#ifndef EMPTY
#define EMPTY 1            /* a server without data may be taken only after a hold */
#endif
#ifndef CONFIRMED
#define CONFIRMED 1        /* a renewal counts once a majority has it */
#endif
#ifndef TIME_FROM_SEND
#define TIME_FROM_SEND 1   /* and from when it was sent */
#endif
#ifndef HIGHEST
#define HIGHEST 1          /* a claim's term is above that of every server that it asks */
#endif
#ifndef FLOOR
#define FLOOR 1            /* and above all that ever were, if too few still have their data */
#endif
#ifndef FRESH_CLAIM
#define FRESH_CLAIM 1      /* a claimant has just read the servers that it counts on */
#endif
#ifndef ONE_CHANGE
#define ONE_CHANGE 1       /* lists of servers that are in use together differ by one */
#endif

/* What is to be shown to happen at all, when somebody begins to lead: then a run with it fails. */
#ifndef HAPPENS
#define HAPPENS false
#endif
/* The last server still names the former leader: it released nothing. */
#define TAKEN_OVER (holder[SERVERS - 1] == 1 - m && term[SERVERS - 1] == highest && highest > 1)
/* It needs the server that the other member does not count, after somebody else has led. */
#define BY_NEW_SERVER (highest > 1 && fewer[1 - m] && !MOST(op[m].done, FEWER))

#define NOBODY MEMBERS
#define BIT(s) (1 << (s))
#define COUNT(set) (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1) + ((set) >> 3 & 1))
#define MOST(set, of) (2 * COUNT((set) & (of)) + !HALF > COUNT(of))

/* ---- the state ------------------------------------------------------------------------------- */

/* Each server's record. */
byte term[SERVERS] = 1;        /* 0: it has lost its data */
byte holder[SERVERS] = NOBODY;
byte quiet[SERVERS];           /* ticks without a change, up to HOLD */

/* Each member has one of two lists of servers, and may change to the other at any time. */
bit fewer[MEMBERS];
#define ALL (BIT(SERVERS) - 1)
#define FEWER (ONE_CHANGE -> ALL >> 1 : ALL >> 2)
#define SERVERS_OF(m) (fewer[m] -> FEWER : ALL)

/* Who leads. One suffices, as a second is the failure that is looked for. */
byte leader = NOBODY;
byte highest = 1; /* the highest term that anybody led */
byte left = 0;    /* ticks of validity */

#define IDLE 0
#define CLAIM 1
#define RENEW 2
typedef request {
    byte kind;
    byte term;
    byte left;  /* ticks of validity that it would give */
    byte asked; /* servers that it is on its way to */
    byte done;  /* servers that have granted it */
};
request op[MEMBERS];

/* Once somebody led the last term all that is left to see is whether another claimant leads, too. */
#if MEMBERS > 2
#define CLAIMING (op[0].kind == CLAIM || op[1].kind == CLAIM || op[2].kind == CLAIM)
#else
#define CLAIMING (op[0].kind == CLAIM || op[1].kind == CLAIM)
#endif
#define GOES_ON (highest < TERMS || CLAIMING)

byte i = 0;     /* of loops */
byte above = 0; /* of claim() */

/* ---- servers --------------------------------------------------------------------------------- */

#if SERVERS > 3
#define SET(what, m) (what(m, 0) | what(m, 1) << 1 | what(m, 2) << 2 | what(m, 3) << 3)
#else
#define SET(what, m) (what(m, 0) | what(m, 1) << 1 | what(m, 2) << 2)
#endif
#define EMPTIED(m, s) (term[s] == 0)
#define FREE(m, s) ((term[s] > 0 || !EMPTY) && (holder[s] == NOBODY || holder[s] == m))
#define OPEN(m, s) (FREE(m, s) || quiet[s] >= HOLD)

inline forget(r)
{
    r.kind = IDLE;
    r.term = 0;
    r.left = 0;
    r.asked = 0;
    r.done = 0
}

/* Another record, or another beat: what was sent for the one before will be refused. A server that
 * restarted refuses all that was sent before. */
inline write(s, new_holder, new_term)
{
    holder[s] = new_holder;
    term[s] = new_term;
    quiet[s] = 0;
    i = 0;
    do
    :: i < MEMBERS ->
        if
        :: EXACT || op[i].kind == RENEW || new_term == 0 -> op[i].asked = op[i].asked & ~BIT(s)
        :: else
        fi;
        if
        :: op[i].asked == 0 && op[i].done == 0 -> forget(op[i])
        :: else
        fi;
        i++
    :: else -> break
    od;
    i = 0
}

inline grant(m, s)
{
    op[m].asked = op[m].asked & ~BIT(s);
    if
    :: op[m].left > 0 || !TIME_FROM_SEND -> op[m].done = op[m].done | BIT(s)
    :: else /* too late to count */
    fi;
    above = op[m].term; /* write() may forget it */
    write(s, m, above);
    above = 0
}

/* ---- members --------------------------------------------------------------------------------- */

inline send(m, what, new_term, set)
{
    op[m].kind = what;
    op[m].term = new_term;
    op[m].left = LEASE;
    op[m].asked = set;
    op[m].done = 0
}

/* Who has not just read the others may believe that they have their data, and are to be had. */
#define COUNTS_ON(m, set) (FRESH_CLAIM -> (set) : SERVERS_OF(m))

inline claim(m, set)
{
    i = 0;
    do
    :: i < SERVERS ->
        if
        :: (set & BIT(i)) && term[i] > above && (HIGHEST || above == 0) -> above = term[i]
        :: else
        fi;
        i++
    :: else -> break
    od;
    i = 0;
    if
    :: FLOOR && !MOST(COUNTS_ON(m, set) & ~(set & SET(EMPTIED, m)), SERVERS_OF(m)) &&
        above < highest -> above = highest
    :: else
    fi;
    if
    :: above < TERMS -> send(m, CLAIM, above + 1, set)
    :: else /* the terms are used up */
    fi;
    above = 0
}

/* The one place where somebody begins to lead. */
inline lead(m)
{
    assert(leader == NOBODY);       /* exclusion */
    assert(op[m].term > highest);   /* tokens grow */
    assert(!(HAPPENS));
    leader = m;
    highest = op[m].term;
    left = (TIME_FROM_SEND -> op[m].left : LEASE);
    forget(op[m])
}

/* A renewal that is on its way may still be granted, but means nothing any more. */
inline step_down()
{
    op[leader].left = 0;
    op[leader].done = 0;
    leader = NOBODY
}

/* A claim asks any majority that may be taken: the others are down. */
#define CLAIMS(set) \
    :: d_step { leader != _pid && op[_pid].kind == IDLE && ((set) & ~SERVERS_OF(_pid)) == 0 && \
        MOST(COUNTS_ON(_pid, set), SERVERS_OF(_pid)) && ((set) & ~SET(OPEN, _pid)) == 0 -> \
            claim(_pid, set) }

#define GRANTS(s) \
    :: d_step { op[_pid].asked & BIT(s) -> grant(_pid, s) }

/* What a leader had, or a claim took in vain. */
#define RELEASES(s) \
    :: d_step { holder[s] == _pid && leader != _pid && op[_pid].kind == IDLE -> \
        write(s, NOBODY, term[s]) }

active [MEMBERS] proctype member() provided (GOES_ON)
{
    do
    CLAIMS(1) CLAIMS(2) CLAIMS(3) CLAIMS(4) CLAIMS(5) CLAIMS(6) CLAIMS(7)
    GRANTS(0) GRANTS(1) GRANTS(2)
    RELEASES(0) RELEASES(1) RELEASES(2)
#if SERVERS > 3
    CLAIMS(8) CLAIMS(9) CLAIMS(10) CLAIMS(11) CLAIMS(12) CLAIMS(13) CLAIMS(14) CLAIMS(15)
    GRANTS(3) RELEASES(3)
#endif
    :: d_step { op[_pid].kind == CLAIM && MOST(op[_pid].done, SERVERS_OF(_pid)) -> lead(_pid) }
    :: d_step { /* a renewal takes back what lost its data, and at once */
        leader == _pid && op[_pid].kind == IDLE && left < LEASE ->
        send(_pid, RENEW, highest, 0);
        op[_pid].asked = SERVERS_OF(_pid) & (SET(OPEN, _pid) | SET(EMPTIED, _pid)) }
    :: d_step { leader == _pid && op[_pid].kind == RENEW && op[_pid].done != 0 &&
        (MOST(op[_pid].done, SERVERS_OF(_pid)) || !CONFIRMED) ->
        left = (TIME_FROM_SEND -> op[_pid].left : LEASE);
        forget(op[_pid]) }
    :: d_step { leader == _pid -> step_down() } /* it resigns, or sees that it was superseded */
    :: d_step { op[_pid].kind != IDLE -> forget(op[_pid]) }
    :: d_step { fewer[_pid] = !fewer[_pid] }
    od
}

/* ---- what happens to them -------------------------------------------------------------------- */

#define RESTARTS(s) \
    :: d_step { term[s] > 0 -> write(s, NOBODY, 0) }

active proctype restarts() provided (GOES_ON)
{
    do
    RESTARTS(0) RESTARTS(1) RESTARTS(2)
#if SERVERS > 3
    RESTARTS(3)
#endif
    od
}

inline age(r)
{
    if
    :: r.left > 0 -> r.left--
    :: else
    fi;
    if
    :: r.left == 0 && TIME_FROM_SEND -> r.done = 0
    :: else
    fi;
    if
    :: r.asked == 0 && r.done == 0 -> forget(r)
    :: else
    fi
}

active proctype clock() provided (GOES_ON)
{
    do
    :: d_step {
        true ->
        i = 0;
        do
        :: i < SERVERS ->
            if
            :: quiet[i] < HOLD && (holder[i] != NOBODY || term[i] == 0) -> quiet[i]++
            :: else
            fi;
            i++
        :: else -> break
        od;
        if
        :: left > 0 -> left--
        :: else
        fi;
        if
        :: leader != NOBODY && left == 0 -> step_down()
        :: else
        fi;
        i = 0;
        do
        :: i < MEMBERS -> age(op[i]); i++
        :: else -> break
        od;
        i = 0
    }
    od
}
