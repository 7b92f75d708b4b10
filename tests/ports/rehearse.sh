#!/usr/bin/env bash
# Runs the steps that the macOS and Windows workflows share, on Linux, over the binaries of `make build`. Like them, it has a
# fresh checkout and only the packages that native.sh installs. Arguments go to tests/windows/run, such as -k REGEX.
set -euo pipefail
# shellcheck source=../../scripts/env.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../scripts/env.sh"
cd "$root"
unset NODE_PATH PYTHONPATH INTERREX_ADDON
work=$(mktemp -d)
trap 'wait; rm -rf "$work"' EXIT
checkout=$work/checkout

copy_checkout() {
    local folder=$work
    while [ -n "$folder" ]; do
        folder=${folder%/*}
        [ ! -e "$folder/node_modules" ] ||
            { echo "rehearse: $folder/node_modules would hide a missing package; set TMPDIR to another place" >&2; exit 1; }
    done
    mkdir -p "$checkout/dist"
    git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read -T - -c | tar -C "$checkout" -x
}

# The archives have a release's layout, but nothing is compiled for them.
pack_npm() {
    local binaries
    binaries=$work/prebuilds/$(node -p 'require("./bindings/node/native/platform.js").platform()')
    mkdir -p "$binaries"
    strip -o "$binaries/interrex.node" build/Release/interrex.node
    strip -o "$binaries/interrex" build/interrex
    node packaging/npm.js --split "$work/prebuilds" "$checkout/dist"
}

pack_wheel() {
    local build=$work/wheel
    mkdir -p "$build"/{lib/interrex,bin}
    strip -o "$build/lib/interrex/_interrex.abi3.so" bindings/python/interrex/_interrex.abi3.so
    strip -o "$build/bin/interrex" build/interrex
    printf '%s\n' '[egg_info]' "egg_base = $build" \
        '[build]' "build_base = $build" "build_lib = $build/lib" "build_scripts = $build/bin" >"$build/setup.cfg"
    DIST_EXTRA_CONFIG=$build/setup.cfg python -W ignore setup.py --quiet build_py bdist_wheel --skip-build --dist-dir "$checkout/dist"
}

install_runtimes() {
    python -m venv "$work/venv"
    ln -s "$(node -p process.execPath)" "$work/venv/bin/"
}

# PostgreSQL refuses to run as root, and Debian keeps its programs out of PATH.
wrap_postgres() {
    local name
    mkdir "$work/postgres"
    for name in initdb pg_ctl; do
        PYTHONPATH=tests/support python - "$name" >"$work/postgres/$name" <<'PY'
import shlex, sys
from private_postgres import program, stepping_down
print("#!/bin/sh\nexec", shlex.join([*stepping_down(), program(sys.argv[1])]), '"$@"')
PY
        chmod +x "$work/postgres/$name"
    done
    chmod 755 "$work"
    [ "$EUID" != 0 ] || chown nobody build/native
}

copy_checkout
pack_npm &
pack_wheel
install_runtimes
wait $!
cd "$checkout"
PATH=$work/venv/bin:$PATH

npm_config_prefer_offline=true tests/ports/native.sh install
# With only Node.js and Python in PATH, a test can start no server, and no tool that Windows lacks.
mkdir "$work/tmp"
env -i PATH="$work/venv/bin" HOME="$work" TMPDIR="$work/tmp" INTERREX_DIR="$work/elections" \
    python tests/windows/run --native build/native -j $((3 * $(cores))) --limit 300 "$@"
wrap_postgres
INTERREX_DIR=$work/elections PATH=$work/postgres:$PATH tests/ports/native.sh elect postgres redis
