#!/usr/bin/env bash
# The README's way in, with its commands as printed: `make add` in a fresh clone, for a new Nest application. INTERREX_TESTS=all
# optimizes that build, and adds a new uv project and the manual's separate steps. It runs without root, in a path with a space,
# and without the programs that macOS lacks.
# shellcheck disable=SC2016,SC2317 # claim calls the functions, and the user's shell expands the commands
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
home="$work/new user"
mkdir -p "$home/reports" "$work/bin"

printed() { grep -m 1 -E "^$1" "$root/${2:-README.md}" || echo false; }
manual() { printed "$1" docs/reference/packages.md; }
inline() { grep -m 1 -oP "\`\K$1[^\`]*" "$root/README.md" || echo false; }
pinned() { node -p "'$1@' + require('./tests/application/package.json').dependencies['$1']"; }
block() { awk -v fence="\`\`\`$1" -v n="${2:-1}" '$0 == fence && ++seen == n { on = 1; next } /^```/ { on = 0 } on' "$root/README.md"; }

machine_programs "$work/bin"
rm -f "$work"/bin/{flock,nproc,sha256sum,realpath,install,stat,tac,timeout,cmake,ninja,ccache,cargo}
# A cache of objects makes the compilers quick in CI. The user cannot read ours, and so gets a copy. The build precompiles no header
# for a compiler with ccache in its path.
objects=${XDG_CACHE_HOME:-$HOME/.cache}/interrex/readme-objects
if [ "${INTERREX_TESTS:-}" != all ]; then
    mkdir -p "$objects" "$work/ccache" && cp -r "$objects" "$home/objects"
    for name in cc c++ gcc g++; do
        printf '#!/bin/sh\nCCACHE_DIR=$HOME/objects CCACHE_BASEDIR=$HOME CCACHE_MAXSIZE=50M exec %s %s "$@" -O0 -g0\n' \
            "$(command -v ccache)" "$(command -v "$name")" >"$work/ccache/$name"
        chmod +x "$work/ccache/$name"
    done
fi
launcher=()
[ "$EUID" != 0 ] || launcher=("$(command -v setpriv)" --reuid=nobody --regid=nogroup --clear-groups)
user() { # user FOLDER COMMAND
    (cd "$home/$1" && exec env -u INTERREX_ADDON -u PYTHONPATH HOME="$home" INTERREX_DIR="$home/elections" \
        PATH="$work/ccache:$work/bin:$home/interrex/.toolchain/bin" "${launcher[@]}" bash -ec "$2")
}

clone 'new user/interrex'
commit 'new user/interrex'
cp "$HOME/.npmrc" "$home/" 2>/dev/null
port=$(tests/support/free-port)
redis-server --port "$port" --bind 127.0.0.1 --save '' --dir "$work" >"$work/redis.log" &
started=($!)
trap 'kill "${started[@]}" 2>/dev/null; wait; rm -rf "$work"; exit $failed' EXIT
on_this_redis() { sed "s|redis://localhost|redis://127.0.0.1:$port|"; }

# Observe connects to its collector even without an account. It gets a closed port, and the producers cannot reach another host.
cp tests/application/support/loopback.cjs "$home/"
confined="OBSERVE_ENDPOINT=http://127.0.0.1:$(tests/support/free-port) CONNECTIONS=connections NODE_OPTIONS='-r ../loopback.cjs'"

block ts | on_this_redis >"$home/producer.ts"
block ts 2 >"$home/cron.ts"
block js >"$home/lead.js"
block python | on_this_redis >"$home/billing.py"
awk '/^```/ && ++seen { next } seen == 1' bindings/python/README.md >"$home/reports/lead.py"
printf '#!/bin/sh\necho sent\n' >"$home/reports/mail-relay"
chmod +x "$home/reports/mail-relay"
[ "$EUID" != 0 ] || { chmod 755 "$work" && chown -R nobody:nogroup "$home"; }

claim 'nest new, with its default answers' user . \
    "npx --yes -p $(pinned @nestjs/cli) -p $(pinned @nestjs/schematics) nest new shop --no-interactive --skip-install"
# npm keeps the locked versions of what the project needs, and drops the other packages.
claim 'npm install, in the new application' user shop 'cp ../interrex/tests/application/package-lock.json .; npm install; git init --quiet'
claim 'make add' user interrex "$(printed 'make add')"
[ "$failed" = 0 ] || exit
cp "$work/said" "$work/output"
claim 'it shows its progress' grep -q 'Interrex 60%' "$work/output"
claim 'it compiles the addon as one unit, which is much quicker' user interrex \
    'test "$(find build/packages/native/CMakeFiles/interrex.dir -name "*.o" | wc -l)" = 1'
claim "its addon needs no libstdc++, which may be older on a colleague's machine" user shop \
    'readelf -d node_modules/interrex/prebuilds/*/interrex.node | grep NEEDED >../needed; ! grep stdc++ ../needed'
claim 'its Nest module equals the one whose types were checked' diff -r nestjs-module/dist "$home/shop/node_modules/@interrex/nestjs/dist"
claim 'the queue packages' user shop "$(inline 'npm install @nestjs/bullmq')"
claim "the producer's module" user shop "$(inline 'npx nest generate module reminders'); cp ../producer.ts $(inline src/reminders)"
claim 'the producer compiles without the scheduler' user shop "$(inline 'npm run build')"
claim 'the scheduler' user shop "$(inline 'npm install @nestjs/schedule')"
claim "the job's module" user shop "$(inline 'npx nest generate module billing'); cp ../cron.ts $(inline src/billing)"
claim 'the application compiles' user shop "$(inline 'npm run build')"

producer() { user shop "echo \$\$ >$1.pid; exec env $confined $(inline PORT= | sed 's/=[0-9]*/=0/') >$1.log 2>&1" & }
redis() { bash -c "$(inline "redis-cli $1" | sed "s/redis-cli/& -p $port/")"; } # the README's command, on this Redis
waiting() { redis LLEN; }
adds_jobs() { # adds_jobs INSTANCE: it leads, and two more jobs arrive
    local wanted=
    for _ in $(seq 600); do
        if grep -q 'is now the leader' "$home/shop/$1.log"; then
            wanted=${wanted:-$(($(waiting) + 2))}
            [ "$(waiting)" -lt "$wanted" ] || return 0
            redis ZADD >/dev/null
        fi
        sleep 0.1
    done
    cat "$home/shop/$1.log"
    return 1
}
terms_ascend() { # each of the three leaders has added jobs, and none after its successor
    local id
    for id in $(redis-cli -p "$port" lrange bull:emails:wait 0 -1 | tac); do
        redis-cli -p "$port" hget "bull:emails:$id" opts | grep -oP '"term":\K\d+' || return 1
    done >"$work/terms"
    sort -nc "$work/terms" && [ "$(uniq "$work/terms" | wc -l)" -ge 3 ]
}
sends_invoices() { # sends_invoices INSTANCE
    for _ in $(seq 600); do
        ! grep '^sending invoices' "$home/shop/$1.log" || return 0
        sleep 0.1
    done
    return 1
}
is_between_runs() { # the job has retry, so a kill during a run would repeat its tick
    for _ in $(seq 600); do
        if [ $((EPOCHSECONDS % 5)) = 1 ]; then
            ! redis-cli -p "$port" hget 'interrex:{shop-api.cron}' value | grep '"outcome":"done"' || return 0
        fi
        sleep 0.1
    done
    return 1
}
producer first
claim 'the producer adds jobs' adds_jobs first
claim 'and runs the cron job' sends_invoices first
claim 'whose run is recorded' is_between_runs
producer second
second=$!
kill -KILL "$(cat "$home/shop/first.pid")"
claim 'after it is killed, a second instance does' adds_jobs second
started+=("$(cat "$home/shop/second.pid")")
producer third
kill "${started[1]}"
wait "$second"
claim 'SIGTERM makes that one hand over' grep 'no longer the leader.*stopped' "$home/shop/second.log"
claim 'and a third instance adds jobs' adds_jobs third
claim 'and runs the cron job in its turn' sends_invoices third
started+=("$(cat "$home/shop/third.pid")")
kill "${started[2]}"
claim "no leader's job follows one of its successor" terms_ascend
claim 'no tick ran twice' user shop '! grep -h "^sending invoices" ./*.log | sort | uniq -d | grep .'
claim 'they connect only to this machine' user shop 'test -s connections; ! grep -v ^127.0.0.1: connections'
claim "the README's Node.js program leads" user shop 'cp ../lead.js .; node lead.js | grep "leading, term"'

claim 'a clone of the application, away from the checkout' user shop \
    'git add package.json package-lock.json lead.js vendor; git -c user.name=test -c user.email=test@localhost commit -m test; git clone . ../far/shop'
claim 'installs with a cold cache and no compiler, and leads' user far/shop \
    'CC=false CXX=false npm ci --omit=dev --cache ../cache; node lead.js | grep "leading, term"'

# The constructor loads OpenSSL or libpq, and throws if it cannot.
for url in "rediss://127.0.0.1:$port" "postgres://127.0.0.1:$port/none"; do
    claim "${url%%:*}:// is built in" user shop "node -e 'new (require(\"interrex\").Election)({ name: \"a\", url: \"$url\" })'"
done

if [ "${INTERREX_TESTS:-}" != all ]; then
    rm -rf "$objects" && cp -r "$home/objects" "$objects"
    exit
fi

install_uv "$work/bin"
claim 'uv init' user . 'uv init billing; cp billing.py billing/'
claim 'make add, for that project' user interrex "CFLAGS=-O0 $(printed 'make add' | sed s/shop/billing/)"
claim 'its job runs once on three instances' user billing \
    "PYTHONUNBUFFERED=1 ../interrex/tests/ports/three-instances.sh $(inline 'uv run')"

claim 'make packages' user interrex 'make packages'
cp "$work/said" "$work/output"
claim 'it installs no test tools' user interrex \
    '! ls node_modules/.bin .venv/bin .toolchain/bin | grep -E "mocha|eslint|playwright|pytest|mypy|ruff|promtool"'
vendor="git init --quiet; $(manual 'mkdir -p vendor'); $(manual 'git add')"
activate='. venv/bin/activate'
claim 'a new virtual environment' user reports 'python3 -m venv venv'
claim 'pip install' user reports "$activate; $vendor; echo -n '# no final newline' >requirements.txt; $(manual 'printf .*requirements'); CFLAGS=-O0 $(manual 'pip install')"
claim "the Python package's first program leads" user reports "$activate; python lead.py | grep 'leading, term'"
claim "the README's command runs its program" user reports "$activate; $(printed 'interrex run' | on_this_redis) | grep sent"
claim 'the commands that make packages ends with work too' user shop \
    ". ../reports/venv/bin/activate; export CFLAGS=-O0; $(grep -E '^  (mkdir|npm|printf|pip) ' "$work/output" || echo false)"
claim 'so does the wheel' user reports \
    "$activate; $(grep -m 1 -oP '`\Kpip install --no-index[^`]*' docs/reference/packages.md) --force-reinstall; python lead.py | grep 'leading, term'"
