#!/usr/bin/env bash
# Renews the lock files of the development tools and of `make docs`. None names a registry, so that
# they can be used with any mirror.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/env.sh"
cd "$root"
npm install --package-lock-only --ignore-scripts
(cd scripts/site && npm install --package-lock-only --ignore-scripts --omit-lockfile-registry-resolved)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
python3 -m venv "$work"
"$work/bin/pip" install --quiet pip-tools
for name in requirements-dev scripts/site/requirements; do
    "$work/bin/pip-compile" --quiet --upgrade --generate-hashes --allow-unsafe --strip-extras \
        --no-emit-index-url --no-emit-trusted-host --no-emit-find-links --no-header --no-annotate \
        --output-file "$name.txt" "$name.in"
done
