"""Tells add.py which tools manage the project in the current folder, and what is missing.

It changes nothing, and refuses to guess: a second tool would leave a second lock file behind.
"""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from project import (
    VENDORED,
    RefusedError,
    UnclearError,
    check_version,
    has_other_platforms,
    manifest,
    output,
    own_environments,
    read,
    requirements,
)
from tools import TOOLS

MEMBERS_SHOWN = 20


def shown_in(folder: Path, *, for_node: bool, by_traces: bool = False) -> set[str]:
    return {
        name
        for name, tool in TOOLS.items()
        for file in (tool.traces if by_traces else tool.locks + tool.signs)
        if tool.is_for_node == for_node and (folder / file).exists()
    }


def ask(top: Path, *command: str) -> str:
    """A tool's list of the members. Without it, a member would pass for a project of its own."""
    problem = f"the workspace {top} needs {command[0]}"
    if not shutil.which(command[0]):
        raise RefusedError(f"{problem}, which is not in PATH")
    done = subprocess.run(
        command, cwd=top, stdin=subprocess.DEVNULL, capture_output=True, text=True
    )
    if done.returncode != 0:
        raise RefusedError(
            f"{problem} to list its members, and `{' '.join(command)}` failed there:\n\n"
            f"{(done.stderr or done.stdout).strip()}\n\nCorrect that, or update {command[0]}"
        )
    return done.stdout


def patterns_of(top: Path) -> list[str]:
    """The globs by which a package.json names the members of its workspace."""
    if '"workspaces"' not in read(top / "package.json"):
        return []
    given = manifest(top / "package.json").get("workspaces")
    listed = given.get("packages") if isinstance(given, dict) else given
    return [it for it in listed if isinstance(it, str)] if isinstance(listed, list) else []


def globs_of(pattern: str) -> list[str]:
    """The same for pathlib, which knows fewer forms. An extended glob becomes a plain star."""
    if braces := re.search(r"\{([^{}]*)\}", pattern):
        words = braces[1].split(",")
        return [it for word in words for it in globs_of(pattern.replace(braces[0], word, 1))]
    parts = re.sub(r"[@+?*!]\([^)]*\)", "*", pattern.strip()).lstrip("!/").split("/")
    return ["/".join(part if part == "**" else re.sub(r"\*+", "*", part) for part in parts)]


def matches_of(top: Path) -> set[Path]:
    members: set[Path] = set()
    for pattern in patterns_of(top):
        files = (file for glob in globs_of(pattern) for file in top.glob(f"./{glob}/package.json"))
        found = {it.parent for it in files if "node_modules" not in it.relative_to(top).parts}
        members = members - found if pattern.startswith("!") else members | found
    return members


def members_of(top: Path, *, for_node: bool) -> list[Path]:
    members: set[Path] = set()
    if for_node and (top / "pnpm-workspace.yaml").exists():
        listed = json.loads(ask(top, "pnpm", "ls", "-r", "--json", "--depth", "-1") or "[]")
        members = {Path(it["path"]) for it in listed}
    elif for_node:
        members = matches_of(top)
    elif "tool.uv.workspace" in read(top / "pyproject.toml"):
        members = set(map(Path, ask(top, "uv", "workspace", "list", "--paths").splitlines()))
    return sorted(members - {top})


def top_of(*, for_node: bool) -> Path:
    """The root of the workspace that has the project as a member, or else the project."""
    here = Path.cwd()
    for folder in here.parents:
        is_rush = for_node and (folder / "rush.json").exists()
        if is_rush or here in members_of(folder, for_node=for_node):
            return folder
    return here


def named_in(top: Path) -> set[str]:
    """The field stands at the top level, or in devEngines as an object."""
    given = manifest(top / "package.json")
    engines = given.get("devEngines")
    wanted = engines.get("packageManager") if isinstance(engines, dict) else None
    entries = [given.get("packageManager"), wanted]
    names = (it.get("name") if isinstance(it, dict) else it for it in entries)
    return {str(name).partition("@")[0] for name in names} & set(TOOLS)


def node_tools() -> set[str]:
    if not Path("package.json").exists():
        return set()
    manifest()
    top = top_of(for_node=True)
    shown = shown_in(top, for_node=True) or shown_in(top, for_node=True, by_traces=True)
    return named_in(top) or shown or {"npm"}


def python_tools() -> set[str]:
    top = top_of(for_node=False)
    settings = read(top / "pyproject.toml")
    locked = shown_in(top, for_node=False)
    sign = r"""(?m)^(?:\[tool\.|build-backend = ["'])(uv|poetry|pdm|rye)[]._]"""
    named = set(re.findall(sign, settings))
    if locked or named:
        return locked or named
    if Path("requirements.txt").exists():
        return {"pip"}
    if "[project]" in settings:  # earlier versions of `uv init` leave no other sign
        is_new = Path(".python-version").exists() and "[build-system]" not in settings
        return {"uv"} if is_new else {"uv", "pip"}
    has_other_list = any(Path().glob("requirements*")) or Path("setup.py").exists()
    return {"pip"} if own_environments() and not has_other_list else set()


def refuse_root(name: str) -> None:
    """A root is a project only if it has Interrex, or for uv if it has a [project] table."""
    tool, here = TOOLS[name], Path.cwd()
    members = members_of(here, for_node=tool.is_for_node)
    text = read(tool.manifest)
    if members and not VENDORED.search(text) and "[project]" not in text:
        lines = [f"\n  {member}" for member in members[:MEMBERS_SHOWN]]
        if len(members) > MEMBERS_SHOWN:
            lines.append(f"\n  and {len(members) - MEMBERS_SHOWN} more")
        anyway = f"To install in the root itself, add WITH={name}"
        lines.append(f"\n\n{anyway if tool.is_for_node else 'The root itself is no project'}")
        raise RefusedError(
            f"{here} is the root of a workspace. Give one of its members as PROJECT:\n"
            + "".join(lines)
        )


def find_tools() -> list[str]:
    node, python = node_tools(), python_tools()
    in_node = bool(VENDORED.search(read("package.json")))
    in_python = bool(re.search(r"vendor/interrex-", requirements() + read("pyproject.toml")))
    # In a folder with both languages, an upgrade is for those that have Interrex.
    names = sorted(node | python if in_node == in_python else node if in_node else python)
    if not names:
        reason = "the project has no package.json, uv.lock or requirements.txt"
        raise UnclearError(reason, ["npm", "uv", "pip"])
    if len(names) > 1 and not (in_node and in_python and len(node) == len(python) == 1):
        choices = " or ".join(f"WITH={name}" for name in names)
        if len(node) == len(python) == 1:
            choices += f', or both with WITH="{" ".join(names)}"'
        raise RefusedError(f"the project may use {' or '.join(names)}. Choose one with {choices}")
    for name in names:
        refuse_root(name)
    return names


def given_tools(given: str) -> list[str]:
    names = list(dict.fromkeys(given.lower().replace(",", " ").split()))
    for name in names:
        if name not in TOOLS:
            known = ", ".join(it for it, tool in TOOLS.items() if tool.install)
            raise RefusedError(f"WITH names {name!r}, and has to name some of {known}")
        if name != "pip" and TOOLS[name].install and not Path(TOOLS[name].manifest).exists():
            raise RefusedError(f"WITH names {name}, but the project has no {TOOLS[name].manifest}")
    if len({TOOLS[name].is_for_node for name in names}) < len(names):
        raise RefusedError("WITH can name only one tool for Node.js, and one for Python")
    return names


def check_node() -> None:
    has_release = re.search(r'"@interrex/(darwin|linux|win32)-', read("package.json"))
    if has_release or any(map(has_other_platforms, VENDORED.findall(read("package.json")))):
        raise RefusedError(
            "vendor/ has binaries for other platforms, which this build would lack. Upgrade them "
            "as you installed them, with `make packages TARGETS=...` or from a release"
        )
    check_version("node", (26, 0), "Put a newer Node.js first in PATH")


def check_tool(name: str) -> None:
    tool = TOOLS[name]
    # A Mac has these programs even without a compiler, so they have to be run.
    for compiler in ("cc", "c++") if tool.is_for_node else ("cc",):
        if not output(compiler, "--version"):
            remedy = "xcode-select --install" if sys.platform == "darwin" else "apt install g++"
            raise RefusedError(f"the compiler {compiler} is missing. Install it, as by `{remedy}`")
    for program in ("node", "npm", name) if tool.is_for_node else (name,):
        if program != "pip" and not shutil.which(program):
            raise RefusedError(f"the project needs {program}, which is not in PATH")
    if not os.access(".", os.W_OK):
        raise RefusedError(f"you may not write to {Path.cwd()}")
    if tool.is_for_node:
        check_node()
    tool.check()


def choose(given: str) -> list[str]:
    """The tools to install with. `given` is the value of WITH."""
    names = given_tools(given) or find_tools()
    if manual := [name for name in names if not TOOLS[name].install]:
        raise UnclearError(f"the project uses {manual[0]}", names)
    for name in names:
        check_tool(name)
    return names
