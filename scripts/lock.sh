#!/usr/bin/env bash
# Renews the lock files of the development tools, of `make docs` and of `make coverage`. None names a registry,
# so that they can be used with any mirror.
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/env.sh"
cd "$root"
npm install --package-lock-only --ignore-scripts
for folder in scripts/{site,coverage}; do
    (cd "$folder" && npm install --package-lock-only --ignore-scripts --omit-lockfile-registry-resolved)
done
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
python3 -m venv "$work"
"$work/bin/pip" install --quiet pip-tools
for name in requirements-dev scripts/{site,coverage}/requirements; do
    "$work/bin/pip-compile" --quiet --upgrade --generate-hashes --allow-unsafe --strip-extras \
        --no-emit-index-url --no-emit-trusted-host --no-emit-find-links --no-header --no-annotate \
        --output-file "$name.txt" "$name.in"
done
