#!/usr/bin/env bash
# The job `readme` of the macOS workflow, on Linux with Apple's version of Python. It needs micromamba, mamba or conda.
# Neither Debian nor conda-forge has bash 3.2. OLD_BASH names one; otherwise the system's runs in its compatibility mode.
# shellcheck source=lib.sh
. "$(dirname "$0")/lib.sh"

installer=$(command -v micromamba || command -v mamba || echo conda)
claim 'Python 3.9.6' "$installer" create --yes --quiet --prefix "$work/python" --override-channels --channel conda-forge python=3.9.6
mkdir "$work/bin"
machine_programs "$work/bin"
rm -f "$work"/bin/{flock,nproc,sha256sum,realpath,stat,tac,timeout,cmake,ninja,ccache,cargo,python*,pip*}
ln -s "$work/python/bin/python3" "$work/bin/"
ln -sf "${OLD_BASH:-$BASH}" "$work/bin/bash"
clone interrex
commit interrex
mac=(env -C "$work/interrex" PATH="$work/bin" BASH_COMPAT=32 CFLAGS=-O0 CXXFLAGS=-O0)
echo "# $("${mac[@]}" bash --version | head -n 1)"

claim "the README's Nest job runs once on three instances" "${mac[@]}" tests/ports/readme-job.sh
claim 'make packages' "${mac[@]}" make packages
cp "$work/said" "$work/output"
claim 'it leaves both npm archives and the source archive' test "$(find "$work/interrex/dist" -name '*gz' | wc -l)" = 3
claim 'and says why there is no wheel' grep 'No wheel was built: python3 is Python 3.9.6' "$work/output"

"$work/bin/python3" -m venv "$work/old/.venv"
refused 'a project on that Python is refused' 'is Python 3.9.6, and Interrex needs 3.15' "${mac[@]}" make add PROJECT=../old
python -m venv "$work/new/.venv"
claim 'one with a newer Python gets Interrex' "${mac[@]}" make add PROJECT=../new
claim 'and elects' "$work/new/.venv/bin/interrex" run --name mac --url memory: -- true
