#!/usr/bin/env bash
# Checks a built checkout against the releases; tests/compat/README.md describes the checks.
#   compat.sh [PYTEST OPTION]...       old examples, API listings, stored fixtures, and the effects of options on 0.8
#   compat.sh all [PYTEST OPTION]...   also builds the releases and runs them beside this checkout
#   compat.sh renew CHECKOUT           writes the listings and fixtures of a release from its built checkout
#   compat.sh own SUITE [-k REGEX]     runs the latest release's own node, nest, python or cli tests on this checkout
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# shellcheck source=/dev/null
. "$root/scripts/env.sh"
command -v abidw >/dev/null || "$root/scripts/bootstrap.sh" abigail-tools

# The tests mostly wait for old leases to expire, so they run side by side even on few cores.
check() {
    cd "$root"
    exec pytest -q --numprocesses 3 --dist worksteal --timeout 600 tests/compat "$@"
}

export PYTHONPATH=$root/tests:$root/tests/support
case ${1:-} in
renew)
    checkout=${2:?usage: compat.sh renew CHECKOUT}
    "$root/scripts/kube-apiserver.sh"
    python -m compat.renew "$checkout"
    ;;
own) exec python -m compat.own_tests "${@:2}" ;;
all)
    shift
    "$root/scripts/kube-apiserver.sh"
    python -m compat.releases
    python -m compat.previous
    check "$@"
    ;;
*) check --ignore-glob 'tests/compat/test_mixed*.py' -m 'not long' "$@" ;;
esac
