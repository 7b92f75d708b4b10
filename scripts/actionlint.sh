#!/usr/bin/env bash
# Runs actionlint, which Debian 12 does not package. It is built once, from the Go modules that
# scripts/actionlint/go.sum pins by hash.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/env.sh"

module=$root/scripts/actionlint
folder=$root/.toolchain/actionlint-$(cat "$module"/go.{mod,sum} | sha256sum | cut -c -12)
if [ ! -x "$folder/actionlint" ]; then
    # It reads a few small files, so optimising it would cost more time than it saves.
    "$root/scripts/go.sh" scripts/actionlint "$folder" -gcflags='all=-N -l -dwarf=false' -ldflags=-s tool >&2
fi
exec "$folder/actionlint" "$@"
