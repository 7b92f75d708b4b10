# Sourced by the package tests: each of their claims is one TAP line, and one failed claim fails the
# script. A failed claim shows what its command said.
set -uo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/../../scripts/env.sh"
cd "$root"
work=$(mktemp -d)
failed=0
trap 'rm -rf "$work"; exit $failed' EXIT

# needs PATTERN...: what this test is about has to exist before it can be tested.
needs() {
    local pattern
    for pattern in "$@"; do
        compgen -G "$pattern" >/dev/null || { echo "1..0 # SKIP $pattern does not exist yet"; exit 0; }
    done
}

claim() { # claim DESCRIPTION COMMAND...
    local description=$1
    shift
    if "$@" >"$work/said" 2>&1; then
        echo "ok - $description"
    else
        sed 's/^/# /' "$work/said"
        echo "not ok - $description"
        failed=1
    fi
}

# refused DESCRIPTION WORDS COMMAND...: the command must fail, and say these words.
refused() {
    local description=$1 words=$2
    shift 2
    claim "$description" bash -c '
        words=$1; shift
        if "$@" >"$0/refused" 2>&1; then echo "it was accepted"; exit 1; fi
        cat "$0/refused"
        grep -qF -- "$words" "$0/refused"' "$work" "$words" "$@"
}

# clone NAME: what git would check out of this tree, with its changes.
clone() {
    mkdir "$work/$1"
    git ls-files -z --cached --others --exclude-standard |
        tar --null --ignore-failed-read -T - -cf - 2>/dev/null | tar -C "$work/$1" -xf -
}

# commit NAME: makes that folder a git repository, if it is none yet, and commits all of it.
commit() {
    git -C "$work/$1" init --quiet
    git -C "$work/$1" add --all
    git -C "$work/$1" -c user.name=test -c user.email=test@localhost -c commit.gpgsign=false -c gc.auto=0 \
        commit --quiet --message test
}

# project NAME: a folder of a stranger.
project() {
    mkdir "$work/$1"
    printf '{ "name": "%s", "private": true }\n' "$1" >"$work/$1/package.json"
}

# machine_programs FOLDER: links the system's programs there, with the compiler, Node.js and Python that the tests use.
machine_programs() {
    local name
    ln -s /usr/bin/* "$1/"
    for name in cc c++ gcc g++ node npm npx; do ln -sf "$(command -v "$name")" "$1/"; done
    ln -sf "$(realpath "$(command -v python)")" "$1/python3"
}

# install_uv FOLDER: puts the program uv there.
install_uv() {
    pip install --quiet --only-binary :all: --target "$work/uv-package" uv==0.13.8 && cp --remove-destination "$work/uv-package/bin/uv" "$1/"
    export UV_PYTHON_DOWNLOADS=never
}
