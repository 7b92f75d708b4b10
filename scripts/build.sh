#!/usr/bin/env bash
# Builds what changed. scripts/bootstrap.sh must have run before.
#   build.sh              the C library, the command, the addon, the extension and the Nest module
#   build.sh all          and the C tests, benchmarks and examples
#   build.sh TARGET...    these targets of CMake, such as test_medium_peers, and the Nest module
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/env.sh"
cd "$root"
. scripts/cmake.sh
[ $# -gt 0 ] || set -- interrex_{node,python,static,shared,printed}

# Two builds in one directory would overwrite each other's half-written files.
exec 9>.toolchain/lock
flock 9

nest_module() {
    local stamp=build/.nest-stamp want
    want=$(find nestjs-module/{src,sql,build.js,*.json} bindings/node node_modules/.stamp -type f \
        \( -not -path 'bindings/*' -o -name '*ts' \) -not -name embedded.ts | sort | xargs sha256sum | sha256sum)
    [ -d nestjs-module/dist ] && [ "$(cat "$stamp" 2>/dev/null)" = "$want" ] && return
    echo 'build: Nest module'
    node nestjs-module/build.js
    echo "$want" >"$stamp"
}

python_path() { step "find Python's $1 folder" python -c "import sysconfig; print(sysconfig.get_path('$1'))"; }

echo 'build: C library and bindings'
python_headers=$(python_path include)
python_packages=$(python_path purelib)
node_headers=$(step 'find the headers of Node.js' node -p 'path.resolve(process.execPath, "../../include/node")')
# The demo's set-up has no cmocka.
step 'configure the build' configure build -DINTERREX_BUILD_TESTS="$(pkg-config cmocka 2>/dev/null && echo ON || echo OFF)" \
    -DINTERREX_NODE_HEADERS="$node_headers" -DINTERREX_PYTHON_HEADERS="$python_headers"
step 'build the Nest module' nest_module &
nest=$!
step 'compile the C library and the bindings' compile build "$@" &
status=0
wait $! || status=$?
wait $nest || status=$?

# In .venv, `import interrex` and the command are those of this checkout.
echo "$root/bindings/python" >"$python_packages/interrex.pth"
ln -sf ../../build/interrex .venv/bin/interrex
exit $status
