#!/usr/bin/env bash
# A clone in which nothing was built or fetched yet can be used from another project: packed, installed
# from its tarball, linked, and by pip. What a command can't do by itself, its error names.
. "$(dirname "$0")/lib.sh"
needs bindings/node/index.js bindings/python/interrex/__init__.py

# That it builds matters here, not how fast it is then.
export CFLAGS=-O0 CXXFLAGS=-O0 JOBS=max

elects='const election = new (require("interrex").Election)({ name: "clone", url: "memory:" });
    election.start(); election.lead(() => {}).then(() => election.stop())'
elected='import interrex
with interrex.Election("clone", url="memory:") as election, election.lead():
    pass'

clone node
claim 'npm pack brings in what it ships' env -C "$work/node" npm pack --silent --pack-destination "$work"
claim 'it left nothing but the archive' test "$(find "$work" -maxdepth 1 -name '*.tgz' | wc -l)" = 1
archive=$(find "$work" -maxdepth 1 -name 'interrex-*.tgz')
for file in third_party/hiredis/hiredis.c third_party/libev/ev.c third_party/libev/LICENSE third_party/llhttp/llhttp.c third_party/yyjson/LICENSE; do
    claim "the archive has $file" bash -c 'tar -tf "$1" | grep -qx "package/$2"' - "$archive" "$file"
done

project packed
claim 'npm install of the archive' env -C "$work/packed" npm install --silent "$archive"
claim 'which compiled nothing' test ! -e "$work/packed/node_modules/interrex/build"
claim 'and brought nothing else' test "$(ls "$work/packed/node_modules")" = interrex
refused 'without an addon, the error names the package itself' \
    "node $work/packed/node_modules/interrex/scripts/compile.js" env -C "$work/packed" node -e "$elects"
command=$(env -C "$work/packed" node -e "$elects" 2>&1 | grep -m 1 '^    node ')
claim 'and the command that builds it, which does' bash -c "${command:-false}"
claim 'then it elects' env -C "$work/packed" node -e "$elects"

clone unbuilt
project linking
claim 'npm install of the folder' env -C "$work/linking" npm install --silent --ignore-scripts ../unbuilt
refused 'a checkout that was not built says so' "make -C $work/unbuilt build" \
    env -C "$work/linking" node -e "$elects"
rm "$work/linking/node_modules/interrex"
ln -s "$root" "$work/linking/node_modules/interrex"
claim 'one that was built elects' env -C "$work/linking" node -e "$elects"

clone python
refused 'without the tools that fetch them, the error names the sources and a command' 'make bootstrap' \
    env -C "$work/python" PATH=/nowhere "$(command -v python)" setup.py --quiet egg_info
claim 'pip wheel of a clone' env -C "$work/python" pip wheel --quiet --no-deps --wheel-dir "$work/wheels" .
claim 'a fresh environment' python3 -m venv "$work/venv"
claim 'the wheel installs' "$work/venv/bin/pip" install --quiet --no-index "$work"/wheels/*.whl
claim 'and elects' env -C "$work/wheels" "$work/venv/bin/python" -c "$elected"

clone source
claim 'the source archive of a clone' env -C "$work/source" python -c \
    'import setuptools.build_meta as b; b.build_sdist("dist")'
claim 'it has the sources of others' bash -c 'tar -tf "$1"/dist/*.tar.gz | grep -q third_party/libev/ev.c' \
    - "$work/source"

clone path
claim 'pip install of a path' \
    "$work/venv/bin/pip" install --quiet --force-reinstall --no-deps "$work/path"
claim 'and elects' env -C "$work/wheels" "$work/venv/bin/python" -c "$elected"
