# Sourced by the other scripts: the project's own tools come first in PATH, then the machine's.
# Nothing here is an error when a tool has not been brought in yet; scripts/bootstrap.sh does that.
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
export PATH="$root/.toolchain/bin:$root/.venv/bin:$root/node_modules/.bin:$PATH"
# Prerelease notices and funding banners are noise in a build log.
export npm_config_fund=false npm_config_audit=false npm_config_update_notifier=false
export PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_ROOT_USER_ACTION=ignore
# .venv is installed without bytecode, which the first import writes. Each Python would compile it all again otherwise.
unset PYTHONDONTWRITEBYTECODE

# step 'DO THIS' COMMAND...: runs a step of the set-up in a subshell, and names it if it fails, since a program that crashes says little.
# The status is read outside of a condition, which would switch `set -e` off within the step.
step() {
    local status
    set +e
    (
        set -e
        "${@:2}"
    )
    status=$?
    set -e
    [ $status = 0 ] || echo "$(basename "$0" .sh): could not $1 (exit status $status)" >&2
    return $status
}

# huge_pages COMMAND...: saves clang a tenth of its time, and Spin's searches a fifth. Not for tests that measure memory.
huge_pages() { GLIBC_TUNABLES=glibc.malloc.hugetlb=1 "$@"; }

# share SOME ALL: prints ALL under INTERREX_TESTS=all, else SOME, the fixed share that CI runs.
share() { if [ "${INTERREX_TESTS:-}" = all ]; then echo "$2"; else echo "$1"; fi; }

# cores: how many jobs to run at once. macOS has no nproc.
cores() { nproc 2>/dev/null || getconf _NPROCESSORS_ONLN; }

# packs KIND: whether packaging/run builds this kind of package. packaging/add.py asks only for those that a project needs.
packs() { [[ " ${INTERREX_PACKAGES:-node nest wheel sdist} " = *" $1 "* ]]; }
