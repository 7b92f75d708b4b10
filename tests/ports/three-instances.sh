#!/usr/bin/env bash
# Runs one of the README's jobs three times in the current folder: three-instances.sh COMMAND...
# Each instance is stopped after it has printed two ticks, so all three must lead in turn. No tick may be printed twice.
set -euo pipefail
logs=$(mktemp -d)
running=()
finish() {
    [ ${#running[@]} = 0 ] || kill "${running[@]}" 2>/dev/null || true
    wait
    tail -n +1 "$logs"/*
    rm -r "$logs"
}
trap finish EXIT

for instance in 0 1 2; do
    : >"$logs/$instance"
    "$@" >"$logs/$instance" 2>&1 &
    running[instance]=$!
done
while [ ${#running[@]} != 0 ]; do
    [ $SECONDS -lt 180 ] || { echo 'an instance has not taken over' && exit 1; }
    for instance in "${!running[@]}"; do
        kill -0 "${running[instance]}"
        [ "$(grep -c '^sending invoices' "$logs/$instance")" -ge 2 ] || continue
        kill "${running[instance]}"
        unset "running[$instance]"
    done
    sleep 0.1
done
wait
repeated=$(grep -h '^sending invoices' "$logs"/* | sort | uniq -d)
[ -z "$repeated" ] || { echo "repeated: $repeated" && exit 1; }
