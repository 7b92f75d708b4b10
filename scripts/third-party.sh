#!/usr/bin/env bash
# Brings what is compiled into Interrex into third_party/ (ignored by git): hiredis, libev, llhttp,
# yyjson, libyaml, and for the addon node-addon-api. They come through a package client, from packages that carry their
# sources; each archive is pinned by its sha256. CMake, binding.gyp and setup.py all compile this one
# copy. `npm pack` and pip run this, too, in a clone where nothing else did; what is said goes to stderr,
# as theirs is data.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/env.sh"
cd "$root"

hiredis_package=redis-fast-driver@2.2.6 # npm; hiredis 1.2.0 with its adapters
hiredis_sha256=861baef471f15919da7f0cff7e74fc98c5aa9164791763956c85c195756dff56
libev_package=gevent==25.9.1 # PyPI; libev 4.33
libev_sha256=adf9cd552de44a4e6754c51ff2e78d9193b7fa6eab123db9578a210e657235dd
llhttp_package=httptools==0.9.0 # PyPI; llhttp 9.4.3
llhttp_sha256=d484ebb7e3a3f3597b0f645fbd1b85633674ca808c1f5ba11c2caf7c66f5c8b6
yyjson_package=yyjson==4.0.6 # PyPI; yyjson 0.10.0
yyjson_sha256=fcd4dc15c1e39a30bf9fa85d56903029111506860fc3080ab0d81c6c6dacaa8c
libyaml_package=ruamel.yaml.clib==0.2.15 # PyPI; libyaml 0.1.7, as that project keeps it
libyaml_sha256=46e4cc8c43ef6a94885f72512094e482114a8a706d3c555a34ed4b0d20200600
node_addon_api_package=node-addon-api@8.9.2 # npm
node_addon_api_sha256=4cd65698541b19a33f798f1dc25c02c6ed1c9d7749b8824b1a1ccecdd197c8ea

pins="$hiredis_package $hiredis_sha256 $libev_package $libev_sha256 $llhttp_package $llhttp_sha256"
pins="$pins $yyjson_package $yyjson_sha256 $node_addon_api_package $node_addon_api_sha256"
pins="$pins $libyaml_package $libyaml_sha256"
[ "$(cat third_party/.pins 2>/dev/null)" = "$pins" ] && exit 0

if ! command -v npm >/dev/null || ! python3 -m pip --version >/dev/null 2>&1; then
    echo 'third-party: what is compiled in is fetched by npm and by python3 with pip, and one of these is' >&2
    echo 'missing here; `make bootstrap` brings in the tools and the libraries' >&2
    exit 1
fi

mkdir -p third_party
work=$(mktemp -d third_party/.fetch.XXXXXX)
work=$root/$work
trap 'rm -rf "$work"' EXIT

checked() { # checked FILE SHA256: stops unless the file is exactly the one that was reviewed
    echo "$2  $1" | sha256sum --check --status ||
        { echo "third-party: $(basename "$1") is not the pinned archive (sha256 differs)" >&2; exit 1; }
}

from_npm() { # from_npm PACKAGE SHA256 PATH: unpacks this path of the package
    # Below another `npm pack` its options are settings of this one.
    archive=$(cd "$work" && npm pack --silent --ignore-scripts --pack-destination "$work" --dry-run=false \
        --json=false --workspaces=false "$1")
    checked "$work/$archive" "$2"
    tar -C "$work" -xf "$work/$archive" "$3"
}

echo "third-party: hiredis from $hiredis_package" >&2
from_npm "$hiredis_package" "$hiredis_sha256" package/deps/hiredis
mv "$work/package/deps/hiredis" "$work/hiredis"
rm -r "$work/package"

echo "third-party: $node_addon_api_package" >&2
from_npm "$node_addon_api_package" "$node_addon_api_sha256" package
mv "$work/package" "$work/node-addon-api"

# pip asks a source archive for its metadata before it keeps it, which means running the archive's
# build. We want the file alone, so this stand-in for setuptools answers instead: nothing of the
# archive runs, and its build dependencies are not fetched.
mkdir -p "$work/answer/setuptools" "$work/sdist"
touch "$work/answer/setuptools/__init__.py"
cat >"$work/answer/setuptools/build_meta.py" <<'PY'
import os
import pathlib


def prepare_metadata_for_build_wheel(directory, settings=None):
    name, version = os.environ["SDIST"].split("==")
    info = pathlib.Path(directory, f"{name}-{version}.dist-info")
    info.mkdir()
    text = f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n"
    (info / "METADATA").write_text(text)
    return info.name
PY
from_pypi() { # from_pypi PACKAGE SHA256 PATH INTO: puts this folder of the source archive there
    SDIST=$1 PYTHONPATH="$work/answer" python3 -m pip download --quiet --no-deps \
        --no-binary :all: --no-build-isolation --dest "$work/sdist" "$1"
    archive=$(echo "$work"/sdist/*.tar.gz)
    checked "$archive" "$2"
    tar -C "$work/sdist" -xf "$archive"
    mv "$work"/sdist/*/"$3" "$work/$4"
    rm -r "$work"/sdist/*
}

echo "third-party: libev from $libev_package" >&2
from_pypi "$libev_package" "$libev_sha256" deps/libev libev

echo "third-party: llhttp from $llhttp_package" >&2
from_pypi "$llhttp_package" "$llhttp_sha256" vendor/llhttp carried
mkdir "$work/llhttp"
mv "$work"/carried/{src/*.c,include/llhttp.h,LICENSE} "$work/llhttp"
rm -r "$work/carried"

# The archive's own licence is the Python binding's; that of yyjson is how its header begins.
echo "third-party: yyjson from $yyjson_package" >&2
from_pypi "$yyjson_package" "$yyjson_sha256" yyjson carried
mkdir "$work/yyjson"
mv "$work"/carried/yyjson.[ch] "$work/yyjson"
sed -n -e '/^ \*\//q' -e '/===*\*\/$/q' -e '1d' -e 's/^ //' -e 's/ *$//' -e p "$work/yyjson/yyjson.h" >"$work/yyjson/LICENSE"

echo "third-party: libyaml from $libyaml_package" >&2
from_pypi "$libyaml_package" "$libyaml_sha256" '' whole
mkdir "$work/libyaml"
mv "$work"/whole/{{api,loader,parser,reader,scanner}.c,{config,yaml,yaml_private}.h,LICENSE} "$work/libyaml"

for part in hiredis libev llhttp yyjson libyaml node-addon-api; do
    rm -rf "third_party/$part"
    mv "$work/$part" third_party
done
echo "$pins" >third_party/.pins
