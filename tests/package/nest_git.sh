#!/usr/bin/env bash
# The manual's one command gives a Nest project both packages from a git URL, and so does its lock file: nest_git.sh [npm] [pnpm].
# shellcheck disable=SC2317 # claim calls the functions
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"
[ $# -gt 0 ] || set -- npm pnpm
nestjs-module/smoke/locked.sh ../../tests/package/nest_git
tools=$root/tests/package/nest_git/node_modules
PATH=$tools/.bin:$PATH
# Every installation compiles the same sources in another folder.
export CC='ccache cc' CXX='ccache c++' CCACHE_NOHASHDIR=1 CFLAGS=-O0 CXXFLAGS=-O0 npm_config_prefer_offline=true
export REPOSITORY=file://$work/repository

clone repository
commit repository

printed() { bash -ec "$(grep -E "^(SOURCE=|$1 .*path:nestjs-module)" "$root/docs/reference/packages.md")"; }
runs_a_job() {
    timeout 120 node --input-type=module - <<'JS' | grep -x 'the job ran'
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { LeaderElectionModule, LeaderInterval } from '@interrex/nestjs';

const ran = Promise.withResolvers();
class Reports {
  send() {
    ran.resolve('the job ran');
  }
}
const method = [Reports.prototype, 'send'];
const decorators = [LeaderInterval(1000, { name: 'work', retry: false })];
Object.defineProperty(...method, Reflect.decorate(decorators, ...method, Object.getOwnPropertyDescriptor(...method)));
class Application {}
const election = LeaderElectionModule.forRoot({ name: 'git', url: 'memory:', links: 'off' });
Module({ imports: [election], providers: [Reports] })(Application);
const application = await NestFactory.createApplicationContext(Application, { logger: ['error'] });
console.log(await ran.promise);
await application.close();
JS
}

for manager; do
    mkdir "$work/$manager"
    cd "$work/$manager" || exit 1
    env -C "$root" node -p 'const { devDependencies: dependencies } = require(process.argv[1]);
        JSON.stringify({ dependencies }, ["dependencies", "@nestjs/common", "@nestjs/core", "reflect-metadata", "rxjs"])' \
        "$root/nestjs-module/package.json" >package.json
    XDG_DATA_HOME=$work/first-store claim "$manager installs both packages" printed "$manager"
    claim 'a job runs' runs_a_job

    rm -rf node_modules
    locked=(npm ci --allow-git=root)
    [ "$manager" = npm ] || locked=(pnpm install --frozen-lockfile --store-dir "$work/empty-store")
    claim "$manager installs them from the lock file" "${locked[@]}"
    claim 'a job runs' runs_a_job
done
