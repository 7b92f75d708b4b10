#!/usr/bin/env bash
# The manual's Next.js recipe, run from its standalone output alone: next.sh [{local,release}-{webpack,turbopack}]...
# A local archive has the addon inside, and a release has it in a platform package.
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
[ $# -gt 0 ] || set -- {local,release}-{webpack,turbopack}
export NEXT_TELEMETRY_DISABLED=1
nestjs-module/smoke/locked.sh ../../tests/package/next
here=$(node -p 'require("./bindings/node/native/platform.js").platform()')
version=$(node -p 'require("./package.json").version')
mkdir -p "$work"/{prebuilds/"$here",local,release}
strip -o "$work/prebuilds/$here/interrex.node" build/Release/interrex.node
claim 'a local archive' node packaging/npm.js "$work/prebuilds" "$work/local"
claim "a release's archives" node packaging/npm.js --split "$work/prebuilds" "$work/release"

project application
cd "$work/application" || exit 1
cp -al "$root/tests/package/next/node_modules" . 2>/dev/null || cp -a "$root/tests/package/next/node_modules" .
for file in next.config.mjs instrumentation.js jobs.js; do
    sed -n "\\,^// $file\$,,/^\`\`\`/p" "$root/docs/start/deploying.md" | sed '$d' >"$file"
done
sed -i "s/60_000/1000/; s/name: 'billing'/links: 'off', drainLimit: 60_000, &/" jobs.js
cat >report.js <<'JS'
import { once } from 'node:events';

export async function sendReport() {
  process.send('the job runs');
  await once(process, 'message');
}
JS
mkdir -p app/export
cat >app/export/route.js <<'JS'
export async function POST(request) {
  process.send('the request runs');
  const text = await request.text();
  return Response.json(await globalThis.election.withLock('export', () => text));
}
JS

unpack() { mkdir -p "node_modules/$1" && tar -xf "$2" --strip-components=1 -C "node_modules/$1"; }
for variant; do
    kind=${variant%-*}
    rm -rf node_modules/{,@}interrex .next "$work/image"
    unpack interrex "$work/$kind/interrex-$version.tgz"
    [ "$kind" = local ] || unpack "@interrex/$here" "$work/release/interrex-$here-$version.tgz"
    claim "$variant: it builds" node_modules/.bin/next build "--${variant#*-}"
    mv .next/standalone "$work/image"
    rm -rf node_modules/{,@}interrex
    claim 'a signal lets a job and a request finish' node "$root/tests/package/next/drains.js" "$work/image/server.js"
    find "$work/image" -name interrex.node -delete
    refused 'without the addon, the error names the fix' 'Install and build the application' \
        node -e "new (require('$work/image/node_modules/interrex').Election)({ name: 'a', url: 'memory:' })"
done
