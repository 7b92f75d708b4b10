#!/usr/bin/env bash
# `make add` with the real tools: add.sh [SHAPE]... Each project gets a build, another of the same version, and a new
# version. Then the checkout goes, and a clone of the project runs a job. tests/tooling/test_add.py has the refusals.
# shellcheck disable=SC2317 # claim calls the functions
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
[ $# -gt 0 ] || set -- uv pip poetry npm npm12 pnpm pnpm12 yarn1 yarn4 {uv,npm,pnpm,yarn1,yarn4}-workspace django
nestjs-module/smoke/locked.sh ../../tests/package/nest_git
mkdir "$work/bin"
tools=$root/tests/package/nest_git/node_modules
# A folder that is named after version 12 gets it.
cat >"$work/bin/npm" <<SH
#!/bin/sh
case \$PWD in */npm12*) exec "$tools/.bin/npm" "\$@" ;; esac
exec "$(command -v npm)" "\$@"
SH
cat >"$work/bin/pnpm" <<SH
#!/bin/sh
case \$PWD in */pnpm12*) exec node "$tools/pnpm12/bin/pnpm.mjs" "\$@" ;; esac
exec node "$tools/pnpm/bin/pnpm.cjs" "\$@"
SH
install_uv "$work/bin"
"$work/bin/uv" venv --quiet "$work/poetry" && "$work/bin/uv" pip install --quiet --python "$work/poetry" poetry==2.5.4
ln -s "$work/poetry/bin/poetry" "$work/bin/"
# Each project's lock file tells the two apart.
cat >"$work/bin/yarn" <<SH
#!/bin/sh
version=4 && ! grep -qs 'lockfile v1' yarn.lock ../../yarn.lock || version=1
exec node "$tools/yarn\$version/bin/yarn.js" "\$@"
SH
chmod +x "$work"/bin/{npm,pnpm,yarn}
export POETRY_VIRTUALENVS_IN_PROJECT=true YARN_GLOBAL_FOLDER=$work/yarn YARN_ENABLE_TELEMETRY=0 YARN_ENABLE_IMMUTABLE_INSTALLS=false
PATH=$work/bin:$PATH
# Every installation compiles the same sources in another folder.
export CC='ccache cc' CXX='ccache c++' CCACHE_NOHASHDIR=1 CCACHE_BASEDIR=$work CCACHE_IGNOREOPTIONS='-I*' CCACHE_DIR=$work/ccache
export CFLAGS='-O0 -g0' CXXFLAGS=-O0 XDG_CACHE_HOME=$work/cache XDG_DATA_HOME=$work/data
clone interrex

node_project() {
    printf '{\n\t"name": "shop",\n\t"version": "1.0.0",\n\t"scripts": { "install": "touch installed" }\n}\n' >package.json
    if [ "$1" = pnpm12 ]; then # its own manifest has a devEngines field, which rules out npm
        rm package.json && pnpm init --init-type commonjs && pnpm pkg set scripts.install='touch installed' || return
    fi
    "${1%%[0-9]*}" install
    cat >job.js <<'JS'
const election = new (require('interrex').Election)({ name: 'shop', url: 'memory:' });
election.every('report', 1000, () => {
  console.log(`the job ran on ${globalThis.build}`);
  election.stop();
}, { retry: false });
election.start();
JS
}
python_project() {
    cat >job.py <<'PY'
import threading
import interrex

ran = threading.Event()
with interrex.Election("shop", url="memory:") as election:
    election.every("report", 1, lambda run: ran.set(), retry=False)
    ran.wait()
print("the job ran on", interrex.BUILD)
PY
}
create_workspace() {
    case $1 in
    uv) printf '%s\n' '[tool.uv.workspace]' "members = [ # the shop's apps" '"apps/*"]' >pyproject.toml ;;
    pnpm) echo '{}' >package.json && echo "packages: ['apps/*']" >pnpm-workspace.yaml ;;
    *) echo '{ "private": true, "workspaces": ["apps/*"] }' >package.json ;;
    esac
    mkdir -p apps/api && cd apps/api || return
}
create() {
    local manager=${1%-*}
    printf '%s\n' node_modules .venv installed '*gz' .yarn '.pnp.*' >.gitignore
    git init --quiet
    [ "$manager" != yarn1 ] || echo '# yarn lockfile v1' >yarn.lock
    [ "$manager" != yarn4 ] || touch yarn.lock
    [ "$1" != yarn4-workspace ] || echo 'nodeLinker: node-modules' >.yarnrc.yml # the other has Plug'n'Play
    [ "$1" = "$manager" ] || create_workspace "$manager"
    case $manager in
    uv) python_project && uv init --name shop ;;
    pip) python_project && python -m venv .venv && printf '# no final newline' >requirements.txt ;;
    poetry) python_project && poetry init --no-interaction --name shop --python '>=3.15' && poetry lock ;;
    django) python_project && uv init --name shop && echo '{}' >package.json ;;
    *) node_project "$manager" ;;
    esac
}
install_locked() {
    case ${1%-*} in
    uv | django) uv sync --locked --no-cache --all-packages ;;
    pip) python -m venv .venv && .venv/bin/pip install --no-cache-dir -r requirements.txt ;;
    poetry) poetry install --no-root --no-cache ;;
    npm | npm12) CC=false npm ci --cache "$work/empty-cache" ;;
    pnpm | pnpm12) CC=false pnpm install --frozen-lockfile --store-dir "$work/empty-$1" ;;
    yarn1) CC=false yarn install --frozen-lockfile --cache-folder "$work/empty-$1" ;;
    yarn4) CC=false YARN_GLOBAL_FOLDER=$work/empty-$1 yarn install --immutable ;;
    esac
}
python_here() { "$(git rev-parse --show-toplevel)/.venv/bin/python" "$@"; }
run_job() {
    if [ -e .pnp.cjs ]; then yarn node job.js; elif [ -e job.js ]; then node job.js; else python_here job.py; fi
}
export -f python_here run_job
runs_on() { timeout 60 bash -c run_job | grep -x "the job ran on $1"; }
enter() { if [ -d "$1/apps/api" ]; then cd "$1/apps/api" || return; else cd "$1" || return; fi; }
make_add() { make -C "$work/interrex" add PROJECT="../${PWD#"$work/"}" "$@"; }
mark() {
    echo "globalThis.build = '$1';" >>"$work/interrex/bindings/node/index.js"
    echo "BUILD = '$1'" >>"$work/interrex/bindings/python/interrex/__init__.py"
}
add() { # add TOOL BUILD
    local given=()
    enter "$work/$1 shop" || exit 1
    [ "$1" != django ] || [ -d vendor ] || given=(WITH=uv) # an upgrade knows which
    claim "$1: make add, $2" make_add "${given[@]}"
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
    [ ! -e pyproject.toml ] || sed -i 's/"interrex"/"interrex[cron]"/' pyproject.toml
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
    enter "$work/$tool shop" || exit 1
    if [ -e job.py ]; then
        CC=false refused "$tool: a failed upgrade" 'as they were' make -C "$work/interrex" add PROJECT="$PWD"
        claim "$tool: changes no file" is_unchanged
        claim "$tool: and the job still runs" runs_on 'the same version again'
    fi
    add "$tool" 'a new version'
    [ "$tool" != uv-workspace ] || cd ../..
    claim "$tool: the earlier archive is gone" test "$(echo vendor/*)" = "$(echo vendor/interrex-99.0.0.*)"
done

for tool; do
    [[ $tool = *-workspace ]] || continue
    mkdir "$work/$tool shop/apps/web"
    cd "$work/$tool shop/apps/web" || exit 1
    if [ "$tool" = uv-workspace ]; then uv init --quiet --name web; else echo '{ "name": "web", "version": "1.0.0" }' >package.json; fi
    claim "$tool: a second member" make_add
    commit "$tool shop"
done

rm -rf "$work/interrex"
for tool; do
    cd "$work" || exit 1
    git clone --quiet "$tool shop" "clones/$tool"
    rm -rf "$tool shop"
    cd "clones/$tool" || exit 1
    claim "$tool: a clone installs without the checkout" install_locked "$tool"
    enter . || exit 1
    claim "$tool: and runs a job" runs_on 'a new version'
    if [ -e job.js ]; then
        claim "$tool: the project's own script has run" test -e installed
        claim "$tool: and ours was added once" grep -F '"interrex-compile --if-missing && touch installed"' package.json
    else
        claim "$tool: the extra was kept" python_here -c 'import cronsim'
    fi
done
