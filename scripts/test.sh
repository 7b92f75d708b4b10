#!/usr/bin/env bash
# Runs suites of tests side by side, and ends with one line of totals: N passed, N failed.
#   test.sh [SUITE...] [-k REGEX]      such as: test.sh node python -k exit
#   test.sh --plan [SUITE...]          prints the plan, and neither builds nor runs anything
# scripts/suites.sh has the suites; without one, those of `make test` run. Each job's output is kept in build/test-logs.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/env.sh"
cd "$root"
run=$(mktemp -d) clusters=$(mktemp -d)
trap 'rm -rf "$run" "$clusters"' EXIT

# ---- what suites are written in ----------------------------------------------------------------------

plan() { (IFS=$'\t' && echo "$*" >>"$run/plan"); }

prepare() { [ -n "$is_dry" ] || "$@"; }          # COMMAND...: it ends before any job begins
waits() { plan job "$@"; }                       # NAME COMMAND...: a job in real time, which mostly waits; env runs the command
busy() { plan busy "$@"; }                       # NAME...: these are in real time too, but keep a core busy
heavy() { waits "$@" && busy "$1"; }             # NAME COMMAND...
computes() { waits "$@" && plan computes "$1"; } # NAME COMMAND...: a job without deadlines, which gets the time that the others leave
parallel() { plan parallel "$@"; }               # NAME...: these compute on every core
alone() { plan alone "$@"; }                     # NAME...: short jobs that miss deadlines beside other jobs in real time
early() { plan early "$@"; }                     # NAME...: long jobs, and those that others need, begin first
needs() { plan needs "$@"; }                     # NAME EARLIER...
group() { plan group "$@"; }                     # NAME GROUP: without a mark, it shares a process with that group's other files
once() { plan once "$1"; }                       # REGEX: these are not run again after a failure, nor is a job that computes
only() { plan only "$1"; }                       # REGEX: of the jobs so far, these run, with those that they need

# c_tests PREFIX BUILD-DIRECTORY LEFT-OUT-REGEX LAUNCHER...: CTest's tests, and the job that builds them.
c_tests() {
    computes "${1}build/c-tests" bash -c '. scripts/cmake.sh && compile_tests "$@"' - "$2" "$3"
    parallel "${1}build/c-tests" && early "${1}build/c-tests"
    plan ctest "$1" "${1}build/c-tests" "${@:2}"
}

# ---- the run -----------------------------------------------------------------------------------------

. scripts/cmake.sh
. scripts/suites.sh
suites=() is_dry=
if [ "${1:-}" = --help ]; then sed -n '2,5s/^# //p' scripts/test.sh && exit; fi
if [ "${1:-}" = --plan ]; then is_dry=1 && shift; fi
while [ $# -gt 0 ] && [[ $1 != -* ]]; do
    suites+=("$1")
    shift
done
[ ${#suites[@]} != 0 ] || suites=(quick)
for suite in "${suites[@]}"; do
    function=$(declare -F "suite_$suite" || declare -F "selection_$suite") ||
        { echo "test: no suite is called $suite; there are: $(compgen -A function suite_ | cut -c 7- | xargs)" >&2; exit 2; }
    "$function"
done
once "$never_again"
if [ -n "$is_dry" ]; then cat "$run/plan" && exit; fi

# On a disk, one fsync of a database can wait seconds for what another job has written.
if [ "$(df --output=avail /dev/shm | tail -n 1)" -gt 2000000 ]; then export INTERREX_TEST_DATA=/dev/shm; fi

# Many images set this. Python then writes a line in pieces, which a kill or another writer can separate.
unset PYTHONUNBUFFERED

# Most Node.js processes load the same libraries, and this spares them a quarter of that time.
export NODE_COMPILE_CACHE=$root/build/node-compile-cache

# The tests start hundreds of PostgreSQL servers, which run as nobody if we are root.
export INTERREX_TEST_INITDB=$clusters/cached-initdb.sh
install -m 644 tests/support/cached-initdb.sh "$clusters"
chmod 755 "$clusters"
[ "$EUID" != 0 ] || chown nobody "$clusters"

scripts/run_jobs.py "$run/plan" "$@"
