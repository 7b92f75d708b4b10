#!/usr/bin/env bash
# Packs the Windows packages and installs them in build/windows, for tests under Wine:
#   node_modules, site-packages    the npm packages and the wheel
#   nest                           tests/ports/nest/app.js, with the npm packages and a locked Nest
set -euo pipefail
# shellcheck source=env.sh
. "$(dirname "${BASH_SOURCE[0]}")/env.sh"
cd "$root"
home=$root/build/windows
export DIST=$home/dist

packaging/run --split win32-x64
rm -rf "$home"/{nest,node_modules,site-packages/interrex*,site-packages/bin/interrex.exe}
mkdir -p "$home/nest"
# --force, because the platform's package is not for Linux.
echo '{ "private": true }' >"$home/package.json"
npm install --prefix "$home" --silent --offline --no-save --legacy-peer-deps --force "$DIST"/*.tgz
pip install --quiet --no-index --no-compile --upgrade --platform win_amd64 --only-binary :all: --target "$home/site-packages" \
    --find-links "$DIST" interrex

cp tests/nest-apps/12/package{,-lock}.json tests/ports/nest/app.js "$home/nest/"
npm install --prefix "$home/nest" --silent --prefer-offline --ignore-scripts --force "$DIST"/*.tgz
