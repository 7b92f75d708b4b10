#!/usr/bin/env bash
# `make add` with the real tools: add.sh [uv] [pip] [npm] [pnpm]. Each project gets a build, another of the same version, and a new
# version. Then the checkout goes, and a clone of the project runs a job. tests/tooling/test_add.py has the refusals.
# shellcheck disable=SC2317 # claim calls the functions
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
[ $# -gt 0 ] || set -- uv pip npm pnpm
nestjs-module/smoke/locked.sh ../../tests/package/nest_git
mkdir "$work/bin"
ln -s "$root/tests/package/nest_git/node_modules/.bin/pnpm" "$work/bin/"
install_uv "$work/bin"
PATH=$work/bin:$PATH
# Every installation compiles the same sources in another folder.
export CC='ccache cc' CXX='ccache c++' CCACHE_NOHASHDIR=1 CCACHE_BASEDIR=$work CCACHE_IGNOREOPTIONS='-I*' CCACHE_DIR=$work/ccache
export CFLAGS='-O0 -g0' CXXFLAGS=-O0 XDG_CACHE_HOME=$work/cache XDG_DATA_HOME=$work/data
clone interrex

node_project() {
    printf '{\n\t"name": "shop",\n\t"scripts": { "install": "touch installed" }\n}\n' >package.json
    "$1" install
    cat >job.js <<'JS'
const election = new (require('interrex').Election)({ name: 'shop', url: 'memory:' });
election.every('report', 1000, () => {
  console.log(`the job ran on ${globalThis.build}`);
  election.stop();
});
election.start();
JS
}
python_project() {
    cat >job.py <<'PY'
import threading
import interrex

ran = threading.Event()
with interrex.Election("shop", url="memory:") as election:
    election.every("report", 1, lambda run: ran.set())
    ran.wait()
print("the job ran on", interrex.BUILD)
PY
}
create() {
    printf '%s\n' node_modules .venv installed '*gz' >.gitignore
    git init --quiet
    case $1 in
    uv) python_project && uv init --name shop ;;
    pip) python_project && python -m venv .venv && printf '# no final newline' >requirements.txt ;;
    *) node_project "$1" ;;
    esac
}
install_locked() {
    case $1 in
    uv) uv sync --locked --no-cache ;;
    pip) python -m venv .venv && .venv/bin/pip install --no-cache-dir -r requirements.txt ;;
    npm) CC=false npm ci --cache "$work/empty-cache" ;;
    pnpm) CC=false pnpm install --frozen-lockfile --store-dir "$work/empty-store" ;;
    esac
}
runs_on() { if [ -e job.js ]; then timeout 60 node job.js; else timeout 60 .venv/bin/python job.py; fi | grep -x "the job ran on $1"; }
mark() {
    echo "globalThis.build = '$1';" >>"$work/interrex/bindings/node/index.js"
    echo "BUILD = '$1'" >>"$work/interrex/bindings/python/interrex/__init__.py"
}
add() { # add TOOL BUILD
    cd "$work/$1 shop" || exit 1
    claim "$1: make add, $2" make -C "$work/interrex" add PROJECT="../$1 shop"
    claim "$1: a job runs on it" runs_on "$2"
    commit "$1 shop"
}
is_unchanged() { ! git status --porcelain | grep .; }

mark 'the first build'
for tool; do
    mkdir "$work/$tool shop"
    cd "$work/$tool shop" || exit 1
    claim "$tool: a new project" create "$tool"
    add "$tool" 'the first build'
    [ "$tool$1" != uvuv ] || claim 'a Python project needs no addon' test ! -e "$work/interrex/build/packages/native"
    [ "$tool" != uv ] || sed -i 's/"interrex"/"interrex[cron]"/' pyproject.toml
    [ "$tool" != pip ] || sed -i 's/\.tar\.gz$/&[cron]/' requirements.txt
done
claim 'no project needs the Nest module' test ! -e "$work/interrex/node_modules"
claim 'or a wheel' test ! -e "$work/interrex/build/packages/native/python/_interrex.abi3.so"

mark 'the same version again'
for tool; do add "$tool" 'the same version again'; done

mark 'a new version'
sed -i -E 's/(project\(interrex VERSION) [^ ]+/\1 99.0.0/' "$work/interrex/CMakeLists.txt"
"$work/interrex/scripts/copy_version.py"
for tool; do
    cd "$work/$tool shop" || exit 1
    if [ -e job.py ]; then
        CC=false refused "$tool: a failed upgrade" 'as they were' make -C "$work/interrex" add PROJECT="$PWD"
        claim "$tool: changes no file" is_unchanged
        claim "$tool: and the job still runs" runs_on 'the same version again'
    fi
    add "$tool" 'a new version'
    claim "$tool: the earlier archive is gone" test "$(echo vendor/*)" = "$(echo vendor/interrex-99.0.0.*)"
done

rm -rf "$work/interrex"
for tool; do
    cd "$work" || exit 1
    git clone --quiet "$tool shop" "clones/$tool"
    rm -rf "$tool shop"
    cd "clones/$tool" || exit 1
    claim "$tool: a clone installs without the checkout" install_locked "$tool"
    claim "$tool: and runs a job" runs_on 'a new version'
    if [ -e job.js ]; then
        claim "$tool: the project's own script has run" test -e installed
        claim "$tool: and ours was added once" grep -F '"interrex-compile --if-missing && touch installed"' package.json
    else
        claim "$tool: the extra was kept" .venv/bin/python -c 'import cronsim'
    fi
done
