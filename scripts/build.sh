#!/usr/bin/env bash
# Builds everything, again only what changed. scripts/bootstrap.sh must have run before.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/env.sh"
cd "$root"
jobs=$(nproc)

# Two builds in one directory would overwrite each other's half-written files.
exec 9>.toolchain/lock
flock 9

# A warning is an error here, as CMake makes it one where this is the top of the tree; a stranger's
# compiler may warn.
strictly() { CFLAGS=-Werror CXXFLAGS=-Werror "$@"; }

# ---- the C library, its tests, benchmarks and examples ---------------------------------------------

echo 'build: C library'
[ -f build/build.ninja ] || cmake -S . -B build -G Ninja --log-level=WARNING
NINJA_STATUS='C [%f/%t] ' ninja -C build -j "$jobs" --quiet | { grep -v 'no work to do' || true; }

# ---- the Node addon ----------------------------------------------------------------------------------

# node-gyp looks at binding.gyp alone to decide what to compile, and we know no server to fetch headers
# from: both are settled here.
node_addon() {
    local stamp=build/.node-stamp want nodedir log=build/node-gyp.log
    nodedir=$(node -p 'require("path").resolve(process.execPath, "../..")')
    want=$(
        node --version
        cat binding.gyp core/third_party.txt core/flags.txt node_modules/.stamp
        find bindings/node core -name '*.c' -o -name '*.cc' -o -name '*.lua' -o -name '*.sql' -o -name '*.html' | sort
    )
    want=$(sha256sum <<<"$want")
    local gyp=(node-gyp --nodedir "$nodedir" --python "$(command -v python3)" --loglevel error)
    if [ "$(cat "$stamp" 2>/dev/null)" != "$want" ]; then
        "${gyp[@]}" configure >"$log" 2>&1 || { cat "$log" >&2; exit 1; }
        echo "$want" >"$stamp"
    fi
    strictly "${gyp[@]}" build --jobs "$jobs" >"$log" 2>&1 || { cat "$log" >&2; exit 1; }
}
if compgen -G 'bindings/node/*.cc' >/dev/null; then
    echo 'build: Node addon'
    node_addon
fi

# ---- the Python extension ------------------------------------------------------------------------------

# Installed once in editable form, so that `import interrex` works in .venv; after that only the
# extension is compiled anew. The command of .venv is the one that CMake builds, which is never an old one.
python_extension() {
    local stamp=.venv/.python-stamp want log=build/python.log
    want=$({ cat setup.py pyproject.toml core/flags.txt; find core -name '*.c' | sort; } | sha256sum)
    if [ "$(cat "$stamp" 2>/dev/null)" != "$want" ]; then
        # What pip compiles is thrown away.
        CFLAGS=-O0 pip install --quiet --no-build-isolation --no-deps --editable . >"$log" 2>&1 ||
            { cat "$log" >&2; exit 1; }
        rm bindings/python/interrex/*.so
        ln -sf ../../build/interrex .venv/bin/interrex
        echo "$want" >"$stamp"
    fi
    # CFLAGS stand in the place of Python's own flags here, those of optimisation among them.
    CFLAGS='-O3 -g -Werror' python setup.py --quiet build_clib build_ext --inplace >"$log" 2>&1 ||
        { cat "$log" >&2; exit 1; }
}
if compgen -G 'bindings/python/interrex/*.c' >/dev/null; then
    echo 'build: Python extension'
    python_extension
fi

# ---- the Nest module -------------------------------------------------------------------------------------

if compgen -G 'nestjs-module/src/*.ts' >/dev/null; then
    echo 'build: Nest module'
    npm run --silent build -w nestjs-module
fi
