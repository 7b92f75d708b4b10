#!/usr/bin/env bash
# Follows the README from `nest new` to a job that runs once on three instances. The macOS workflow runs it with Apple's tools, and
# tests/package/stock_mac.sh on Linux. It needs Node.js and Redis.
set -euo pipefail
cd "$(dirname "$0")/../.."
root=$PWD
work=$(mktemp -d)
free_port() { python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])'; }
pinned() { node -p "'$1@' + require(process.argv[1]).dependencies['$1']" "$root/tests/application/package.json"; }
port=$(free_port)
redis-server --bind 127.0.0.1 --port "$port" --save '' --dir "$work" >"$work/redis.log" &
redis=$!
trap 'kill $redis; rm -rf "$work"' EXIT

cd "$work"
npx --yes -p "$(pinned @nestjs/cli)" -p "$(pinned @nestjs/schematics)" nest new shop --no-interactive --skip-install
cd shop
cp "$root"/tests/application/{package-lock.json,support/loopback.cjs} .
npm install
make -C "$root" add PROJECT="$PWD"

npm install @nestjs/schedule
npm install "@nestjs/bullmq@$(npx nest -v | cut -d. -f1)" bullmq ioredis
for module in reminders billing; do
    npx nest generate module $module
    awk -v first="// $module.module.ts" '$0 == first { on = 1 } on && /^```/ { exit } on' "$root/README.md" |
        sed "s|redis://localhost|redis://127.0.0.1:$port|" >src/$module/$module.module.ts
done
sed 's/await app.listen/app.enableShutdownHooks(); &/' src/main.ts >main.ts
mv main.ts src/
npm run build

# The generated project's telemetry gets a closed port, and loopback.cjs refuses other hosts.
OBSERVE_ENDPOINT=http://127.0.0.1:$(free_port) CONNECTIONS=connections NODE_OPTIONS='-r ./loopback.cjs' PORT=0 \
    "$root/tests/ports/three-instances.sh" node dist/main.js
