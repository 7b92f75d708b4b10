#!/usr/bin/env bash
# A release's npm packages, installed from a registry by npm, pnpm and Yarn. With DIST they are those of that folder. Without,
# packaging/npm.js packs the checkout's binaries for this platform and placeholders for the others, which are imitated.
# shellcheck disable=SC2016,SC2317 # claim calls the functions
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
here=$(node -p 'require("./bindings/node/native/platform.js").platform()')
if [ -z "${DIST:-}" ]; then
    export DIST=$work/dist
    for platform in linux-{x64,arm64}{,-musl} darwin-{x64,arm64} win32-x64; do
        mkdir -p "$DIST" "$work/prebuilds/$platform"
        command=$work/prebuilds/$platform/interrex
        [[ $platform != win32-* ]] || command=$command.exe
        echo 'exit 1' | tee "$work/prebuilds/$platform/interrex.node" >"$command"
        chmod +x "$command"
    done
    strip -o "$work/prebuilds/$here/interrex.node" build/Release/interrex.node
    strip -o "$work/prebuilds/$here/interrex" build/interrex
    claim 'the packages of a release' node packaging/npm.js --split "$work/prebuilds" "$DIST"
fi
# shellcheck source=matrix/cells.sh
. tests/package/matrix/cells.sh
# shellcheck source=registry/lib.sh
. tests/package/registry/lib.sh
claim 'the registry takes the packages' publish_all

tool() { printf '#!/bin/sh\nexec %s "$@"\n' "$2" >"$plain/$1" && chmod +x "$plain/$1"; }
tool npm "'$(command -v npm)'"
tool pnpm "node '$registry_tools/pnpm/bin/pnpm.cjs'"
tool yarn-1 "node '$registry_tools/yarn-1/bin/yarn.js'"
tool yarn-4 "node '$registry_tools/yarn-4/bin/yarn.js'"

echo 'Object.defineProperties(process, { platform: { value: "darwin" }, arch: { value: "arm64" } })' >"$work/mac.js"
on_a_mac() { plainly NODE_OPTIONS="--require=$work/mac.js" "$@"; }
platform_packages() { find . -name interrex.node | grep -oE '(linux|darwin|win32)-(x64|arm64)(-musl)?' | sort -u | xargs; }
works() { # works [RUNNER...]: the library and the command
    plainly "$@" node elect.cjs "${urls[@]}" || return
    if [ $# = 0 ]; then set -- node_modules/.bin/interrex; else set -- "$@" interrex; fi
    plainly "$@" run --name registry --url local: -- sh -c 'echo leads' | grep leads
}

manifests() {
    local archive
    for archive in "$DIST"/*.tgz; do tar -xOf "$archive" package/package.json; done
}
claim 'no package has an install script' test -z "$(manifests | grep -E '"((pre|post)?install|prepare)":')"

project npm
claim 'npm install interrex' plainly npm install interrex
claim 'it works' works
claim "it has the binaries of $here alone" test "$(platform_packages)" = "$here"
bytes=$(cat "$tarball" "$DIST/interrex-$here-$version.tgz" | wc -c)
claim "the two archives have $bytes bytes, under 6 MB" test "$bytes" -lt 6000000
claim 'the command needs no Node.js' bash -c '
    mkdir "$0/few" && ln -s "$1"/{dirname,readlink,uname} "$0/few" && PATH=$0/few node_modules/.bin/interrex --version' "$work" "$plain"
claim "and starts in a shell for another processor than Node.js's, as with Rosetta" bash -c '
    mkdir "$0/other" && echo "echo aarch64" >"$0/other/uname" && chmod +x "$0/other/uname"
    [ "$(uname -m)" = x86_64 ] || echo "echo x86_64" >"$0/other/uname"
    PATH=$0/other:$1 node_modules/.bin/interrex --version' "$work" "$plain"

project omitted
claim 'npm install --omit=optional' plainly npm install --omit=optional interrex
advice="npm install --no-save @interrex/$here@$version"
refused 'the library says what to install' "$advice" node elect.cjs local:
refused 'and so does the command' "$advice" node_modules/.bin/interrex --version
claim 'which works, under the same option' plainly sh -c "$advice --omit=optional"
claim 'then it works' works
claim 'and the project still installs on another platform' on_a_mac npm install

# from_a_mac NAME ADD LOCKED-INSTALL: a lock file that was written on macOS installs here.
from_a_mac() {
    project "$1"
    claim "$1 installs it on an imitated Mac" on_a_mac sh -c "$2"
    claim 'with the binaries for that' test "$(platform_packages)" = darwin-arm64
    [ "$1" != npm-lock ] || refused 'its node_modules, copied here, says what is wrong' 'from another platform' node elect.cjs local:
    rm -rf node_modules .yarn .pnp.*
    claim "$1 installs from that lock file" plainly sh -c "$3"
}
from_a_mac npm-lock 'npm install interrex' 'npm ci'
claim 'it works' works
from_a_mac pnpm 'pnpm add interrex' 'pnpm install --frozen-lockfile'
claim 'it works' works
from_a_mac yarn-1 'yarn-1 add interrex' 'yarn-1 install --frozen-lockfile'
claim 'it works' works
from_a_mac yarn-4 'echo >yarn.lock && yarn-4 add interrex' 'yarn-4 install --immutable'
claim "it works under Plug'n'Play" works yarn-4

# make test-windows runs that link, through npx.
project windows
claim 'npm install, as for Windows' plainly npm install --os=win32 --cpu=x64 interrex
claim 'links the command to the .exe' test node_modules/.bin/interrex-win -ef node_modules/@interrex/win32-x64/interrex.exe
