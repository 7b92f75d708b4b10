#!/usr/bin/env bash
# The README's way in, with its commands as printed: `make packages` in a fresh clone, then a new Nest application and a new
# virtual environment. It runs without root, in a path with a space, and without the programs that macOS lacks.
# shellcheck disable=SC2016,SC2317 # claim calls the functions, and the user's shell expands the commands
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
home="$work/new user"
mkdir -p "$home"/{shop/src,reports} "$work/bin"

printed() { grep -m 1 -E "^$1" "$root/README.md" || echo false; }
block() { awk -v fence="\`\`\`$1" '$0 == fence && !seen { seen = on = 1; next } /^```/ { on = 0 } on' "$root/README.md"; }

ln -s /usr/bin/* "$work/bin/"
rm -f "$work"/bin/{flock,nproc,sha256sum,realpath,install,stat,tac,timeout,cmake,ninja,ccache,cargo}
launcher=()
[ "$EUID" != 0 ] || launcher=("$(command -v setpriv)" --reuid=nobody --regid=nogroup --clear-groups)
user() { # user FOLDER COMMAND: with the machine's Node.js, or else the one that `make packages` has fetched
    (cd "$home/$1" && exec env -u INTERREX_ADDON -u PYTHONPATH HOME="$home" INTERREX_DIR="$home/elections" \
        PATH="$work/bin:$home/interrex/.toolchain/bin" "${launcher[@]}" bash -ec "$2")
}

clone 'new user/interrex'
commit 'new user/interrex'
cp "$HOME/.npmrc" "$home/" 2>/dev/null
port=$(tests/support/free-port)
redis-server --port "$port" --bind 127.0.0.1 --save '' --dir "$work" >"$work/redis.log" &
started=($!)
trap 'kill "${started[@]}" 2>/dev/null; wait; rm -rf "$work"; exit $failed' EXIT
on_this_redis() { sed "s|redis://localhost|redis://127.0.0.1:$port|"; }

# What `nest new` makes, without its test tools.
template=$root/tests/nest-apps/12/node_modules/@nestjs/schematics/dist/lib/application/files/ts-esm
sed -e 's/<%= strict %>/true/' -e 's|"vitest/globals", ||' "$template/tsconfig.json" >"$home/shop/tsconfig.json"
node -p 'const { dependencies: pins } = require("./tests/nest-apps/12/package.json")
    const names = ["@nestjs/common", "@nestjs/core", "@types/node", "reflect-metadata", "rxjs", "typescript"]
    JSON.stringify({ type: "module", dependencies: Object.fromEntries(names.map((name) => [name, pins[name]])) })' \
    >"$home/shop/package.json"
cat >"$home/shop/src/main.ts" <<'TS'
import { NestFactory } from '@nestjs/core';
import { AppModule } from './app.module.js';

(await NestFactory.createApplicationContext(AppModule)).enableShutdownHooks();
TS
block ts | on_this_redis >"$home/shop/src/app.module.ts"
block js >"$home/shop/lead.js"
block python >"$home/reports/lead.py"
printf '#!/bin/sh\necho sent\n' >"$home/reports/send-invoices"
chmod +x "$home/reports/send-invoices"
[ "$EUID" != 0 ] || { chmod 755 "$work" && chown -R nobody:nogroup "$home"; }

claim 'make packages' user interrex "$(printed 'make packages')"
[ "$failed" = 0 ] || exit
cp "$work/said" "$work/output"
claim 'it shows its progress' grep -q 'Interrex 60%' "$work/output"
claim 'it installs no test tools' user interrex \
    '! ls node_modules/.bin .venv/bin .toolchain/bin | grep -E "mocha|eslint|playwright|pytest|mypy|ruff|promtool"'

claim 'npm install, in a new Nest application' user shop "npm install && $(printed 'npm install \.\./')"
claim 'the queue packages' user shop "$(grep -m 1 -oE 'npm install @nestjs/bullmq[^`]*' README.md || echo false)"
claim 'the application compiles' user shop node_modules/.bin/tsc

producer() { user shop "echo \$\$ >$1.pid; exec node dist/src/main.js >$1.log 2>&1" & }
adds_jobs() { # adds_jobs INSTANCE: it leads, and two more jobs arrive
    local wanted=$(($(redis-cli -p "$port" llen bull:invoices:wait) + 2))
    for _ in $(seq 600); do
        [ "$(redis-cli -p "$port" llen bull:invoices:wait)" -lt "$wanted" ] || return 0
        sleep 0.1
    done
    cat "$home/shop/$1.log"
    return 1
}
producer first
claim 'the producer adds jobs' adds_jobs first
producer second
kill -KILL "$(cat "$home/shop/first.pid")"
claim 'after it is killed, a second instance does' adds_jobs second
started+=("$(cat "$home/shop/second.pid")")
kill "${started[1]}"
claim "the README's Node.js program leads" user shop 'node lead.js | grep "leading, term"'

activate='. venv/bin/activate'
claim 'a new virtual environment' user reports 'python3 -m venv venv'
claim 'pip install' user reports "$activate; $(printed 'pip install')"
claim "the README's Python program leads" user reports "$activate; python lead.py | grep 'leading, term'"
claim "the README's command runs its program" user reports "$activate; $(printed 'interrex run' | on_this_redis) | grep sent"
claim 'the commands that make packages ends with work too' user shop \
    ". ../reports/venv/bin/activate; $(grep -E '^  (npm|pip) install' "$work/output" || echo false)"

# The constructor loads OpenSSL or libpq, and throws if it cannot.
for url in "rediss://127.0.0.1:$port" "postgres://127.0.0.1:$port/none"; do
    claim "${url%%:*}:// is built in" user shop "node -e 'new (require(\"interrex\").Election)({ name: \"a\", url: \"$url\" })'"
done
