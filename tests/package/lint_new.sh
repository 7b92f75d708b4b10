#!/usr/bin/env bash
# Each check of scripts/lint-new.sh fails on a bad new file, and leaves older files alone.
. "$(dirname "$0")/lib.sh"

mkdir -p "$work"/tree/{core,tests,.github/workflows} .toolchain
cp -r scripts .clang-tidy "$work/tree"
cp core/flags.txt "$work/tree/core"
cp .github/workflows/ci.yml "$work/tree/.github/workflows"
ln -s "$root"/{.toolchain,node_modules} "$work/tree"
cd "$work/tree" || exit 1
export MYPY_CACHE_DIR=$work/mypy

bad() { # bad STEM: a faulty file in each language. The text differs by name, lest git take it for a renamed one.
    local name=${1//[^a-z]/}
    echo "int $name(int a) { return a == a; }" >"$1.c"
    printf '#!/bin/sh\ncd %s\nls\n' "$name" >"$1.sh"
    echo "exports.$name = (a) => a;" >"$1.js"
    echo "def $name(a): return a" >"$1.py"
}
bad old
bad moved
commit tree
LINT_BASE=$(git rev-parse HEAD)
export LINT_BASE

echo 'int rewritten(long b) { return b != b; }' >moved.c
commit tree
git mv moved.c core/moved.c
commit tree
git mv core/moved.c core/twice.c
git mv old.sh renamed.sh
echo '/* edited */' >>old.c
echo '#include "old.c" // NOLINT(bugprone-suspicious-include)' >good.c
printf '#!/bin/sh\nls\n' >good.sh
cat >good.js <<'JS'
require('./old.js');
// Node.js 26 has all of these.
exports.recent = [Promise.withResolvers(), Promise.try(() => 1), new Set().union(new Set()), [1].values().take(1)];
exports.latest = [Error.isError(1), new Map().getOrInsert(1, 2), Temporal.Now.instant(), new DisposableStack()];
JS
echo 'import old' >good.py
bad tests/untyped
rm tests/untyped.{c,sh}
claim 'good files, untyped tests, and old files that are edited, renamed or imported pass' scripts/lint-new.sh

echo 'int good(int a) { return a == a; }' >>good.c
bad committed
commit tree
bad 'not tracked'
bad tests/test
mv tests/test.sh tests/run
cp tests/test.c tests/header.h
sed -i 's/github.ref /github.no_such_thing /' .github/workflows/ci.yml

finds() { # finds CHECK COMPLAINT FILE...
    local file
    refused "$1 fails" "not ok - $1" scripts/lint-new.sh "$1"
    for file in "${@:3}"; do
        claim "$1 names $file" grep -E "${file}[:(].*$2" "$work/refused"
    done
}
finds clang-tidy misc-redundant-expression good.c committed.c 'not tracked.c' tests/test.c tests/header.h
finds shellcheck SC2164 committed.sh 'not tracked.sh' tests/run
finds tsc TS7006 committed.js 'not tracked.js'
finds mypy no-untyped-def committed.py 'not tracked.py'
finds actionlint no_such_thing ci.yml
refused 'a clone without the base commit' 'git fetch --unshallow' env -u LINT_BASE scripts/lint-new.sh
refused 'an unknown check' 'there is no check tidy' scripts/lint-new.sh tidy
