#!/usr/bin/env bash
# The npm package: what is in it, and how it resolves under every module system. clean_clone.sh builds it,
# published.sh uses it.
. "$(dirname "$0")/lib.sh"
needs bindings/node/index.js build/Release/interrex.node

claim 'npm pack' bash -c 'npm pack --silent --pack-destination "$1"' - "$work"
archive=$(find "$work" -name 'interrex-*.tgz')
listing=$(tar -tf "$archive")
for file in bindings/node/index.js bindings/node/index.d.ts \
    bindings/node/interrex.bin bindings/node/election/schema.js bindings/node/compat/node-raft-redis.js \
    bindings/node/compat/node-raft-redis.mjs bindings/node/compat/node-raft-redis.d.ts \
    bindings/node/compat/node-raft-redis.d.mts bindings/node/compat/raftq.js bindings/node/fence.js bindings/node/fence/http.js core/fence/fence_mysql.sql bindings/node/binding.gyp core/medium/registry.c core/flags.txt core/medium/postgres/sql/schema.sql \
    third_party/libev/ev.c third_party/libev/LICENSE third_party/hiredis/COPYING third_party/llhttp/llhttp.c third_party/yyjson/LICENSE third_party/libyaml/config.h LICENSE THIRD_PARTY.md README.md; do
    claim "the package has $file" grep -qx "package/$file" <<<"$listing"
done
claim 'it has no tests and no built files' bash -c '! grep -E "^package/(tests|build|nestjs)|/(dist|__pycache__)/" <<<"$1"' \
    - "$listing"
claim 'it has no binding.gyp at its root, which installers would build or refuse' \
    bash -c '! grep -qx package/binding.gyp <<<"$1"' - "$listing"
claim 'it installs everywhere, without dependencies and scripts of an installation' node -e '
    const { dependencies, os, cpu, scripts } = require("./package.json")
    const installs = Object.keys(scripts).filter((name) => /^(pre|post)?install$|^prepare$/.test(name))
    if (dependencies || os || cpu || installs.length) process.exit(1)'
mkdir -p "$work/node_modules/.bin"
ln -s "$root/bindings/node/interrex.bin" "$work/node_modules/.bin/interrex"
claim 'its command is the program that was built here, also by a link' \
    bash -c '[ "$("$1/node_modules/.bin/interrex" --version)" = "$(build/interrex --version)" ]' - "$work"
claim 'publint' publint --strict "$archive"
claim 'types resolve under every moduleResolution, node10 among them' attw --no-emoji "$archive"
