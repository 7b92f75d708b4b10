#!/usr/bin/env bash
# Runs one of the slow linters that judge each file by itself: lint-files.sh clang-format|eslint|prettier
set -euo pipefail
# shellcheck source=env.sh
. "$(dirname "${BASH_SOURCE[0]}")/env.sh"
cd "$root"
# shellcheck source=if-changed.sh
. scripts/if-changed.sh

case $1 in
clang-format)
    rules=(.clang-format requirements-dev.txt) options=(--dry-run -Werror)
    patterns=({core,bindings,tests,bench,examples}'/*.'{c,h,cc})
    ;;
eslint)
    rules=(eslint.config.js package-lock.json) options=(--no-warn-ignored)
    patterns=('*.'{js,cjs,mjs,ts,cts,mts})
    ;;
prettier)
    rules=(.prettierrc .prettierignore .gitignore .editorconfig package-lock.json) options=(--log-level warn --check --ignore-unknown)
    patterns=('*')
    ;;
*) echo "lint-files: there is no linter $1" >&2 && exit 2 ;;
esac

files=()
while IFS= read -r -d '' file; do
    [[ ! -f $file || -L $file ]] || files+=("$file")
done < <(git ls-files -z --cached --others --exclude-standard -- "${patterns[@]}")
if_changed "$(cat "${rules[@]}")" "$1" "${options[@]}" -- "${files[@]}"
