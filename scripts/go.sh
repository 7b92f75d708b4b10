#!/usr/bin/env bash
# go.sh MODULE [FOLDER [ARGUMENT...]]: builds the programs of the Go module in that folder into .toolchain/bin, or into FOLDER with
# these arguments of `go install`. They are what we are tested on and compared with; go.sum pins all that they are made of.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/env.sh"
module=$root/$1 arguments=("${@:3}")

# An older Go fetches the compiler that go.mod names. Debian 12's is too old for that.
export GOBIN=${2:-$root/.toolchain/bin} GOTOOLCHAIN=auto CGO_ENABLED=0
if [[ $(go -C "$module" env GOTOOLCHAIN 2>/dev/null) != auto ]]; then
    "$root/scripts/next-debian.sh" "$root/.toolchain/go" golang-1.24-{go,src}
    PATH=$root/.toolchain/go/usr/lib/go-1.24/bin:$PATH
fi
echo "go: the programs of $1 (the first time this takes minutes)"
go -C "$module" install -trimpath -buildvcs=false "${arguments[@]:-./...}"
