#!/usr/bin/env bash
# What is published for this kind of machine, made by the compiler that makes all of it: npm and pip install it without a
# compiler and without scripts, and it elects. `make install-matrix` tries the other machines, versions and managers.
. "$(dirname "$0")/lib.sh"
needs bindings/node/index.js nestjs-module/dist/cjs/index.js

target=$(node -p process.arch)
export DIST=${DIST:?names the packages; scripts/test.sh published builds them}
. tests/package/matrix/cells.sh
binaries=$DIST/interrex-linux-$target-$version.tgz
claim "the addon is in its platform's package" tar -tf "$binaries" package/{interrex,interrex.node,LICENSE.openssl}

looks() { # looks COMMAND: it reaches every store, by an OpenSSL and a libpq of its own
    local url
    for url in "${urls[@]}"; do
        grep 'no leader' <<<"$(plainly "$1" status --name nobody --url "$url" 2>&1)" || return 1
    done
    for url in "${urls[2]}" postgres://127.0.0.1:1/none; do
        ! grep -E 'lib(ssl|pq)\.so' <<<"$(plainly LD_DEBUG=files "$1" status --name nobody --url "$url" 2>&1)" || return 1
    done
}

# No link: the npm that `make` brings in looks for its files beside itself.
printf '#!/bin/sh\nexec "%s" "$@"\n' "$(command -v npm)" >"$plain/npm"
chmod +x "$plain/npm"
project npm
claim 'npm install' plainly npm install --offline "$tarball" "$binaries"
claim 'it elects' plainly node elect.cjs "${urls[@]}"
claim 'its command looks at elections' looks node_modules/.bin/interrex
claim 'its types are accepted' types
cp "$(find node_modules/@interrex -name interrex.node)" "$work/addon.node"
claim 'import' plainly node --input-type=module -e \
    'import { Election } from "interrex"; if (typeof Election !== "function") process.exit(1)'
claim 'the stand-in for node-raft-redis' plainly node --input-type=module -e \
    'import { Candidate } from "interrex/compat/node-raft-redis"; new Candidate({ redis: {} })'

cd "$root" || exit 1
tls() { # the system's OpenSSL would only be named once it is loaded
    node -e 'if (!require(".").versions.openssl) process.exit(1)' && node --test tests/node/backends/60-tls.test.js
}
INTERREX_ADDON=$work/addon.node claim 'it has an OpenSSL of its own, by which it reaches Redis' tls
postgres() { # likewise
    node -e 'if (!require(".").versions.libpq) process.exit(1)' && node --test tests/node/backends/20-postgres.test.js &&
        node --test --test-name-pattern='asks for the name' tests/node/backends/21-libpq.test.js
}
INTERREX_ADDON=$work/addon.node claim 'and a libpq of its own, by which it reaches PostgreSQL' postgres
claim 'which waits by poll(): select() ends at 1024 descriptors' bash -c '
    nm "$1" >"$0/symbols" 2>/dev/null && grep -qw "U poll" "$0/symbols" && ! grep -qw "U select" "$0/symbols"' \
    "$work" "build/packages/$target/libpq/libpq.a"
claim 'a fresh environment of Python' python3 -m venv "$work/venv"
project pip
claim 'pip install' plainly "$work/venv/bin/pip" install --quiet --no-index "$DIST/"*-abi3-*.whl
claim 'it elects' plainly "$work/venv/bin/python" elect.py "${urls[@]}"
claim 'its command looks at elections' looks "$work/venv/bin/interrex"
claim 'it has an OpenSSL and a libpq of its own' plainly "$work/venv/bin/python" -c \
    'import interrex; assert interrex.versions["openssl"] and interrex.versions["libpq"], interrex.versions'
cp "$(find "$work/venv" -name '_interrex*.so')" "$work/extension.so"
cp "$work/venv/bin/interrex" "$work/command"

cd "$work" || exit 1
exported() { nm -D --defined-only "$1" | awk '{ print $3 }' | sort | xargs; }
claim 'the addon exports what Node looks for, and nothing else' test "$(exported addon.node)" = \
    'napi_register_module_v1 node_api_module_get_api_version_v1'
claim 'the extension what Python looks for' test "$(exported extension.so)" = PyInit__interrex
for file in addon.node extension.so command; do
    claim "$file needs the C library alone, of glibc 2.28 or older" bash -c '
        readelf -d "$1" | grep NEEDED | grep -vE "lib(c|m|dl|pthread|rt)\.so|ld-linux" && exit 1
        newest=$(objdump -T "$1" | grep -o "GLIBC_[0-9.]*" | sort -uV | tail -n 1)
        [ "$(printf "%s\n" "$newest" GLIBC_2.28 | sort -V | tail -n 1)" = GLIBC_2.28 ]' - "$file"
done
