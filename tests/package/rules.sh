#!/usr/bin/env bash
# The check of the architecture's rules can fail: for every rule, a planted violation is found, and
# what merely looks like one is not.
. "$(dirname "$0")/lib.sh"

planted() { # planted RULE FILE TEXT: this text in this file breaks this rule
    rm -rf "$work/tree"
    mkdir -p "$work/tree/$(dirname "$2")"
    printf '%s\n' "$3" >"$work/tree/$2"
    refused "$1: $2: $3" ": $1: " scripts/check_rules.py "$work/tree"
}

harmless() { # harmless FILE TEXT
    rm -rf "$work/tree"
    mkdir -p "$work/tree/$(dirname "$1")"
    printf '%s\n' "$2" >"$work/tree/$1"
    claim "harmless: $1: $2" scripts/check_rules.py "$work/tree"
}

rm -rf "$work/tree"
mkdir -p "$work/tree/core/engine"
cp core/engine/engine.h "$work/tree/core/engine/"
printf 'int64_t irx__hold(const irx_engine *e)\n{\n    irx__life_end(e);\n}\n' >"$work/tree/core/engine/timing.c"
refused 'engine without a circle: timing.c calls life.c' ': engine without a circle: ' \
    scripts/check_rules.py "$work/tree"
for call in 'irx__run_judge(ticks)' 'irx__apply_mark' 'irx__ticks_advance(ticks)'; do
    cp -R core/ticks "$work/tree/core/"
    echo "    use($call);" >>"$work/tree/core/ticks/rules/grace.c"
    refused "job ledger without a cycle: grace.c uses $call" ': job ledger without a cycle: ' \
        scripts/check_rules.py "$work/tree"
done
mkdir -p "$work/tree/core"
printf '1. `core/engine/timing.c` `irx__hold`, `irx__next`\n' >"$work/tree/core/README.md"
refused 'paths to walk: a function that is not there' 'there is no irx__next in core/engine/timing.c' \
    scripts/check_rules.py "$work/tree"
rm -rf "$work/tree"
warnings() { # warnings COUNT [WORDS]: the check passes, with so many warnings
    scripts/check_rules.py "$work/tree" >"$work/warnings" && [ "$(grep -c "${2:-warning}" "$work/warnings")" = "$1" ]
}
for file in tests/node/long.test.js tests/support/long.c nestjs-module/test/long.ts core/include/long.h; do
    mkdir -p "$work/tree/$(dirname "$file")"
    seq -f '// %g' 401 >"$work/tree/$file"
    claim "harmless: $file of 401 lines" warnings 0
done
for file in bindings/node/testing.js core/base/long.h; do
    rm -rf "$work/tree"
    mkdir -p "$work/tree/$(dirname "$file")"
    seq -f '// %g' 400 >"$work/tree/$file"
    claim "harmless: $file of 400 lines" warnings 0
    echo '// 401' >>"$work/tree/$file"
    claim "a warning: $file of 401 lines" warnings 1 "$file:401: warning: long file: it has 401 lines"
done
rm -rf "$work/tree"
package=$work/tree/bindings/python/interrex
mkdir -p "$package"/{_locks,_member}
echo 'from interrex._locks.lock import Lock' >"$package/__init__.py"
echo 'from interrex._member.life import Life' >"$package/_locks/lock.py"
echo 'from interrex._member import work' >"$package/_member/life.py"
claim 'harmless: Python imports in one direction' scripts/check_rules.py "$work/tree"
for text in 'from interrex._locks.other import Hold' 'def f(): import interrex._locks.lock' 'from .. import _locks' \
    'from interrex import Lock' 'if TYPE_CHECKING: from interrex import _locks'; do
    echo "$text" >"$package/_member/work.py"
    refused "Python without a cycle: $text" 'work.py:1: Python without a cycle: ' scripts/check_rules.py "$work/tree"
done
planted 'floors: include' core/include/interrex.h '#include "base/url.h"'
planted 'floors: os' core/os/job.c '#include "base/error.h"'
planted 'floors: base' core/base/url.c '#include "medium/medium.h"'
planted 'floors: engine' core/engine/lease.c '#include "runtime/hub.h"'
planted 'floors: ledger' core/ledger/table.h '#include "medium/medium.h"'
planted 'floors: medium' core/medium/redis/redis.c '#include "runtime/hub.h"'
planted 'wings: one medium knows no other' core/medium/redis/redis.c '#include "medium/postgres/target.h"'
planted 'wings: what media share knows no medium' core/medium/seat.c '#include "medium/redis/reply.h"'
planted 'wings: what media share knows no medium' core/medium/server/resolve.c '#include "medium/redis/reply.h"'
planted 'features in one direction' core/features/new/new.c '#include "features/jobs/jobs.h"'
planted 'includes start at core' core/runtime/drive.c '#include "../features/jobs/jobs.h"'
planted 'rules without I/O' core/ticks/rules/once.c '#include "os/socket.h"'
planted 'job ledger without a cycle' core/ticks/rules/unlisted.c ''
planted 'one layer changes records' core/ticks/rules/once.c 'job->record.attempts.is_last |= true;'
planted 'one layer changes records' core/ticks/calls/run.c 'irx__tick_record *record = &job->record;'
planted 'one layer changes records' core/ticks/rules/misses.c 'irx__gaps_add(&job->record, gap);'
planted 'one layer changes records' core/ticks/rules/misses.c 'free(job->record.schedule);'
planted 'one layer changes records' core/ticks/calls/job.c 'irx__job_place(ticks, job, NULL);'
planted 'one file marks a page' core/ticks/changes/notes.c 'page->is_dirty = true;'
planted 'one file knows the mode' core/ticks/state/call.h 'irx_once once;'
planted 'floors: runtime' core/runtime/drive.c '#include "features/jobs/jobs.h"'
planted 'the election knows no feature' core/runtime/drive.c '#include "ticks/ticks.h"'
planted 'the election names no feature' core/runtime/election.h 'struct irx__locks *locks;'
planted 'the election is private' core/features/jobs/jobs.c '#include "runtime/election.h"'
planted 'the election is private' core/cli/cli.h '#include "runtime/election.h"'
planted 'the election is private' bindings/node/native/handle.cc '#include "../../../core/runtime/election.h"'
harmless core/runtime/drive.c '#include "runtime/election.h"'
harmless tests/runtime/test_front.c '#include "runtime/election.h"'
harmless core/medium/local/sweep.c '#include "medium/local/election.h"'
harmless core/features/jobs/jobs.c '#include "runtime/view.h"'
mkdir -p "$work/tree/core/runtime"
echo '#include "runtime/fork.h"' >"$work/tree/core/runtime/view.h"
printf '#include "runtime/view.h"\n#include "election.h"\n' >"$work/tree/core/runtime/fork.h"
refused 'the election is private: through two headers that include each other' \
    'jobs.c:1: the election is private: view.h leads to' scripts/check_rules.py "$work/tree"
planted 'features in one direction' core/features/locks/locks.c '#include "features/jobs/jobs.h"'
planted 'features in one direction' core/features/groups/owners.c '#include "features/calls/calls.h"'
planted 'one OS layer: conditions' core/runtime/loop.c '#ifdef __linux__'
planted 'one OS layer: conditions' bindings/node/native/addon.cc '#if defined(_WIN32)'
planted 'one OS layer: conditions' core/cli/run.c '#ifndef IRX_OS_POSIX'
planted 'one OS layer: conditions' core/medium/local/link.c '#ifndef MSG_NOSIGNAL'
planted 'one OS layer: headers' core/runtime/loop.c '#include <sys/eventfd.h>'
planted 'one OS layer: headers' bindings/python/interrex/_native/wait.c '#include <unistd.h>'
planted 'one OS layer: headers' core/base/error.c '#include "os/windows/system.h"'
planted 'one OS layer: calls' core/runtime/options.c 'url = getenv("INTERREX_URL");'
planted 'one OS layer: streams' core/runtime/state.c 'fputs("null", to);'
planted 'weak references' bindings/python/interrex/_member/life.py 'known = weakref.ref(self)'
planted 'one clock' core/runtime/loop.c 'clock_gettime(CLOCK_BOOTTIME, &t);'
planted 'one clock' core/medium/redis/redis.c 'double t = ev_now(loop);'
planted 'one clock' core/engine/lease.c 'srand(time(NULL));'
planted 'one clock' bindings/node/native/addon.cc 'auto t = std::chrono::steady_clock::now();'
planted 'one clock' bindings/node/election/election.js 'const t = Date.now()'
planted 'one clock' bindings/python/interrex/aio.py 'deadline = time.monotonic() + 1'
planted 'one clock' bindings/python/interrex/aio.py 'from time import monotonic'
planted 'one clock' nestjs-module/src/service.ts 'const t = performance.now();'
planted 'pure engine: includes' core/engine/lease.c '#include <ev.h>'
planted 'pure engine: includes' core/engine/lease.c '#include <unistd.h>'
planted 'pure engine: includes' core/engine/lease.c '#include "runtime/clock.h"'
planted 'pure engine: calls' core/engine/lease.c 'x = malloc(1);'
planted 'pure engine: calls' core/engine/lease.c 'printf("leader\n");'
planted 'media decide nothing: timers' core/medium/redis/redis.c 'ev_timer_start(loop, &m->again);'
planted 'media decide nothing: timers' core/medium/local/local.c 'usleep(1000);'
planted 'media decide nothing: roles' core/medium/redis/redis.c 'if (role == IRX_ROLE_LEADER) claim();'
planted 'media decide nothing: roles' core/medium/redis/redis.c 'retry_later(m);'
planted 'bindings decide nothing: roles' bindings/node/election/election.js "if (this.role === 'leader') run()"
planted 'bindings decide nothing: roles' bindings/python/interrex/_x.c 'if (s.role == IRX_ROLE_LEADER)'
planted 'bindings decide nothing: retries' bindings/python/interrex/aio.py 'await asyncio.sleep(1)'
planted 'bindings decide nothing: retries' nestjs-module/src/module.ts 'this.retries += 1;'
planted 'one null test' core/medium/seat.c 'if (seat != NULL) return;'
planted 'one entry for Nest' nestjs-module/src/election/log.ts "const WORK = Symbol.for('interrex.work');"
planted 'one entry for Nest' nestjs-module/src/election/log.ts 'Reflect.get(this.election, key);'
planted 'one entry for Nest' nestjs-module/src/election/log.ts "import '../../bindings/node/supervision/work.js';"
planted 'one entry for Nest' nestjs-module/src/election/log.ts "id.endsWith('10b51ed6');"
planted 'scripts have files of their own' core/medium/redis/redis.c 'c = "return redis.call(1)";'
planted 'scripts have files of their own' core/medium/postgres/postgres.c 'q = "SELECT term FROM record";'
planted 'files that comments name' core/medium/seat.c '/* As medium/hat.h says. */'
planted 'files that comments name' core/medium/redis/scripts/read.lua '-- See copy.lua.'
planted 'files that comments name' bindings/node/election/election.js '// The rest is in crew.js.'
planted 'files that comments name' bindings/python/interrex/aio.py '"""As `_tasks.py` does."""'

harmless core/medium/seat.c '/* As medium/seat.c, seat.c and <ev.h> say, and Node.js; medium/*/watch.c too. */'
harmless core/os/posix/wakeup.c '#ifdef IRX_OS_LINUX'
harmless core/os/posix/wakeup.c '#include <sys/eventfd.h>'
harmless core/runtime/loop.c '#include <pthread.h>'
harmless core/runtime/state.c 'name = "_WIN32";'
harmless core/os/posix/clock.c 'clock_gettime(CLOCK_BOOTTIME, &t);'
harmless core/medium/redis/redis.c '/* no retry here: time(NULL) is not ours */ ev_timer_start(l, &c->deadline);'
harmless core/engine/lease.c '#include "engine/engine.h"'
harmless core/medium/redis/redis.c '#include "medium/redis/reply.h"'
harmless core/medium/redis/redis.c '#include "medium/server/resolve.h"'
harmless core/medium/server/resolve.c '#include "medium/server/resolve.h"'
harmless bindings/node/common/error.js "message = 'not reachable; the engine will retry'"
