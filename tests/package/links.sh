#!/usr/bin/env bash
# The links of the pages lead somewhere, also where a package is read: in what npm and pip unpack there is
# nothing beside it, and on a registry's page a README stands alone. The check itself can fail.
. "$(dirname "$0")/lib.sh"
needs bindings/node/index.js bindings/python/interrex/__init__.py nestjs-module/dist/cjs/index.js

page() { # page TEXT: a tree of this one page, beside another one
    rm -rf "$work/tree"
    mkdir -p "$work/tree/docs"
    printf '# Other\n\n## A heading, `code` and a [link](page.md)\n\n```md\n## none\n```\n' >"$work/tree/docs/other.md"
    printf '# Page\n\n%s\n' "$1" >"$work/tree/docs/page.md"
}
broken() { # broken TEXT WORDS
    page "$1"
    refused "broken: $1" "$2" scripts/check_links.py "$work/tree"
}
whole() { # whole TEXT
    page "$1"
    claim "whole: $1" scripts/check_links.py "$work/tree"
}
broken 'a [file](gone.md) that is not there' 'page.md: gone.md: there is no docs/gone.md'
broken 'a [file](../../outside.md) above the tree' 'there is no ../outside.md'
broken 'a [heading](other.md#gone) that is not there' 'docs/other.md has no heading of that name'
broken 'a [heading](other.md#none) in a listing' 'docs/other.md has no heading of that name'
broken 'a [heading](#other) of another page' 'docs/page.md has no heading of that name'
broken '[a reference]: gone.md' 'there is no docs/gone.md'
whole 'a [heading](other.md#a-heading-code-and-a-link) and a [folder](../docs/)'
whole 'a [heading](#page), an [address](https://example.org/gone.md), `[code](gone.md)`'

for package in . nestjs-module; do
    mkdir "$work/packed"
    (cd "$package" && npm pack --silent --ignore-scripts="$(share true false)" --pack-destination "$work/packed" >/dev/null)
    tar -C "$work/packed" -xf "$work"/packed/*.tgz
    claim "npm pack in $package: links lead to what ships" scripts/check_links.py "$work/packed/package"
    rm -r "$work/packed"
done

python -c 'import setuptools.build_meta as b, sys; b.build_sdist(sys.argv[1])' "$work" >"$work/log" 2>&1
mkdir "$work/source" "$work/registry"
tar -C "$work/source" --strip-components=1 -xf "$work"/interrex-*.tar.gz
claim "Python's source archive: links lead to what ships" scripts/check_links.py "$work/source"
# What the registry shows of it: the text that follows the fields.
sed '1,/^$/d' "$work/source/PKG-INFO" >"$work/registry/page.md"
claim 'it has a page' grep -q '^# Interrex' "$work/registry/page.md"
claim "Python's page in a registry: links need nothing beside it" scripts/check_links.py "$work/registry"
cp nestjs-module/README.md "$work/registry/page.md"
claim "the Nest module's page in a registry: links need nothing beside it" \
    scripts/check_links.py "$work/registry"
