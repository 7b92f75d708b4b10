#!/usr/bin/env bash
# All three builds compile by one list of flags, core/flags.txt, as the commands show that they give; and
# the check of that can fail.
. "$(dirname "$0")/lib.sh"

for build in cmake node python; do
    claim "$build compiles with core/flags.txt" scripts/check_flags.py "$build"
    # What follows tests the comparison, which is the same for each build.
    [ "$build" = "$(share cmake "$build")" ] || continue
    { cat core/flags.txt && echo 'own -DPLANTED'; } >"$work/flags.txt"
    refused "$build: a flag that is not given is missed" 'core/engine/record.c: '"$build"' compiles it without -DPLANTED' \
        scripts/check_flags.py "$build" "$work/flags.txt"
    sed 's/-fno-strict-aliasing/-fstrict-aliasing/' core/flags.txt >"$work/flags.txt"
    refused "$build: one that is given otherwise is missed" 'libev/ev.c: '"$build"' compiles it without -fstrict-aliasing' \
        scripts/check_flags.py "$build" "$work/flags.txt"
done
claim 'no build says a flag of the list for itself' bash -c \
    '! grep -nE -- "-fno-strict-aliasing|-fvisibility|-std=c23|EV_(STANDALONE|USE)|_GNU_SOURCE|NDEBUG" \
        CMakeLists.txt cmake/*.cmake binding.gyp setup.py'
