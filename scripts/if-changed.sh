# shellcheck shell=bash
# Sourced: spares a linter the files that it has accepted on this machine, in any checkout. INTERREX_TESTS=all checks every file.

# if_changed RULES COMMAND... -- FILE...: runs the command on the files that have not passed it with this content. The text RULES must
# hold whatever else decides the verdict, such as the tool's version and configuration.
if_changed() {
    local rules=$1 command=() passed=${XDG_CACHE_HOME:-$HOME/.cache}/interrex/linted sums files
    shift
    while [ "$1" != -- ]; do command+=("$1") && shift; done
    mkdir -p "$passed"
    find "$passed" -ignore_readdir_race -type f -mtime +30 -delete # each change of the rules leaves a file behind
    passed+=/$(sha256sum <<<"$rules ${command[*]}" | cut -c -32)
    touch "$passed"
    sums=$(sha256sum "$@") || return
    [ "${INTERREX_TESTS:-}" = all ] || sums=$(grep -vxFf "$passed" <<<"$sums") || return $(($? > 1)) # 1: all have passed
    mapfile -t files < <(cut -c 67- <<<"$sums")
    "${command[@]}" "${files[@]}" || return
    # A file that was saved meanwhile may not have been read as it was.
    comm -12 <(sort <<<"$sums") <(sha256sum "${files[@]}" | sort) >>"$passed"
}
