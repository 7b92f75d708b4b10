#!/usr/bin/env bash
# The ways from git that take a step by hand: with install scripts disabled, and with the Nest module packed by npm alone.
. "$(dirname "$0")/lib.sh"
export CFLAGS=-O0 CXXFLAGS=-O0 npm_config_prefer_offline=true

clone repository
commit repository
refused 'without Python, the error lists the tools' 'compiling needs GCC 14' \
    env PATH=/nowhere "$(command -v node)" "$work/repository/scripts/compile.js"

project 'no scripts'
cd "$work/no scripts" || exit 1
claim 'npm install --ignore-scripts' npm install --ignore-scripts "git+file://$work/repository"
refused 'the command says how to compile it' scripts/compile.js node_modules/.bin/interrex --version
advice=$(node -e 'try { new (require("interrex").Election)({ name: "git", url: "memory:" }) }
    catch (error) { console.log(error.message) }' | tail -n 1)
claim "the library's error ends with a command that succeeds" bash -c "${advice:-false}"
claim 'then the library elects' test "$(node -e '
    const election = new (require("interrex").Election)({ name: "git", url: "memory:" });
    election.start();
    election.lead(() => console.log("leads")).then(() => election.stop())')" = leads
claim 'and so does the command' test "$(node_modules/.bin/interrex run --name git --url memory: -- echo leads)" = leads

project nest
cd "$work/nest" || exit 1
mapfile -t nest < <(node -p 'const { devDependencies: pins } = require(process.argv[1]);
    ["@nestjs/common", "@nestjs/core"].map((name) => name + "@" + pins[name]).join("\n")' "$root/nestjs-module/package.json")
claim 'a Nest application' npm install "${nest[@]}"
# shellcheck disable=SC2016 # the inner shell expands them
claim 'npm ci and npm pack in a clone' env REPOSITORY="file://$work/repository" bash -ec '
    git clone "$REPOSITORY" ../interrex
    (cd ../interrex && npm ci && npm pack . ./nestjs-module --pack-destination "$OLDPWD")
    npm install ./interrex-*.tgz'
rm -rf "$work/interrex"
claim 'the Nest module elects, without the clone' test "$(timeout 120 node --input-type=module -e '
    import { NestFactory } from "@nestjs/core";
    import { LeaderElectionModule, LeaderElectionService } from "@interrex/nestjs";
    const module = LeaderElectionModule.forRoot({ name: "git", url: "memory:" });
    const application = await NestFactory.createApplicationContext(module, { logger: false });
    await application.get(LeaderElectionService).election.whenLeader();
    console.log("leads");
    await application.close()')" = leads
