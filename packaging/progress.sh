# shellcheck shell=bash
# Sourced by the scripts that compile: reports a long build in a few lines, on a terminal and in a log alike.

# progress NAME LOG PATTERN [TOTAL]: appends its input to LOG, and prints each fifth of the lines that match the glob PATTERN.
# Without TOTAL, each such line starts with it, as Ninja's do under NINJA_STATUS='%t '.
progress() {
    local line total=${4:-} count=0 shown=0
    while IFS= read -r line; do
        printf '%s\n' "$line" >&3
        # shellcheck disable=SC2053 # the pattern is a glob
        [[ $line = $3 ]] || continue
        [ -n "${4:-}" ] || total=${line%% *}
        count=$((count + 1))
        if [ "$total" -ge 20 ] && [ $shown -lt 5 ] && [ $((count * 5 / total)) -gt $shown ]; then
            shown=$((shown + 1))
            echo "packages: $1 $((shown * 20))%"
        fi
    done 3>>"$2"
}

# compile_modules NAME GOAL...: runs Ninja in build/packages/NAME, and shows its output only if it fails.
compile_modules() {
    local folder=build/packages/$1
    rm -f "$folder/log"
    NINJA_STATUS='%t step ' ninja -C "$folder" -j "$(cores)" "${@:2}" 2>&1 | progress "$1: Interrex" "$folder/log" '[0-9]* step *' ||
        { grep -v '^[0-9]* step ' "$folder/log" >&2; return 1; }
}
