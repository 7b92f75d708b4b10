#!/usr/bin/env bash
# Leaves each rule of the protocol out in turn (core/engine/rules.h) and shows what notices: the engine's own
# tests, and the simulator with the engine's assertions off, by the invariant named in the table below.
# Ends non-zero if a rule can be left out unseen, or if another invariant notices than the one expected: then a
# test or a checker is missing, or the rule is superfluous (tests/sim/README.md lists the exceptions).
# An argument, a regular expression, selects rules by name.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/env.sh"
cd "$root"
seeds=${INTERREX_SEEDS:-4000}
only=${1:-.}
. scripts/cmake.sh

# Rule, the invariants that notice it ("-": it is not for the simulator to see), protocol, takeover, faults, drift,
# members (0: any).
table='
TIME_FROM_SEND          exclusion           lease  safe network           50000 0
LEASE_DRIFT             exclusion           lease  safe network           50000 0
HOLD_DRIFT              exclusion           lease  safe network           50000 0
LARGEST_HOLD            exclusion           lease  safe network           5000  0
HOLD_FROM_RECEIPT       exclusion           lease  safe all,-drift        5000  0
FRESH_CLAIM             liveness,bounds     lease  fast none              5000  0
EXPECTED_BEAT           exclusion           lease  safe slow,pause        50000 2
UNUSED_BEAT             exclusion           lease  safe network           5000  0
NEVER_HELD_WAIT         exclusion           lease  safe store             5000  0
NEVER_HELD_RESET        exclusion           lease  safe store             5000  0
LIFE_SEEN               exclusion           lease  fast store             5000  0
QUARANTINE              exclusion           lease  safe store,network     50000 0
QUARANTINE_GONE         exclusion           lease  fast store,network     5000  0
QUARANTINE_INCARNATION  tokens              lease  safe store             5000  0
QUARANTINE_ONCE         -
QUARANTINE_EACH_EPOCH   exclusion           lease  safe store,network,clocks 5000 0
SIGHTING                -
SIGHTING_BY_STAMP       exclusion           lease  fast back,network,steady,clocks 5000 0
SIGHTING_BY_STORE       exclusion           lease  fast back,network,steady,clocks 5000 0
SIGHTING_AFTER_STEP     -
EXPIRY                  liveness            lease  fast steady,clocks     5000  0
EXPIRY_BY_BEAT          exclusion           lease  fast network,steady,clocks 5000 0
EXPIRY_BY_STORE         exclusion           lease  fast network,steady,clocks 5000 0
EXPIRY_AFTER_STEP       exclusion           lease  fast network,steady,clocks 5000 0
EXPIRY_ABSENT           -
EXPIRY_REFUSED          -
EXPIRY_DATED            -
EXPIRY_FAST_ONLY        -
EXPIRY_KNOWN            -
EXPIRY_KNOWN_CLOCKS     -
EXPIRY_SINCE_SIGHT      -
EXPIRY_SINCE_BEATS      exclusion           lease  fast network,steady,clocks 5000 0
EXPIRY_SINCE_STILL      -
EXPIRY_FENCED           -
EXPIRY_FIRST_ONLY       -
EXPIRY_AFTER_OUTAGE     -
EXPIRY_STEP_TOLD        -
QUIET_SIGHT             -
QUIET_END               -
QUIET_UNDATED           -
QUIET_TIMED             -
QUIET_TIMED_EPOCH       -
QUIET_TIMED_FAST        -
QUIET_SEEN              -
EPOCH_STEP_DOWN         liveness            lease  safe store,network     5000  0
EPOCH_NEW_SIGHT         exclusion           lease  safe store             5000  0
DEADLINE_FIRST          order               lease  fast members           5000  0
STALE_REPLY             late                lease  safe slow,repeat,pause 5000  3
UNKNOWN_READ            -
READ_CONFIRMS           -
RELEASE_AFTER_NO        order               lease  safe ask               5000  0
DRAIN_SEES_WORK         drain               lease  safe ask               5000  0
DRAIN_LIMIT             drain               lease  safe ask               5000  0
MOVE_WAITS              drain               lease  safe ask,prefer        5000  0
MOVE_LIMIT              -
MOVE_STOPS              -
MOVE_DRAINS             -
MOVE_NOT_FOR_JOB        -
REST                    handover            lease  safe ask               5000  0
REST_ALONE              liveness            lease  safe none              5000  1
REST_BOUNDED            liveness            quorum fast back,network,steady,clocks 5000 0
REST_OVER               -
ALONE_AFTER_READ        -
STAGGER                 handover            lease  safe prefer            5000  0
STAGGER_BOUNDED         -
SUCCESSOR_FIRST         handover,liveness   lease  safe ask               5000  0
SUCCESSOR_HEAD_START    -
PRIORITY_FIRST          handover,liveness   lease  safe prefer            5000  0
NEWEST_FIRST            handover            lease  safe prefer            5000  0
PREEMPT_STABLE          handover            lease  safe prefer            5000  0
PREEMPT_STRIKES         -
PREEMPT_LEARNS          -
PREEMPT_OLDEST          -
PREEMPT_NO_REST         -
IDLE_YIELDS             liveness            lease  safe prefer            5000  0
IDLE_SOON               -
IDLE_READS              -
IDLE_FORGETS            -
IDLE_RETRIES            -
IDLE_UNPLACED           -
IDLE_DEFERS             -
INELIGIBLE_YIELDS       handover            lease  safe prefer            5000  0
LATE_STANDING           -
GONE_MATCH              -
GONE_SEEN               -
SEEN_STAYS              liveness            lease  fast none              5000  0
DEPUTY_WATCHES          bounds              lease  fast none              5000  0
RANK_PRESENT            liveness            lease  fast all,-drift        50000 0
RANK_UNIQUE             bounds              lease  fast store             5000  0
LATE_JOIN               bounds              lease  fast store             50000 0
FULL_STRIKES            -
PAUSED_REPLY            -
PRESENCE_LOST           exclusion           lease  fast members           5000  0
PRESENCE_SENT           exclusion           lease  fast unseat,deafen     5000  2
PRESENCE_OF_CLAIM       exclusion           lease  fast unseat,slow       5000  3
STEADY_KEEPS            steady              lease  fast maintenance       5000  0
STEADY_UNSEEN           exclusion,bounds    lease  fast unseat,steady     5000  3
STEADY_RESUMES          steady              lease  fast maintenance       5000  0
STEADY_EPOCH            steady,bounds       lease  fast maintenance       5000  0
STEADY_VOTERS           exclusion           quorum safe back,hush,steady  5000  5
STEADY_TERM             -
STEADY_RETRIES          steady              lease  fast maintenance       5000  0
STEADY_RELEASES         steady              lease  fast maintenance       5000  0
STEADY_UNSENT           tokens              lease  safe back,deafen,resign,steady 5000 3
STEADY_SPARES           steady              lease  fast maintenance       5000  0
STEADY_ANNOUNCES        -
STEADY_RECLAIMS         -
STEADY_RECLAIM_LEASE    -
STEADY_DEATH            steady              lease  fast maintenance       5000  0
EXIT_NAMES              exclusion           lease  fast maintenance       5000  0
EXIT_REPORTED           steady              lease  fast maintenance       5000  0
EXIT_REPEATED           steady              lease  fast maintenance       5000  0
SAFE_KEEPS              late                lease  safe members           5000  0
CLOCK_JUMP              exclusion,late      lease  safe guest             5000  0
CLOCK_NEW_SESSION       exclusion           lease  safe guest             5000  0
CLOCK_STIRS             exclusion           lease  safe guest             5000  0
HOST_STALLED            host                lease  safe ask               5000  0
STALLED_RESTS           bounds,host         lease  safe ask               5000  0
LEADER_BY_NEWS          late                lease  safe network           5000  0
FORMAT_READ_ONLY        -
FORMAT_REPAIR           -
MISMATCH                -
MISMATCH_RELEASE        -
MISMATCH_ALIVE          -
HINT_READS              liveness            lease  fast none              5000  0
GLANCES                 bounds              lease  safe none              5000  0
FIRST_TERM              tokens              lease  safe clockback,wipe    5000  0
ACK_DEADLINE            exclusion           quorum safe network           5000  0
ACK_FROM_SEND           exclusion           quorum safe hush,hints,slow   5000  5
ACK_EVERY_LIST          exclusion           quorum safe hush,slow,deafen  5000  5
ACK_SHRINKS             exclusion           quorum safe hush,hints,slow   5000  5
SHORTER_FIRST           -
ACKED_ONLY              liveness            quorum safe network           5000  0
SILENT_REMOVED           liveness            quorum safe none              5000  0
LEAVER_REMOVED           -
LIST_CONFIRMED          exclusion           quorum safe hush,hints,slow   5000  5
VOTES_COUNTED           exclusion           quorum safe network           5000  0
CLAIM_ALONE             exclusion           quorum safe network           5000  0
VOTE_SILENCE            exclusion           quorum safe network           5000  0
VOTE_NAMES              exclusion           quorum safe network           5000  0
VOTE_BINDS              exclusion           quorum safe hush,hints,slow   5000  5
VOTE_NOT_SELF           exclusion           quorum safe network           5000  0
BEAT_IS_SIGHT           exclusion           quorum safe network           5000  0
GENUINE                 late                quorum safe network           5000  0
VALUE_GUARDED           register            lease  safe publish,pause     5000  0
VALUE_COUNTED           register            lease  safe publish,pause     5000  0
VALUE_NUMBERED          register            lease  safe publish,repeat,steady 5000 0
VALUE_INHERITED         register            lease  safe publish,pause     5000  0
FORGET_VACANT           -
FORGET_DESERTED         liveness            lease  safe members           5000  0
FORGET_PAST             -
'

# build/mutants: with assertions, for the engine's tests; build/mutants-sim: without, for the simulator.
configure build/mutants -DINTERREX_MUTANTS=ON "$(quickly -O0)"
compile build/mutants engine_tests
configure build/mutants-sim -DINTERREX_MUTANTS=ON "$(quickly -O2 -DIRX__ASSERTIONS_OFF)"
compile build/mutants-sim interrex-sim test_sim_{ticks,partitions,calls,drains,placement}

# simulate RULE SEEDS PROTOCOL TAKEOVER FAULTS DRIFT MEMBERS: "seed N, …" of the failure, or nothing
simulate() {
    local rule=$1 count=$2 members=()
    [ "$7" = 0 ] || members=(--members "$7")
    env INTERREX_SIM_BRIEF=1 ${rule:+"INTERREX_MUTANT=$rule"} timeout 900 build/mutants-sim/tests/interrex-sim \
        --seeds "$count" --protocol "$3" --takeover "$4" --faults "$5" --drift "$6" "${members[@]}" 2>/dev/null |
        grep '^seed ' || true
}

# A rule has to be noticed within CI's share of the seeds. With all of them, each would take minutes.
passes() { INTERREX_TESTS='' INTERREX_SEEDS=150 "$1"; }

tests=()
for source in tests/engine/test_*.c; do
    topic=${source##*/test_}
    tests+=("build/mutants/tests/test_engine_${topic%.c}")
done
for test in "${tests[@]}" build/mutants-sim/tests/test_sim_{ticks,partitions,calls,drains,placement}; do
    passes "$test" >/dev/null 2>&1 || { echo "$test fails with every rule in force" >&2; exit 1; }
done
unset INTERREX_MUTANT
while read -r protocol takeover faults drift; do
    found=$(simulate "" "$(share 100 1000)" "$protocol" "$takeover" "$faults" "$drift" 0)
    [ -z "$found" ] || { echo "with every rule in force: $faults: $found" >&2; exit 1; }
done < <(awk -v only="$only" 'NF > 2 && $1 ~ only { print $3, $4, $5, $6 }' <<<"$table" | sort -u)

ulimit -c 0
survivors=0 killed=0 by_simulator=0
while IFS=$'\t' read -r rule text; do
    [[ $rule =~ $only ]] || continue
    killers=
    if [[ $rule =~ ^(TICK|LOCK|SHARE|ALIVE|CALL|ADMIT|PLACEMENT)_ ]]; then # these have simulators of their own
        [[ $rule == TICK_* || $rule == LOCK_* ]] && own=ticks || own=partitions
        [[ $rule != CALL_* ]] || own=calls
        [[ $rule != ADMIT_* ]] || own=drains
        [[ $rule != PLACEMENT_* ]] || own=placement
        if out=$(CMOCKA_TEST_ABORT=1 INTERREX_MUTANT=$rule passes "build/mutants-sim/tests/test_sim_$own" 2>&1); then
            survivors=$((survivors + 1))
            printf 'SURVIVED  %-23s %s\n' "$rule" "$text"
        else
            killed=$((killed + 1)) by_simulator=$((by_simulator + 1))
            first=$(sed -nE 's/^\[ RUN      \] //p' <<<"$out" | tail -n 1) # it aborts at the first failure
            printf 'killed    %-23s %s\n          %s/%s\n' "$rule" "$text" "$own" "${first:-aborted}"
        fi
        continue
    fi
    for test in "${tests[@]}"; do
        out=$(INTERREX_MUTANT=$rule timeout 10 "$test" 2>&1) && continue # one that hangs is noticed too
        # A mutant that trips the engine's own assertions dies before cmocka can name the test.
        first=$(sed -nE 's/^\[  FAILED  \] ([a-z_]+)$/\1/p' <<<"$out" | head -n 1)
        killers="$killers ${test##*/test_engine_}/${first:-aborted}"
        [ "${INTERREX_TESTS:-}" = all ] || break # one is enough for the verdict
    done
    read -r invariants protocol takeover faults drift members < <(awk -v r="$rule" '$1 == r { $1 = ""; print }' <<<"$table") ||
        { echo "scripts/mutants.sh: no row for $rule" >&2; exit 1; }
    seen=
    if [ "$invariants" != - ]; then
        found=$(simulate "$rule" "$seeds" "$protocol" "$takeover" "$faults" "$drift" "$members")
        seen=$(sed -E 's/^seed ([0-9]+), [0-9]+ ms: ([a-z]+): .*/\2/' <<<"$found")
        [[ -n $seen && ,$invariants, == *,$seen,* ]] || seen="NOT by $invariants${seen:+ but by $seen}"
    fi
    # Without these, a job waits a second lease for its lock.
    if [[ $rule =~ ^(EXPIRY|QUARANTINE_ONCE)$ ]] &&
        INTERREX_CASE='jobs_resume_*' INTERREX_MUTANT=$rule passes build/mutants-sim/tests/test_sim_ticks >/dev/null 2>&1; then
        seen='NOT by sim/ticks'
    fi
    if [ -z "$killers" ] || [[ $seen == NOT* ]]; then
        survivors=$((survivors + 1))
        printf 'SURVIVED  %-23s %s\n          simulator: %s; tests:%s\n' "$rule" "$text" "${seen:-not asked}" \
            "${killers:- none}"
        continue
    fi
    killed=$((killed + 1))
    [ -z "$seen" ] || by_simulator=$((by_simulator + 1))
    printf 'killed    %-23s %s\n          %s%s\n' "$rule" "$text" \
        "${seen:+invariant $seen ($protocol $takeover $faults, ${found%% ms:*} ms);}" "$killers"
done < <(sed -nE 's/^ *X\(([A-Z_]+), "(.*)"\).*/\1\t\2/p' core/engine/rules.h)
echo "rules left out one by one: $killed noticed ($by_simulator by an invariant of the simulator), $survivors unnoticed"
[ "$survivors" = 0 ]
