/* The published value on three stores (peers:// and host:): what was acknowledged or shown is
 * inherited, and what a leader began without never appears.
 *
 * several.pml shows that leaderships exclude one another, so this model has no time. A claim takes
 * a majority in one step and ends the leadership before it. Any write that was ever sent may arrive
 * at any time, in any order and repeatedly, at a store that still names its leadership. */

/* The violation that Spin finds without each rule, and the length of the shortest such history:
 *
 *   INHERIT: A deposed leader's failed publish appears after the next leader began without it. (5
 *     steps)
 *   CHOSEN: A member shows a value that only one store has, because another has a later term's. (10
 *     steps)
 *   ANNOUNCE: The first publish fails, the next leader inherits nothing, and the one after it
 *     inherits that publish. (8 steps)
 *   NEWER: Two acknowledgements are reordered, and the leader's value goes back. (9 steps)
 *   UNSURE: A publish that was reported as not written appears. (7 steps)
 *   WITNESS: One restart and one partition lose an acknowledged value. (11 steps)
 *   FRESH_BLANK: The same, because a store that was once empty is still assumed to be. (12 steps)
 *   OUTRANKED: A value from a clock that is ahead replaces publishes that were acknowledged later.
 *     (14 steps)
 *   SAME_TERM: After data loss, two leaders have the same term, and one version names two values.
 *     (21 steps)
 *
 * Runs without saved state begin with a value on every store. VALUED=0 shows why: an empty store
 * and one that never received a value look like an election that has none, so the claimant does not
 * wait for the third. */

#ifndef TERMS
#define TERMS 3     /* successful claims */
#endif
#ifndef VALUES
#define VALUES 3    /* published ones, and the one that a run may begin with */
#endif
#ifndef LOSS
#define LOSS 0      /* stores that may lack their data at once; 0 is saved state */
#endif
#ifndef AHEAD
#define AHEAD 0     /* the wall clock of store 0 is ahead by so many terms */
#endif
#ifndef VALUED
#define VALUED (LOSS > 0) /* every store has a value when a run begins */
#endif

/* Each rule can be left out (-DRULE=0); docs/model/README.md says what then happens. */
#ifndef CHOSEN
#define CHOSEN 1    /* a value is shown once a majority has it, or a newer one of the same term */
#endif
#ifndef INHERIT
#define INHERIT 1   /* a claimant writes what it inherits to a majority, in its own term, first */
#endif
#ifndef ANNOUNCE
#define ANNOUNCE 1  /* if it inherits nothing, it writes that before its first publish */
#endif
#ifndef NEWER
#define NEWER 1     /* a member keeps only a newer version */
#endif
#ifndef UNSURE
#define UNSURE 1    /* a publish that was sent is never reported as not written */
#endif
#ifndef WITNESS
#define WITNESS 1   /* a store without a value is no witness of the value */
#endif
#ifndef FRESH_BLANK
#define FRESH_BLANK 1 /* a store is known to be empty only by its answer to this claim */
#endif
#ifndef OUTRANKED
#define OUTRANKED 1 /* a leader that sees a value of a higher term steps down */
#endif
#ifndef SAME_TERM
#define SAME_TERM 1 /* also for one that another leader wrote in a term with the same number */
#endif

/* What is to be shown to happen at all, when somebody begins to lead: then a run with it fails. */
#ifndef HAPPENS
#define HAPPENS false
#endif
#define FAILED_INHERITED (stamp[now] > promised)
#define TOKEN_BACK (ballot[now] < highest)
#define RECOVERED (recovered && trusted)

#define STORES 3
#define ALL 7
#define BIT(s) (1 << (s))
#define COUNT(set) (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1))
#define MOST(set) (COUNT(set) >= 2)
#define SET(what, x) (what(0, x) | what(1, x) << 1 | what(2, x) << 2)
#define MAX(a, b) ((a) > (b) -> (a) : (b))

/* Write 0 of a leadership is its stamp, the inherited value. Its publishes are 1 and 2. */
#define WRITES 3
#define VERSION(term, k) ((term) * WRITES + (k))
#define BALLOT(version) ((version) / WRITES)

/* ---- the state ------------------------------------------------------------------------------- */

/* Stores. Values are numbered in the order of their publishes, and 0 is none. */
byte term[STORES] = VALUED * (1 + AHEAD); /* 0: it has lost its data */
byte owner[STORES];                       /* a leadership; 0: none */
byte version[STORES] = VALUED * VERSION(1 + AHEAD, 1);
byte value[STORES] = VALUED;
byte oldest[STORES];                      /* writes before this one were sent before its restart */

/* Leaderships, numbered from 1. */
byte now;               /* the latest */
byte ballot[TERMS + 1]; /* its term */
byte stamp[TERMS + 1];  /* the value that it inherited */
byte before[TERMS + 1]; /* the last value that was published before it */
byte sent[TERMS + 1];   /* how many writes it has sent */
byte stored[(TERMS + 1) * STORES]; /* how far each store has ever got with them */
#define VALUE_OF(n, k) ((k) == 0 -> stamp[n] : before[n] + (k))

#define OVER 0
#define INHERITING 1
#define LEADING 2
byte phase;
byte showing;           /* by the leader */
byte pending;           /* set of its publishes that have no outcome yet */
byte published = VALUED;

/* What the checks remember. The promise is void from when most stores lack their data at once,
 * until a leader that holds every store has published. */
bool trusted = true;
bool recovered;
byte promised = VALUED;  /* the newest value that may have been acknowledged or shown */
byte dropped;            /* set of values that must never appear */
byte highest = VALUED * (1 + AHEAD); /* the highest term that anybody led */
byte lacking;            /* set of stores that have stored nothing since their restart */
byte restarted;          /* set of stores; used only without FRESH_BLANK */

byte i, newest, above, inherited; /* temporary: zero between steps */

#define BLANK(s, x) (version[s] == 0)
#define EMPTIED(s, x) (term[s] == 0)
#define OWNED(s, n) (owner[s] == (n))
#define AT_LEAST(s, v) (version[s] >= (v))
#define IS_CHOSEN(n, k) MOST((stored[(n) * STORES] > (k)) | (stored[(n) * STORES + 1] > (k)) << 1 | \
                             (stored[(n) * STORES + 2] > (k)) << 2)

/* Clears what can have no further effect, so that equivalent states are equal. */
inline tidy()
{
    for (i : 1 .. TERMS) {
        if
        :: i < now && SET(OWNED, i) == 0 ->
            ballot[i] = 0; stamp[i] = 0; before[i] = 0; sent[i] = 0;
            stored[i * STORES] = 0; stored[i * STORES + 1] = 0; stored[i * STORES + 2] = 0
        :: else
        fi
    }
    promised = trusted * promised;
    dropped = trusted * dropped;
    i = 0;
    newest = 0;
    above = 0;
    inherited = 0
}

/* ---- what members see ------------------------------------------------------------------------ */

#define APPEARS(v) assert(!(trusted && (dropped & BIT(v)))); promised = MAX(promised, v)

inline lead()
{
    assert(!trusted || stamp[now] >= promised);
    assert(ballot[now] > highest || (AHEAD > 0 && !trusted));
    assert(!(HAPPENS));
    showing = stamp[now];
    /* Without INHERIT this value may be lost too. The run looks for one that reappears. */
    assert(!(trusted && (dropped & BIT(showing))));
    promised = MAX(promised, INHERIT * showing);
    for (i : showing + 1 .. published) {
        dropped = dropped | BIT(i)
    }
    highest = MAX(highest, ballot[now]);
    phase = LEADING
}

inline acknowledge(k)
{
    pending = pending & ~BIT(k);
    inherited = (NEWER -> MAX(showing, VALUE_OF(now, k)) : VALUE_OF(now, k));
    assert(inherited >= showing);
    showing = inherited;
    inherited = 0;
    if
    :: !trusted && SET(OWNED, now) == ALL && !MOST(lacking) &&
        MOST(SET(AT_LEAST, VERSION(ballot[now], k))) ->
        trusted = true;
        recovered = true;
        promised = showing;
        dropped = 0;
        highest = ballot[now]
    :: else
    fi
}

/* ---- stores ---------------------------------------------------------------------------------- */

/* Any member may learn of a chosen value at once, so that is when it counts as shown. */
inline arrive(s, k)
{
    version[s] = VERSION(ballot[owner[s]], k);
    value[s] = VALUE_OF(owner[s], k);
    lacking = lacking & ~BIT(s);
    stored[owner[s] * STORES + s] = MAX(stored[owner[s] * STORES + s], k + 1);
    for (i : 0 .. k) {
        if
        :: i > 0 && IS_CHOSEN(owner[s], i) -> APPEARS(VALUE_OF(owner[s], i))
        :: else
        fi
    }
    tidy()
}

/* Writes that were sent before a restart name the store's former epoch, and are refused. */
inline restart(s)
{
    term[s] = 0;
    owner[s] = 0;
    version[s] = 0;
    value[s] = 0;
    oldest[s] = (sent[now] > 0 -> sent[now] - 1 : 0);
    restarted = restarted | (FRESH_BLANK -> 0 : BIT(s));
    lacking = lacking | BIT(s);
    trusted = trusted && !MOST(lacking);
    tidy()
}

/* ---- claims ---------------------------------------------------------------------------------- */

/* The claimant wins the stores of `won`, and has answers from those of `seen`. If it is the last
 * leader and still has them all, it keeps its own newest write. */
inline claim(won, seen, keeps)
{
    for (i : 0 .. STORES - 1) {
        if
        :: (seen & BIT(i)) && version[i] > newest -> newest = version[i]; inherited = value[i]
        :: else
        fi;
        above = (seen & BIT(i) -> MAX(above, MAX(term[i], BALLOT(version[i]))) : above)
    }
    if
    :: keeps -> inherited = VALUE_OF(now, sent[now] - 1)
    :: else
    fi;
    now++;
    /* Wall clocks advance by one term between claims. */
    ballot[now] = (MOST(won & ~SET(EMPTIED, 0)) -> above + 1 :
                   MAX(above + 1, now + 1 + (won & 1) * AHEAD));
    stamp[now] = inherited;
    before[now] = published;
    sent[now] = (newest > 0 || keeps);
    for (i : 0 .. STORES - 1) {
        if
        :: won & BIT(i) -> term[i] = ballot[now]; owner[i] = now
        :: else
        fi;
        oldest[i] = (owner[i] == now || owner[i] == 0 -> 0 : oldest[i])
    }
    pending = 0;
    showing = 0;
    if
    :: INHERIT && sent[now] > 0 -> phase = INHERITING
    :: else -> lead()
    fi;
    tidy()
}

/* Two stores with a value overlap every majority that acknowledged one. Without them a claimant
 * needs an answer from every store, unless it has seen no value at all. A claimant that gives up
 * waiting warns of the loss, which is modelled only where the promise is void already. */
#define WITNESSED(won, seen) (!WITNESS || LOSS == 0 || !trusted || MOST((won) & ~SET(BLANK, 0)) || \
    ((won) | ((seen) & SET(BLANK, 0)) | restarted) == ALL || ((seen) & ~SET(BLANK, 0)) == 0)

#define CLAIMS(won, seen) \
    :: d_step { now < TERMS && WITNESSED(won, seen) -> claim(won, seen, false) } \
    :: d_step { INHERIT && now < TERMS && sent[now] > 0 && ((won) & ~SET(OWNED, now)) == 0 -> \
        claim(won, seen, true) }

/* ---- the steps ------------------------------------------------------------------------------- */

#define ARRIVES(s, k) \
    :: d_step { owner[s] > 0 && k < sent[owner[s]] && k >= oldest[s] && (k > 0 || INHERIT) && \
        VERSION(ballot[owner[s]], k) > version[s] -> arrive(s, k) }

#define OUTRANKS(s) (OUTRANKED && BALLOT(version[s]) + SAME_TERM > ballot[now])

/* A leader reads a store that it lacks, and takes it or steps down. Without CHOSEN, a member shows
 * a value if a majority has any version that is not older. */
#define STORE(s) \
    ARRIVES(s, 0) ARRIVES(s, 1) ARRIVES(s, 2) \
    :: d_step { phase == LEADING && owner[s] != now && OUTRANKS(s) -> phase = OVER } \
    :: d_step { phase == LEADING && owner[s] != now && !OUTRANKS(s) -> \
        oldest[s] = (owner[s] == 0 -> oldest[s] : 0); owner[s] = now; term[s] = ballot[now]; \
        tidy() } \
    :: d_step { LOSS > 0 && term[s] > 0 && COUNT(lacking | BIT(s)) <= LOSS -> restart(s) } \
    :: d_step { !CHOSEN && MOST(SET(AT_LEAST, version[s])) -> APPEARS(value[s]) }

#define OUTCOMES(k) \
    :: d_step { phase == LEADING && (pending & BIT(k)) && IS_CHOSEN(now, k) -> acknowledge(k) } \
    :: d_step { !UNSURE && (pending & BIT(k)) && SET(OWNED, now) != ALL && !IS_CHOSEN(now, k) -> \
        pending = pending & ~BIT(k); dropped = dropped | BIT(VALUE_OF(now, k)) }

active proctype cluster()
{
    do
    CLAIMS(3, 3) CLAIMS(5, 5) CLAIMS(6, 6) CLAIMS(3, 7) CLAIMS(5, 7) CLAIMS(6, 7) CLAIMS(7, 7)
    STORE(0) STORE(1) STORE(2)
    OUTCOMES(1) OUTCOMES(2)
    :: d_step { phase == INHERITING && IS_CHOSEN(now, 0) -> lead(); tidy() }
    :: d_step { phase == LEADING && sent[now] == 0 -> sent[now] = 1 } /* announces "no value" */
    :: d_step { phase == LEADING && sent[now] > 0 && sent[now] < WRITES && published < VALUES &&
        (IS_CHOSEN(now, 0) || !ANNOUNCE || !INHERIT) ->
        pending = pending | BIT(sent[now]);
        sent[now]++;
        published++ }
    od
}
