#!/usr/bin/env bash
# What `make packages` says where it cannot build, and that its scripts keep to bash 3.2 and BSD tools. macOS is imitated.
# shellcheck disable=SC2317 # claim calls the functions
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"

mkdir "$work/bin"
for tool in bash make dirname; do ln -s "$(command -v "$tool")" "$work/bin/"; done
on() { # on SYSTEM: nothing else is in PATH, so a refusal has to come before any download or build
    printf '#!/bin/sh\necho %s\n' "$1" >"$work/bin/uname"
    chmod +x "$work/bin/uname"
}
clone checkout
there=(env PATH="$work/bin" make -C "$work/checkout")

on Darwin
for goal in build demo test; do
    refused "make $goal on macOS" "need Linux. On Darwin, run 'make packages'" "${there[@]}" "$goal"
done
for targets in all x64 darwin-arm64; do
    refused "TARGETS=$targets on macOS" 'needs Linux. On Darwin, run make packages without TARGETS' \
        "${there[@]}" packages TARGETS="$targets"
done
on MINGW64_NT-10.0
refused 'make packages on Windows' 'TARGETS=win32-x64 on Linux or in WSL' "${there[@]}" packages
on Linux
for targets in amd64 'x64 musl' 'x64,darwin'; do
    refused "TARGETS='$targets'" "there is no target '${targets##*[ ,]}'" "${there[@]}" packages TARGETS="$targets"
done

# Without the functions of packaging/run and scripts/bootstrap.sh that only named targets, Debian or the tests reach.
portable_part() {
    sed -E '/^ *#/d; /^(archive|source_archives|install_debian|python_packages)\(\) [{(]/,/^[})]/d; /^\[ .system != win32/,+1d' \
        packaging/{run,native.sh,progress.sh,sources.sh,openssl.sh,libpq.sh} scripts/{bootstrap,env,third-party}.sh
}
lacks() { ! portable_part | grep -E -- "$1"; }
claim 'nothing of bash 4' lacks '\b(mapfile|readarray|coproc)\b|(declare|local) -[a-zA-Z]*[Ang]|\$\{[a-z_]+(,|\^|@[A-Z])|&>>|\|&|;;?&|wait -n'
claim 'no subshell that relies on set -e' lacks '^ *\(.*\)$'
claim 'no GNU options' lacks '\bsed (-[a-zA-Z]* )*-[a-zA-Z]*[irz]|\bcp -[a-zA-Z]*T|\bstat -c|readlink -f|\bdate -d|grep -[a-zA-Z]*P|-printf'
