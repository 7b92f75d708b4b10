# shellcheck shell=bash
# Sourced after env.sh, at the root: how the scripts configure and compile a build directory.

# configure DIRECTORY [CMAKE-OPTION...]: runs CMake unless it has run with these very options.
configure() {
    local directory=$1 options=("${@:2}")
    if command -v ccache >/dev/null; then
        # The addon's unity files would name its sources by absolute paths, and never be found in the cache elsewhere.
        options+=(-DCMAKE_{C,CXX}_COMPILER_LAUNCHER=ccache -DCMAKE_UNITY_BUILD_RELOCATABLE=ON)
    fi
    # There are some 150 test programs, and the default linker takes longer for one than the compiler.
    if command -v ld.gold >/dev/null; then
        options+=(-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=gold)
    fi
    [ "$(cat "$directory/.options" 2>/dev/null)" != "${options[*]}" ] || return 0
    cmake -S . -B "$directory" -G Ninja --log-level=WARNING -Wno-unused-cli "${options[@]}" >/dev/null || return
    echo "${options[*]}" >"$directory/.options"
}

# compile DIRECTORY [TARGET...]
compile() {
    # With relative paths, all checkouts of a machine share the cache. Depend mode spares a miss the preprocessor.
    CCACHE_BASEDIR=$PWD CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 \
        flock "$1" ninja -C "$1" -j "$(nproc)" --quiet "${@:2}" | sed '/no work to do/d'
    return "${PIPESTATUS[0]}"
}

# compile_tests DIRECTORY LEFT-OUT-REGEX: the programs of CTest's tests, and the benchmarks, which no test runs.
compile_tests() {
    local programs=(all)
    [ "$2" = '^$' ] || mapfile -t programs < <(ninja -C "$1" -t targets all |
        sed -nE 's,^test_([a-z]+)_([a-z0-9_]+): phony$,\1/\2,p; s,^example_([a-z0-9_]+): phony$,example/\1,p' |
        grep -Pv "$2" | sed '/^example/! s,^,test_,; s,/,_,'
        basename -s .c bench/*.c | sed 's/^/bench_/')
    compile "$1" "${programs[@]}"
}

# quickly FLAG...: the option for a build that only tests use. Forced inlining makes yyjson as slow to compile as the core.
quickly() { echo "-DCMAKE_C_FLAGS_RELWITHDEBINFO=$* -g1 -Dyyjson_inline=inline"; }
