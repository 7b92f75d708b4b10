#!/usr/bin/env bash
# An application that esbuild bundles with the manual's setting shares prom-client's and node-cron's registries with Interrex.
# shellcheck disable=SC2016 # the backticks are Markdown
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
flock tests/package/registry nestjs-module/smoke/locked.sh ../../tests/package/registry
read -ra setting < <(grep -oP '^- esbuild: `\K[^`]*' docs/start/install.md)
claim "the loader's error gives the same setting" grep -qF -- "${setting[*]} (esbuild)" bindings/node/native/native.js

cd "$work" || exit 1
mkdir node_modules
ln -s "$root" node_modules/interrex
ln -s "$root"/node_modules/{prom-client,node-cron} node_modules/
cat >main.js <<'JS'
import { Election } from 'interrex';
import { prometheus } from 'interrex/metrics';
import { getTasks } from 'node-cron';
import { register } from 'prom-client';

prometheus();
const election = new Election({ name: 'bundled', url: 'memory:' });
election.start();
election.lead(async () => console.log(await register.metrics(), getTasks())).then(() => election.stop());
JS
for output in cjs:bundle.cjs esm:bundle.mjs; do
    claim "esbuild writes ${output#*:}" "$root/tests/package/registry/node_modules/.bin/esbuild" main.js --bundle --platform=node \
        --format="${output%:*}" --outfile="${output#*:}" "${setting[@]}"
    claim 'it exports the metrics' grep '^interrex_.*name="bundled"' <(node "${output#*:}")
    claim 'it imports the installed node-cron' grep -E '(require\(|from )"node-cron"' "${output#*:}"
done

banner=$(grep -oP -- '--banner:js`: `\K[^`]*' "$root/docs/start/install.md")
mkdir node_modules/@interrex
ln -s "$root/nestjs-module" node_modules/@interrex/nestjs
ln -s "$root/node_modules/@nestjs" node_modules/
cat >nest.js <<'JS'
import { LeaderElectionModule, LeaderElectionService } from '@interrex/nestjs';
import { NestFactory } from '@nestjs/core';

const module = LeaderElectionModule.forRoot({ name: 'bundled', url: 'memory:' });
const app = await NestFactory.createApplicationContext(module, { logger: false });
await app.get(LeaderElectionService).whenLeader();
console.log('leads');
await app.close();
JS
claim "esbuild writes a Nest application as an ES module" "$root/tests/package/registry/node_modules/.bin/esbuild" nest.js --bundle \
    --platform=node --format=esm --outfile=nest.mjs --banner:js="$banner" "${setting[@]}" \
    --external:{@nestjs/{microservices,websockets,platform-express},class-validator,class-transformer}
claim "it leads with the manual's banner" grep -x leads <(node nest.mjs)
