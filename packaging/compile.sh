#!/usr/bin/env bash
# Compiles what is published for one kind of machine into build/packages/TARGET:
#   compile.sh x64 | arm64 | x64-musl | arm64-musl | darwin-x64 | darwin-arm64 | win32-x64
# The same sources, compiler and commit give the same bytes, wherever the checkout lies.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../scripts/env.sh"
cd "$root"
target=$1
build=$root/build/packages/$target

case $target in
x64 | x64-musl | darwin-x64 | win32-x64) processor=x86_64 ;;
arm64 | arm64-musl | darwin-arm64) processor=aarch64 ;;
*) echo "compile: $target is none of x64, arm64, x64-musl, arm64-musl, darwin-x64, darwin-arm64, win32-x64" >&2; exit 1 ;;
esac
case $target in
darwin-*) system=Darwin triple=$processor-macos.11.0 ;; # the first for arm64
win32-*) system=Windows triple=$processor-windows-gnu ;;
*-musl) system=Linux triple=$processor-linux-musl ;;
*) system=Linux triple=$processor-linux-gnu.2.28 ;; # the glibc of Debian 10, RHEL 8 and Node's own binaries
esac

# The command prints its manual page and its completions, which Debian's packages need: it has to run here for that.
case $(uname -m) in
aarch64) here=arm64 ;;
*) here=x64 ;;
esac
printer=
if [[ $triple = *-linux-gnu* ]]; then
    printer=$root/build/packages/$here/library/interrex
    [ "$target" = "$here" ] || packaging/compile.sh "$here"
fi

# ---- the compiler, as CMake wants to call it -------------------------------------------------------

. packaging/progress.sh
. packaging/zig.sh
mkdir -p "$build/tools"
# tool NAME ARGUMENTS: a program that is zig with these. CMake asks a compiler who it is by a program; were that
# linked, the library of C++ would be compiled for it.
tool() {
    cat >"$build/tools/$1" <<SH
#!/bin/sh
case "\$*" in *CompilerId.c*) set -- -c "\$@" ;; esac
exec "$zig" $2 "\$@"
SH
    chmod +x "$build/tools/$1"
}
tool cc "cc -target $triple"
tool c++ "c++ -target $triple"
tool ar ar
tool ranlib ranlib
tool dlltool dlltool
packaging/sources.sh
PATH=$build/tools:$PATH packaging/openssl.sh "$target" "$target"
PATH=$build/tools:$PATH packaging/libpq.sh "$target" "$target"

# ---- headers of the hosts ----------------------------------------------------------------------------

# Debian keeps Python's configuration apart for each processor, and has that of this machine alone; to the
# limited API these are alike.
python_headers=$(python3 -c 'import sysconfig; print(sysconfig.get_path("include"))')
version=${python_headers##*/}
if [ $system != Linux ]; then
    # The headers are the same on every system, except pyconfig.h, which Python.h takes from its own folder.
    if ! cmp -s packaging/pyconfig.h "$build/python-headers/pyconfig.h"; then
        cp -rLT "$python_headers" "$build/python-headers"
        cp packaging/pyconfig.h "$build/python-headers/"
    fi
    python_headers=$build/python-headers
elif own=$(compgen -G "/usr/include/*-linux-gnu/$version/pyconfig.h"); then
    mkdir -p "$build/python-headers/$processor-linux-gnu/$version"
    cp "$(head -n 1 <<<"$own")" "$build/python-headers/$processor-linux-gnu/$version/"
fi
# A free-threaded Python refuses the limited API: where PYTHON_FREE_THREADED names one, it gets an extension of its own.
free_threaded_headers=
[ -z "${PYTHON_FREE_THREADED:-}" ] || [ $system != Linux ] ||
    free_threaded_headers=$("$PYTHON_FREE_THREADED" -c 'import sysconfig; print(sysconfig.get_path("include"))')
node_headers=$(node -p 'require("path").resolve(process.execPath, "../../include/node")')

# ---- the build ---------------------------------------------------------------------------------------

# No path of this machine, no debugging data and no undefined-behaviour traps, which zig adds unasked.
flags="-g0 -fno-sanitize=undefined -ffile-prefix-map=$root=. -ffile-prefix-map=$build=build"
# yyjson's forced inlining would make it as large as the core.
flags+=" -Dyyjson_inline=inline -O2"
if [ $system = Linux ]; then
    flags+=" -ffunction-sections -fdata-sections" # the linker drops unused code only by whole sections
    goals=(all)
    options=(-DCMAKE_LINKER="$(command -v "$processor-linux-gnu-ld")" -DCMAKE_OBJCOPY="$(command -v "$processor-linux-gnu-objcopy")"
        -DCMAKE_INSTALL_PREFIX=/usr -DCMAKE_INSTALL_LIBDIR="lib/$processor-linux-gnu")
else # no C library is published for these
    goals=(interrex _interrex interrex_command)
    options=(-DCMAKE_INSTALL_NAME_TOOL=false -DCMAKE_RC_COMPILER=false -DCMAKE_DLLTOOL="$build/tools/dlltool")
fi
cached() { grep -qsxF "$1" "$build/CMakeCache.txt"; }
{ cached "FREE_THREADED_HEADERS:STRING=$free_threaded_headers" && cached "CMAKE_C_FLAGS_RELEASE:STRING=$flags"; } ||
    cmake -S packaging -B "$build" -G Ninja --log-level=WARNING -Wno-unused-cli \
    -DCMAKE_BUILD_TYPE=Release -DCMAKE_C_FLAGS_RELEASE="$flags" -DCMAKE_CXX_FLAGS_RELEASE="$flags" \
    -DCMAKE_SYSTEM_NAME=$system -DCMAKE_SYSTEM_PROCESSOR="$processor" \
    -DCMAKE_C_COMPILER="$build/tools/cc" -DCMAKE_CXX_COMPILER="$build/tools/c++" \
    -DCMAKE_AR="$build/tools/ar" -DCMAKE_RANLIB="$build/tools/ranlib" \
    -DCMAKE_TRY_COMPILE_TARGET_TYPE=STATIC_LIBRARY "${options[@]}" \
    -DCMAKE_SHARED_LINKER_FLAGS=-s -DCMAKE_MODULE_LINKER_FLAGS=-s \
    -DNODE_HEADERS="$node_headers" -DPYTHON_HEADERS="$python_headers;$build/python-headers" \
    -DFREE_THREADED_HEADERS:STRING="$free_threaded_headers" -DINTERREX_PRINTER="$printer"
compile_modules "$target" "${goals[@]}"
