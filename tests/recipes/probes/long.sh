#!/bin/sh
# The job's body in the crontab recipe whose runs outlast their period. It ignores SIGTERM.
job=$1
note() { echo "$1 $job $INTERREX_TICK $MACHINE $(date +%s%3N)" >>journal; }
knows=unaware
trap 'knows=aborted' TERM
note start
if [ -e throw ]; then
    note threw
    exit 1
fi
steps=$(((INTERREX_TICK / 1000 + ${job#job0}) % 5 ? 1 : 11))
while [ $((steps -= 1)) -ge 0 ]; do
    # redis-cli hangs under libfaketime.
    case $(LD_PRELOAD='' redis-cli -u "$BROKER" --eval write.lua "{$job}:writes" "{$job}:fence" , \
        "$INTERREX_TICK" "$INTERREX_TOKEN") in
    FENCED*) note rejected ;;
    [1-9]*) note wrote ;;
    esac
    sleep 0.2
    note "$knows"
done
note end
