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
}
PYTHON_FILES = {
    "uv.lock": "uv",
    "poetry.lock": "poetry",
    "pdm.lock": "pdm",
    "Pipfile": "pipenv",
    "requirements.in": "pip-tools",
    "environment.yml": "conda",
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
    return data.decode("utf-16" if is_wide else "utf-8-sig", errors="surrogateescape")


def output(*command: str) -> str:
    """What the command prints, or nothing if it is missing or fails."""
    if not shutil.which(command[0]):
        return ""
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    return done.stdout.strip() if done.returncode == 0 else ""


def manifest() -> dict[str, Any]:
    try:
        return {**json.loads(read("package.json"))} if Path("package.json").exists() else {}
    except (TypeError, ValueError) as error:
        raise RefusedError(f"package.json is not a valid JSON object: {error}") from error


def requirements() -> str:
    return re.sub(r"(?m)(^|\s)#.*", "", read("requirements.txt"))


def uses_nest() -> bool:
    return bool(re.search(r'"@(nestjs/(core|common)|interrex/nestjs)"', read("package.json")))


def node_workspace() -> Path | None:
    for folder in (Path.cwd(), *Path.cwd().parents):
        has_packages = re.search(r"(?m)^packages:", read(folder / "pnpm-workspace.yaml"))
        if has_packages or re.search(r'"workspaces"\s*:', read(folder / "package.json")):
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
    return named or {tool for file, tool in NODE_FILES.items() if (top / file).exists()} or {"npm"}


def python_tools() -> set[str]:
    settings = read("pyproject.toml")
    locked = {tool for file, tool in PYTHON_FILES.items() if Path(file).exists()}
    named = set(re.findall(r'(?m)^(?:\[tool\.|build-backend = ")(uv|poetry|pdm)[]._]', settings))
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
    others = VENDORED.sub("", requirements())
    if tool == "pip" and re.search(r"(?i)--hash|\binterrex(?!-?[a-z_])", others):
        raise UnclearError("requirements.txt has hashes, or Interrex from another source", tools)
    return tool


def own_environments() -> list[Path]:
    return [Path(name) for name in (".venv", "venv", "env") if Path(name, "pyvenv.cfg").exists()]


def virtual_environment() -> Path:
    own = [path.resolve() for path in own_environments()]
    active = os.environ.get("VIRTUAL_ENV")
    if active and (not own or Path(active).resolve() in own):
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
