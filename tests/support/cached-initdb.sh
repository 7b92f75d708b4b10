#!/bin/sh
# cached-initdb.sh INITDB -D data [OPTION...]: has the effect of that command, at a tenth of its cost.
# The first call keeps its result beside this script, so scripts/test.sh runs a copy in a temporary directory.
set -eu
cache=${0%/*}
[ -w "$cache" ] || exec "$@"
template=$cache/$(echo "$@" | cksum | cut -d ' ' -f 1)
(
    flock 9
    if [ ! -d "$template" ]; then
        "$@"
        rm -rf "$template.new"
        mv data "$template.new"
        mv "$template.new" "$template"
    fi
) 9>"$template.lock"
cp -a "$template" data

# Each cluster needs its own system identifier. pg_control begins with it, and pg_resetwal repairs the checksum and the WAL.
dd if=/dev/urandom of=data/global/pg_control bs=4 count=1 conv=notrunc status=none
exec "$(dirname "$(command -v "$1")")/pg_resetwal" --force data
