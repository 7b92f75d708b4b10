#!/usr/bin/env python3
"""Checks that every relative link of every Markdown page leads to something.

Usage: check_links.py [DIRECTORY]

In a git checkout (the default) a link must lead to a tracked file, elsewhere, as in an unpacked
package, to one below DIRECTORY; an anchor must be a heading there. Never asks the network: what
begins with a scheme is left alone.
"""

import pathlib
import posixpath
import re
import subprocess
import sys
import urllib.parse

FENCE = re.compile(r"^(`{3,}|~{3,})[^\n]*\n.*?^\1`*[ ]*$", re.MULTILINE | re.DOTALL)
CODE = re.compile(r"(`+)(?!`).+?(?<!`)\1(?!`)", re.DOTALL)
LINK = re.compile(
    r"\]\(\s*<?([^)\s>]+)>?(?:\s+\"[^\"]*\")?\s*\)|^\[[^\]]+\]:\s*(\S+)", re.MULTILINE
)
HEADING = re.compile(r"^#{1,6}\s+(.+?)\s*#*$", re.MULTILINE)


def files(root: pathlib.Path) -> list[str]:
    """What a reader of this tree has, as paths below it."""
    if (root / ".git").exists():
        listed = subprocess.run(
            ["git", "-C", root, "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
            check=True,
            capture_output=True,
            text=True,
        )
        names = [name for name in listed.stdout.split("\0") if name]
        return [name for name in names if (root / name).exists()]
    return [str(path.relative_to(root)) for path in root.rglob("*") if path.is_file()]


def anchors(text: str) -> set[str]:
    """The names that headings get: small letters, hyphens for spaces, a number for a second one."""
    found: set[str] = set()
    for heading in HEADING.findall(FENCE.sub("", text)):
        words = re.sub(r"\[([^\]]*)\]\([^)]*\)", r"\1", heading).lower()
        name = re.sub(r"[^\w\- ]", "", words).replace(" ", "-")
        number = 0
        while (candidate := f"{name}-{number}" if number else name) in found:
            number += 1
        found.add(candidate)
    return found


def links(text: str) -> list[str]:
    prose = CODE.sub("", FENCE.sub("", text))
    return [inline or reference for inline, reference in LINK.findall(prose)]


def complaints(root: pathlib.Path) -> list[str]:
    there = set(files(root))
    folders = {str(parent) for name in there for parent in pathlib.PurePosixPath(name).parents}
    pages = {name: (root / name).read_text("utf-8") for name in there if name.endswith(".md")}
    if not pages:
        return [f"{root}: no page to check"]
    found = []
    for page, text in sorted(pages.items()):
        for link in links(text):
            if re.match(r"[a-z][a-z0-9+.-]*:", link):
                continue
            path, _, anchor = urllib.parse.unquote(link).partition("#")
            target = posixpath.normpath(posixpath.join(posixpath.dirname(page), path))
            target = page if not path else target
            # tests/package/recipe mirrors the root: its files stand there as they are to be added.
            if target not in there:
                target = target.removeprefix("tests/package/recipe/")
            if target not in there and target not in folders:
                found.append(f"{page}: {link}: there is no {target}")
            elif anchor and anchor not in anchors(pages.get(target, "")):
                found.append(f"{page}: {link}: {target} has no heading of that name")
    return found


if __name__ == "__main__":
    tree = pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else ".").resolve()
    wrong = complaints(tree)
    print("\n".join(wrong), end="\n" if wrong else "")
    sys.exit(bool(wrong))
