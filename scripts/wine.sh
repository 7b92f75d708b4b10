#!/usr/bin/env bash
# Sets up Windows Node.js and CPython in .toolchain/windows, with a Wine prefix, unless they are there. They are
# conda-forge's builds, so the first run needs micromamba, mamba or conda. With arguments, it then runs a program:
#   wine.sh [node | python | PROGRAM.exe] [ARGUMENT...]
set -euo pipefail
# shellcheck source=env.sh
. "$(dirname "${BASH_SOURCE[0]}")/env.sh"
home=$root/.toolchain/windows
packages=(nodejs=26.10.0 python=3.15.1)

# Without the overrides, Wine offers to download .NET and a browser engine.
export WINEPREFIX=$home/prefix WINEDLLOVERRIDES='mscoree,mshtml,winemenubuilder.exe=' WINEDEBUG=${WINEDEBUG:--all}
export WINEPATH="Z:$home/programs;Z:$home/programs/Library/bin"

fail() {
    echo "wine: $1" >&2
    exit 1
}

set_up() {
    local installer
    [ "$(uname -m)" = x86_64 ] || fail 'Windows programs run on x86-64 only'
    installer=$(command -v micromamba || command -v mamba || command -v conda) ||
        fail 'install micromamba, mamba or conda, then try again'
    command -v wine >/dev/null || "$root/scripts/bootstrap.sh" wine wine64
    echo 'wine: Windows Node.js and CPython into .toolchain'
    rm -rf "$home/programs" "$WINEPREFIX"
    CONDA_SUBDIR=win-64 "$installer" create --yes --quiet --prefix "$home/programs" \
        --override-channels --channel conda-forge "${packages[@]}"
    wine wineboot --init
    wine winecfg -v win10 # Node.js refuses older versions
    # Every stat of a file would ask this service, another process, for the volume's serial number.
    wine reg add 'HKLM\System\CurrentControlSet\Services\MountMgr' /v Start /t REG_DWORD /d 4 /f
    echo "${packages[*]}" >"$home/.pins"
}

[ "$(cat "$home/.pins" 2>/dev/null)" = "${packages[*]}" ] || set_up >&2
[ $# -gt 0 ] || exit 0
case $1 in
node | python) set -- "$home/programs/$1.exe" "${@:2}" ;;
esac
exec wine "$@"
