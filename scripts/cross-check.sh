#!/usr/bin/env bash
# Checks that the core, the command and the bindings' C compile for macOS and Windows without a warning. It generates no code and
# links nothing, which takes seconds where linking them takes minutes. Prints one TAP line for each system.
#   cross-check.sh [macos] [windows]
set -euo pipefail
# shellcheck source=env.sh
. "$(dirname "${BASH_SOURCE[0]}")/env.sh"
cd "$root"
# shellcheck source=../packaging/zig.sh
. packaging/zig.sh
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

scripts/embed.py "$work/interrex_embedded.h"
cp -rL "$(python3 -c 'import sysconfig; print(sysconfig.get_path("include"))')" "$work/python"
cp packaging/pyconfig.h "$work/python/"
mapfile -t flags < <(sed -nE 's/^(all|own) +//p' core/flags.txt)
mapfile -t sources < <(find core bindings/python -name '*.c')
headers=${zig%/*}/lib
flags+=(-fsyntax-only -Werror -Wunguarded-availability -Icore/include -Icore -I"$work" -DPy_LIMITED_API=0x030F0000
    -isystemthird_party{,/libev} -isystem "$work/python" -nostdinc -isystem "$headers/include")

# `zig cc` has no -fsyntax-only, so its clang is given what `zig cc -v` shows.
check() {
    case $1 in
    macos) set -- -target arm64-apple-macosx11.0 -isystem "$headers/libc/include/any-darwin-any" ;;
    windows) # two thirds of the time for <windows.h> would go into the vector intrinsics, which nothing here uses
        set -- -target x86_64-unknown-windows-gnu -isystem "$headers/libc/include/any-windows-any" \
            -D__MSVCRT_VERSION__=0xE00 -D_WIN32_WINNT=0x0a00 -D__CRT__NO_INLINE -D__X86INTRIN_H
        ;;
    *) echo "cross-check: $1 is neither macos nor windows" >&2 && exit 2 ;;
    esac
    huge_pages "$zig" clang "${flags[@]}" "$@" "${sources[@]}"
}

[ $# -gt 0 ] || set -- macos windows
failed=0
for system; do
    if check "$system"; then
        echo "ok - ${#sources[@]} files compile for $system"
    else
        echo "not ok - the files compile for $system"
        failed=1
    fi
done
exit $failed
