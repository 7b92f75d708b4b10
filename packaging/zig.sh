# shellcheck shell=bash
# Sourced after scripts/env.sh, at the root: installs the pinned cross compiler unless it is there, and names it in $zig.
if ! cmp -s packaging/zig.lock .toolchain/zig/.lock; then
    echo 'packages: the compiler into .toolchain' >&2
    rm -rf .toolchain/zig
    pip install --quiet --no-compile --require-hashes --only-binary :all: --no-deps --target .toolchain/zig -r packaging/zig.lock
    cp packaging/zig.lock .toolchain/zig/.lock
fi
export zig=$PWD/.toolchain/zig/ziglang/zig ZIG_GLOBAL_CACHE_DIR=$PWD/.toolchain/zig-cache ZIG_LOCAL_CACHE_DIR=$PWD/.toolchain/zig-cache
