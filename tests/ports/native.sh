#!/usr/bin/env bash
# The steps of the macOS and Windows workflows, which use the packages in dist/ on the system that they are for.
#   native.sh install            into build/native and the current Python
#   native.sh elect BACKEND...   from Node.js, Python and the command, on local: and on these servers: postgres, redis
#   native.sh compile            the source builds
#   native.sh packages           `make packages` there, with the system's OpenSSL and libpq and with its own; replaces dist/
# It runs in macOS's bash 3.2 and in Git Bash. rehearse.sh runs the first two steps on Linux.
set -euo pipefail
cd "$(dirname "$0")/../.."
root=$PWD
mkdir -p build/native
cd build/native

free_port() { python -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1], end="")'; }

# manifest PACKAGE...: a package.json with these and their dependencies, in the versions of the checkout's lock file.
manifest() {
    node - "$@" <<'JS'
const { packages } = require('../../package-lock.json');
const names = new Set(process.argv.slice(2));
const dependencies = {};
for (const name of names) {
  const locked = packages[`node_modules/${name}`];
  dependencies[name] = locked.version;
  for (const needed in locked.dependencies) names.add(needed);
}
console.log(JSON.stringify({ private: true, dependencies }));
JS
}

install_packages() {
    local json # Node.js would read the empty file that a redirection makes
    json=$(manifest node-cron prom-client @opentelemetry/sdk-metrics)
    echo "$json" >package.json
    npm install --legacy-peer-deps "$root"/dist/interrex-{,nestjs-,"$(node -p 'process.platform + "-" + process.arch')"-}[0-9]*.tgz
    python -m pip install --no-index --only-binary :all: --find-links "$root/dist" interrex
    # The versions without their hashes, which would make pip refuse the dependencies that only this system has.
    sed -nE 's/^([a-z][a-z0-9_.-]*)(\[.*\])?(==[^ ]+).*/\1\3/p' "$root/requirements-dev.txt" |
        grep -vE '^(ast-serialize|clang-format|librt|mypy|ruff)==' >requirements.txt # the tests use no linter
    python -m pip install --quiet --no-compile -r requirements.txt
    cp "$root"/tests/package/matrix/project/elect.{cjs,py} .
}

start_postgres() {
    local port
    initdb --auth=trust --no-sync --username=interrex postgres >/dev/null
    printf '%s\n' 'fsync = off' "unix_socket_directories = ''" >>postgres/postgresql.conf
    port=$(free_port)
    pg_ctl start --wait -D postgres -l postgres.log -o "-h 127.0.0.1 -p $port"
    urls+=("postgres://interrex@127.0.0.1:$port/postgres?schema=interrex")
}

start_redis() {
    local port
    port=$(free_port)
    redis-server --bind 127.0.0.1 --port "$port" --save '' >redis.log &
    redis=$!
    until redis-cli -p "$port" ping >/dev/null 2>&1; do kill -0 "$redis" && sleep 0.1 || exit; done
    urls+=("redis://127.0.0.1:$port")
}

stop_servers() {
    [ ! -e postgres/postmaster.pid ] || pg_ctl stop -D postgres -m immediate
    [ -z "${redis:-}" ] || kill "$redis"
    rm -rf postgres
}

elect() {
    local backend url urls=(local:) command=interrex
    [ "$(node -p process.platform)" != win32 ] || command=interrex-win
    trap stop_servers EXIT
    for backend; do "start_$backend"; done
    node elect.cjs "${urls[@]}"
    python elect.py "${urls[@]}"
    for url in "${urls[@]}"; do
        grep 'no leader' <<<"$(npx --no "$command" status --name nobody --url "$url" 2>&1)"
    done
}

compile() {
    (cd node_modules/interrex && cp bindings/node/binding.gyp . && npx --yes node-gyp rebuild --jobs max)
    node elect.cjs local: | grep build/Release/interrex.node
    python -m pip install --force-reinstall "$root"/dist/interrex-[0-9]*.tar.gz
    python elect.py local:
    tar -xf "$root"/dist/libinterrex-*.tar.gz
    cmake -S libinterrex-* -B library
    cmake --build library --parallel 4
    library/interrex --version
}

# The scripts find bash through PATH, where a newer one may come before macOS's own.
packages() {
    local bundle
    mkdir -p bin
    ln -sf /bin/bash bin/
    for bundle in 0 1; do
        PATH=$PWD/bin:$PATH make -C "$root" packages BUNDLE=$bundle
        rm -rf node_modules package-lock.json
        echo '{ "private": true }' >package.json
        npm install --legacy-peer-deps "$root"/dist/*.tgz
        python -m pip install --force-reinstall --no-index --find-links "$root/dist" interrex
        (elect postgres redis)
    done
}

case ${1:-} in
packages) packages ;;
install) install_packages ;;
elect) elect "${@:2}" ;;
compile) compile ;;
*) echo 'usage: native.sh install | elect [BACKEND...] | compile | packages' >&2 && exit 2 ;;
esac
