#!/usr/bin/env bash
# Builds the manual and the API references into build/site. The generators are locked separately from the
# development tools and live in .toolchain/site, so that `make build` and CI never install them.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../env.sh"
cd "$root"
tools=.toolchain/site
pages=build/site-source/pages

want=$(cat scripts/site/{requirements.txt,package-lock.json} | sha256sum)
if [ "$(cat $tools/.stamp 2>/dev/null)" != "$want" ]; then
    echo "docs: generators into $tools"
    python3 -m venv --clear $tools
    $tools/bin/pip install --quiet --require-hashes --only-binary :all: -r scripts/site/requirements.txt
    cp scripts/site/package{,-lock}.json $tools
    (cd $tools && npm ci --silent --ignore-scripts)
    echo "$want" >$tools/.stamp
fi

rm -rf build/site build/site-source
mkdir -p $pages/api
cp scripts/site/site.css $pages
cp $tools/node_modules/@mermaid-js/tiny/dist/mermaid.tiny.js $pages/mermaid.js

echo "docs: API references"
typedoc() { $tools/node_modules/.bin/typedoc --options scripts/site/typedoc.json "$@"; }
typedoc --name interrex --tsconfig tsconfig.json --out $pages/api/node \
    bindings/node/{index,bull,bullmq,fence,metrics,node-cron,sources,status,testing,compat/node-raft-redis,compat/raftq}.d.ts
typedoc --name @interrex/nestjs --tsconfig nestjs-module/tsconfig.json --out $pages/api/nestjs \
    nestjs-module/src/{index,queue,schedule,terminus,compat/*/index}.ts
doxygen scripts/site/Doxyfile

echo "docs: pages"
scripts/site/stage.py build/site-source
$tools/bin/zensical build --strict --config-file build/site-source/mkdocs.yml
mv build/site-source/site build/site
echo "docs: to read it, run python3 -m http.server --bind 127.0.0.1 --directory build/site"
