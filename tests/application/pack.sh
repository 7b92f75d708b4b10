#!/usr/bin/env bash
# Packs both npm packages as `make packages` does, but with the binaries of `make build`, which saves compiling them again.
set -euo pipefail
# shellcheck source=../../scripts/env.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../scripts/env.sh"
cd "$root"
archives=$root/build/application/archives
binaries=$archives/prebuilds/$(node -p 'require("./bindings/node/native/platform.js").platform()')
rm -rf "$archives"
mkdir -p "$binaries"
cp build/Release/interrex.node build/interrex "$binaries"
node packaging/npm.js "$archives/prebuilds" "$archives"
