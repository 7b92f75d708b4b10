#!/usr/bin/env bash
# go.sh MODULE: builds the programs of the Go module in that folder into .toolchain/bin. They are what we are tested on and
# compared with; go.sum pins all that they are made of. The compiler comes from the next release of Debian.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/env.sh"
version=1.24

"$root/scripts/next-debian.sh" "$root/.toolchain/go" "golang-$version-go" "golang-$version-src"
export GOROOT=$root/.toolchain/go/usr/lib/go-$version GOBIN=$root/.toolchain/bin GOTOOLCHAIN=local CGO_ENABLED=0
echo "go: the programs of $1 (the first time this takes minutes)"
"$GOROOT/bin/go" -C "$root/$1" install -trimpath -buildvcs=false ./...
