#!/usr/bin/env bash
# Checks a built checkout against the releases; tests/compat/README.md describes the checks.
#   compat.sh [PYTEST OPTION]...       stored data, the previous release's examples, and an upgrade from it with a rollback
#   compat.sh all [PYTEST OPTION]...   every release's data on every backend, and each feature beside the previous release
#   compat.sh renew                    writes the previous release's missing fixtures
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
# shellcheck source=/dev/null
. "$root/scripts/env.sh"
cd "$root"

# The tests mostly wait for old leases to expire, so they run side by side even on few cores.
check() { exec pytest -q --numprocesses 3 --dist worksteal --timeout 600 tests/compat "$@"; }

export PYTHONPATH=$root/tests:$root/tests/support
case ${1:-} in
renew)
    scripts/kube-apiserver.sh
    python -m compat.renew
    ;;
all)
    scripts/kube-apiserver.sh
    check "${@:2}"
    ;;
*) check --ignore-glob 'tests/compat/test_mixed*.py' -m 'not long' "$@" ;;
esac
