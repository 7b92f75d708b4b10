#!/bin/sh
# Runs a compiler's command without optimization or debug information, which take most of its time.
exec "$@" -O0 -g0
