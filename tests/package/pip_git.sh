#!/usr/bin/env bash
# `pip install` or `uv add` of a git URL gives a working library and command, built by setup.py alone and without npm.
. "$(dirname "$0")/lib.sh"
export CFLAGS='-O0 -g0 -Werror'

clone repository
commit repository
cd "$work" || exit 1
mkdir broken
ln -s /bin/false broken/npm
claim 'a fresh environment' python3 -m venv venv
refused 'an old compiler is named' 'does not know C23' env CC=false venv/bin/pip install "git+file://$work/repository"
PATH=$work/broken:$PATH claim 'pip install of a git URL' venv/bin/pip install "git+file://$work/repository"
claim 'the library elects' test "$(venv/bin/python -c 'import interrex
with interrex.Election("git", url="memory:") as election, election.lead():
    print("leads")')" = leads
claim 'the command elects' test "$(venv/bin/interrex run --name git --url memory: -- echo leads)" = leads
claim "Django's command finds the watchdog without PATH" test "$(PATH=/nowhere venv/bin/python -c \
    'from interrex.django._program import find_program; print(find_program())')" -ef venv/bin/interrex

install_uv "$work"
claim 'uv init' ./uv init shop
PATH=$work/broken:$PATH claim 'uv add of a git URL' ./uv --no-cache --directory shop add "git+file://$work/repository"
claim 'its command elects' test "$(shop/.venv/bin/interrex run --name git --url memory: -- echo leads)" = leads
