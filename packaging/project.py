"""Tells add.py which tool manages the project in the current folder, and what is missing.

It changes nothing, and refuses to guess: a second tool would leave a second lock file behind.
"""

from __future__ import annotations

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path
from typing import Any

VENDORED = re.compile(r"(?<![\w/.])(?:\./)?(vendor/interrex-(?:nestjs-)?[\d.]+(?:tgz|tar\.gz))")
NODE_FILES = {
    "package-lock.json": "npm",
    "npm-shrinkwrap.json": "npm",
    "pnpm-lock.yaml": "pnpm",
    "pnpm-workspace.yaml": "pnpm",
    "yarn.lock": "yarn",
    ".yarnrc.yml": "yarn",
    "bun.lock": "bun",
    "bun.lockb": "bun",
    "rush.json": "rush",
}
# These count only without one of NODE_FILES: Netlify leaves a deno.lock in npm projects.
NODE_TRACES = {
    "deno.lock": "deno",
    "node_modules/.modules.yaml": "pnpm",
    "node_modules/.yarn-integrity": "yarn",
    "node_modules/.yarn-state.yml": "yarn",
}
PYTHON_FILES = {
    "uv.lock": "uv",
    "poetry.lock": "poetry",
    "pdm.lock": "pdm",
    "Pipfile": "pipenv",
    "requirements.in": "pip-tools",
    "environment.yml": "conda",
    "environment.yaml": "conda",
    "pixi.lock": "pixi",
}


class RefusedError(Exception):
    """The user has to correct something first."""


class UnclearError(Exception):
    """The user has to install by hand, with one of `tools`."""

    def __init__(self, reason: str, tools: list[str]) -> None:
        super().__init__(reason)
        self.tools = tools


def read(name: str | Path) -> str:
    path = Path(name)
    data = path.read_bytes() if path.is_file() else b""
    # PowerShell writes `pip freeze > requirements.txt` in UTF-16, which pip accepts.
    is_wide = data.startswith((b"\xff\xfe", b"\xfe\xff"))
    try:
        return data.decode("utf-16" if is_wide else "utf-8-sig", errors="surrogateescape")
    except UnicodeDecodeError as error:
        raise RefusedError(f"{path} is not valid UTF-16. Save it as UTF-8") from error


def output(*command: str) -> str:
    """What the command prints, or nothing if it is missing or fails."""
    if not shutil.which(command[0]):
        return ""
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    return done.stdout.strip() if done.returncode == 0 else ""


def manifest(path: Path = Path("package.json")) -> dict[str, Any]:
    try:
        return {**json.loads(read(path))} if path.exists() else {}
    except (TypeError, ValueError) as error:
        raise RefusedError(f"{path} is not a valid JSON object: {error}") from error


def requirements(name: str = "requirements.txt") -> str:
    return re.sub(r"(?m)(^|\s)#.*", "", read(name))


def included_requirements() -> str:
    """The text of the files that requirements.txt names with -r or -c, at any depth."""
    option = r"""(?m)^\s*(?:-[rc]|--requirement|--constraint)[\s=]*["']?([^"'\r\n]+)"""
    files = [os.path.abspath("requirements.txt")]
    for file in files:  # the list grows meanwhile
        for name in re.findall(option, requirements(file)):
            path = os.path.realpath(Path(file).parent / name.strip())
            if path not in files:
                files.append(path)
    return "\n".join(map(requirements, files[1:]))


def uses_nest() -> bool:
    return bool(re.search(r'"@(nestjs/(core|common)|interrex/nestjs)"', read("package.json")))


def tools_in(folder: Path, files: dict[str, str]) -> set[str]:
    return {tool for file, tool in files.items() if (folder / file).exists()}


def stands_apart(top: Path) -> bool:
    """Whether the project has its own lock file, and no pattern of `workspaces` can mean it."""
    if top == Path.cwd() or not tools_in(Path(), NODE_FILES):
        return False
    # Each tool has its own globs, so only the plain start of a pattern is compared.
    patterns = json.dumps(manifest(top / "package.json").get("workspaces"))
    starts = re.findall(r'"(?:\./)?([\w ./-]*)[^"]*"', re.sub(r'"\w+":', "", patterns))
    return not f"{Path.cwd().relative_to(top)}/".startswith(tuple(starts))


def node_workspace() -> Path | None:
    for folder in (Path.cwd(), *Path.cwd().parents):
        has_packages = re.search(r"""(?m)^["']?packages\b""", read(folder / "pnpm-workspace.yaml"))
        if has_packages or (folder / "rush.json").exists():
            return folder
        has_members = re.search(r'"workspaces"\s*:', read(folder / "package.json"))
        if has_members and not stands_apart(folder):
            return folder
    return None


def node_tools() -> set[str]:
    if not Path("package.json").exists():
        return set()
    manifest()
    top = node_workspace() or Path()
    # The field stands at the top level, or in devEngines as an object.
    field = r'"packageManager"\s*:\s*(?:\{[^}]*"name"\s*:\s*)?"(\w+)'
    named = set(re.findall(field, read(top / "package.json")))
    return named or tools_in(top, NODE_FILES) or tools_in(top, NODE_TRACES) or {"npm"}


def python_tools() -> set[str]:
    settings = read("pyproject.toml")
    locked = tools_in(Path(), PYTHON_FILES)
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


def has_other_platforms(archive: str) -> bool:
    try:
        with tarfile.open(archive) as tar:
            addons = [name for name in tar.getnames() if name.endswith("/interrex.node")]
    except (OSError, EOFError, tarfile.TarError):
        return False
    return len(addons) > 1 or any("win32" in name for name in addons)


def find_tool() -> str:
    node, python = node_tools(), python_tools()
    in_node = VENDORED.findall(read("package.json"))
    in_python = VENDORED.findall(requirements() + read("pyproject.toml"))
    # In a folder with both languages, an upgrade is for the one that has Interrex.
    tools = sorted(
        node | python if bool(in_node) == bool(in_python) else node if in_node else python
    )
    if not tools:
        reason = "the project has no package.json, uv.lock or requirements.txt"
        raise UnclearError(reason, ["npm", "uv", "pip"])
    if len(tools) > 1:
        raise UnclearError(f"the project may use {' or '.join(tools)}", tools)
    (tool,) = tools
    if tool not in ("npm", "pnpm", "uv", "pip"):
        raise UnclearError(f"the project uses {tool}", tools)
    if tool in node and node_workspace():
        raise UnclearError(f"{node_workspace()} is a workspace", tools)
    has_release = re.search(r'"@interrex/(darwin|linux|win32)-', read("package.json"))
    if tool in node and (has_release or any(map(has_other_platforms, in_node))):
        raise RefusedError(
            "vendor/ has binaries for other platforms, which this build would lack. Upgrade them "
            "as you installed them, with `make packages TARGETS=...` or from a release"
        )
    if tool == "pip":
        check_requirements()
    return tool


def check_requirements() -> None:
    # The next pip-compile or `uv pip compile` would drop the line that add.py writes.
    if re.search(r"(?m)^# This file (is|was) autogenerated", read("requirements.txt")):
        raise UnclearError("requirements.txt is generated from another file", ["pip"])
    others = VENDORED.sub("", requirements()) + "\n" + included_requirements()
    if re.search(r"(?i)--hash|\binterrex(?!-?[a-z_])", others):
        reason = "requirements.txt or a file that it includes has hashes"
        raise UnclearError(f"{reason}, or Interrex from another source", ["pip"])


def own_environments() -> list[Path]:
    return [Path(name) for name in (".venv", "venv", "env") if Path(name, "pyvenv.cfg").exists()]


def virtual_environment() -> Path:
    own = [path.resolve() for path in own_environments()]
    active = os.environ.get("VIRTUAL_ENV")
    if active and (not own or Path(os.path.realpath(active)) in own):
        return Path(active)
    if own:
        return own[0]
    raise RefusedError(
        "the project has no virtual environment. Activate one, or run `python3 -m venv .venv` "
        "in the project, with Python 3.11 or newer"
    )


def check_version(program: str, least: tuple[int, int], remedy: str) -> None:
    version = output(program, "--version")
    if tuple(map(int, re.findall(r"\d+", version)[:2])) < least:
        found = f"is {version}" if version else "does not run"
        raise RefusedError(f"{program} {found}, and Interrex needs {least[0]}.{least[1]}. {remedy}")


def check_python(python: str, remedy: str) -> None:
    check_version(python, (3, 11), remedy)
    headers = Path(output(python, "-c", "import sysconfig; print(sysconfig.get_path('include'))"))
    if not (headers / "Python.h").exists():
        raise RefusedError(
            f"{headers} has no Python.h. Install {headers.name}-dev or python3-devel"
        )


def check_tools(tool: str) -> None:
    is_node = tool in ("npm", "pnpm")
    # A Mac has these programs even without a compiler, so they have to be run.
    for compiler in ("cc", "c++") if is_node else ("cc",):
        if not output(compiler, "--version"):
            remedy = "xcode-select --install" if sys.platform == "darwin" else "apt install g++"
            raise RefusedError(f"the compiler {compiler} is missing. Install it, as by `{remedy}`")
    for program in ("node", "npm", tool) if is_node else (tool,):
        if program != "pip" and not shutil.which(program):
            raise RefusedError(f"the project needs {program}, which is not in PATH")
    if not os.access(".", os.W_OK):
        raise RefusedError(f"you may not write to {Path.cwd()}")
    if is_node:
        check_version("node", (20, 19), "Put a newer Node.js first in PATH")
    elif tool == "pip":
        python = str(virtual_environment() / "bin/python")
        check_python(python, "Create the environment again with a newer Python")
        if not output(python, "-m", "pip", "--version") and not shutil.which("uv"):
            raise RefusedError(f"pip is missing. Run `{shlex.quote(python)} -m ensurepip`")
    elif python := output("uv", "python", "find"):  # otherwise uv downloads one, with its headers
        check_python(
            python, "Run `uv python pin 3.11`, and raise requires-python in pyproject.toml"
        )
