/* Successive changes of the voters on host:. Never two leaders at an instant, and each leader
 * inherits the last acknowledged value, however quickly or late each process is told.
 *
 * Time is left to several.pml, which shows that the stores that confirmed a lease are not taken while
 * it lasts. Here they are "pinned" until their leader renews elsewhere or steps down. Claims, renewals
 * and publishes reach a bare majority in one step; seals and copies of the value arrive one by one,
 * at any of the leader's voters. */

/* The violation that Spin finds without each rule, and the length of the shortest such history:
 *
 *   ONE_CHANGE: A process moves two lists ahead and becomes a second leader. (4 steps)
 *   NEWCOMER: The same, for a process started in the middle of a change. (5 steps)
 *   SEAL: A process that never received the changes becomes a second leader. (10 steps)
 *   HAND_OVER: A voter is replaced, and the next leader lacks the value. (11 steps) */

#ifndef MEMBERS
#define MEMBERS 2
#endif

#ifndef TERMS
#define TERMS 2            /* here: changes. Two on five stores, or three on four */
#endif

/* Each can be left out (-DRULE=0); docs/model/README.md says which run then fails. */
#ifndef ONE_CHANGE
#define ONE_CHANGE 1       /* a list waits for those that it does not overlap */
#endif
#ifndef HAND_OVER
#define HAND_OVER 1        /* a list is sealed only when a majority of it holds the value */
#endif
#ifndef SEAL
#define SEAL 1             /* a store refuses the lists before the one that it sealed */
#endif
#ifndef NEWCOMER
#define NEWCOMER 1         /* a new process changes its list only once that one is complete */
#endif

#ifndef HAPPENS
#define HAPPENS false
#endif
#define LAST_LIST (at[m] == LAST && acked)

#define STORES 5
#define LAST TERMS
#define NOBODY MEMBERS
#define BIT(s) (1 << (s))
#define COUNT(x) (((x) & 1) + ((x) >> 1 & 1) + ((x) >> 2 & 1) + ((x) >> 3 & 1) + ((x) >> 4 & 1))
#define MOST(x, of) (2 * COUNT((x) & (of)) > COUNT(of))
#define SET(f, m) (f(m, 0) | f(m, 1) << 1 | f(m, 2) << 2 | f(m, 3) << 3 | f(m, 4) << 4)

byte list[4];              /* the successive lists, as sets of stores */

byte sealed[STORES];       /* the index of a list; the first one is complete when a run begins */
byte holding;              /* the stores that have the value */
bit acked;

byte base[MEMBERS];        /* the last list that the process saw complete */
byte at[MEMBERS];          /* its list in force */
bit anchored[MEMBERS] = 1; /* 0: it was started with list[base], and has not seen that complete */

byte leader = NOBODY;
byte pinned;               /* the stores that confirmed its lease */
bit has_value, handed;

#define MINE(m) list[at[m]]
#define ADMITS(m, s) (!SEAL || at[m] >= sealed[s] || list[sealed[s]] == MINE(m))
#define SHOWS(m, s) (sealed[s] == at[m])
#define REACHES(m, q) ((q & ~MINE(m)) == 0 && COUNT(q) == COUNT(MINE(m)) / 2 + 1 && \
    (q & ~SET(ADMITS, m)) == 0)

#define OUTSIDE(a, b) COUNT((a) & ~(b))
#define NEEDS(a, b) (COUNT(a) / 2 + 1 > OUTSIDE(a, b) -> COUNT(a) / 2 + 1 - OUTSIDE(a, b) : 0)
#define OVERLAP(a, b) (NEEDS(a, b) + NEEDS(b, a) > COUNT((a) & (b)))
#define FITS(m, k) (k < base[m] || k > at[m] || OVERLAP(list[k], list[at[m] + 1]))

inline lead(m, q)
{
    assert(leader == NOBODY);                  /* exclusion */
    assert(!acked || (q & holding));           /* the value is inherited */
    assert(!(HAPPENS));
    leader = m;
    pinned = q;
    has_value = (q & holding) != 0;
    holding = (has_value -> holding | q : holding)
}

inline go_to(m, index)
{
    at[m] = index;
    handed = handed && leader != m
}

/* A claim, a renewal and a publish that reach the stores q. Only runs on four stores have a value. */
#define BY(q) \
    :: d_step { leader != _pid && (q & pinned) == 0 && REACHES(_pid, q) -> lead(_pid, q) } \
    :: d_step { leader == _pid && REACHES(_pid, q) -> pinned = q; \
        handed = handed || !HAND_OVER || !has_value || MOST(holding, MINE(_pid)) } \
    :: d_step { leader == _pid && !has_value && list[0] + list[2] < 32 && REACHES(_pid, q) -> \
        holding = q; has_value = 1; acked = 1 }
#define BY_2(q) BY((q)) BY((q + 1))
#define BY_8(q) BY_2(q) BY_2(q + 2) BY_2(q + 4) BY_2(q + 6)

#define STORE_STEPS(s) \
    :: d_step { leader == _pid && (MINE(_pid) & ~holding & BIT(s)) && has_value && \
        ADMITS(_pid, s) -> holding = holding | BIT(s) } \
    :: d_step { leader == _pid && (MINE(_pid) & BIT(s)) && handed && \
        sealed[s] < at[_pid] -> sealed[s] = at[_pid] } \
    :: d_step { sealed[s] > at[_pid] -> go_to(_pid, sealed[s]) }

active [MEMBERS] proctype member() provided (list[0] != 0)
{
    do
    BY_8(0) BY_8(8)
#if TERMS == 2
    BY(19) BY(21) BY(22) BY(25) BY(26) BY(28)
#endif
    :: d_step { leader == _pid ->
        leader = NOBODY; pinned = 0; has_value = 0; handed = 0 }
    :: d_step { MOST(SET(SHOWS, _pid), MINE(_pid)) -> base[_pid] = at[_pid]; anchored[_pid] = 1 }
    :: d_step { at[_pid] < LAST && (anchored[_pid] || !NEWCOMER) &&
        (!ONE_CHANGE || FITS(_pid, 0) && FITS(_pid, 1) && FITS(_pid, 2)) ->
        go_to(_pid, at[_pid] + 1) }
    :: d_step { /* it is started with the list that the first member has in force */
        _pid == 1 && leader != 1 ->
        base[1] = at[0]; at[1] = at[0]; anchored[1] = 0 }
    STORE_STEPS(0) STORE_STEPS(1) STORE_STEPS(2) STORE_STEPS(3) STORE_STEPS(4)
    od
}

#define LISTS(a, b, c, d) :: d_step { list[1] = b; list[2] = c; list[3] = d; list[0] = a }

active proctype operator()
{
    if
#if TERMS == 2
    LISTS(31, 15, 7, 0) /* abcde, abcd, abc */
    LISTS(7, 15, 31, 0) /* and the other way */
    LISTS(7, 15, 14, 0) /* abc, abcd, bcd */
#else
    LISTS(15, 7, 3, 1)  /* abcd, abc, ab, a */
    LISTS(1, 3, 7, 15)  /* and the other way */
    LISTS(3, 7, 6, 14)  /* ab, abc, bc, bcd */
    LISTS(7, 15, 7, 3)  /* abc, abcd, abc, ab */
#endif
    fi
}
