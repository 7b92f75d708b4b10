"""The package managers that add.py knows: how to recognize each, and how it takes an archive."""

from __future__ import annotations

import os
import re
import shlex
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from project import (
    VENDORED,
    RefusedError,
    check_python,
    check_requirements,
    manifest,
    output,
    read,
    requirements,
    virtual_environment,
)

COMPILE = "interrex-compile --if-missing"
# Without --force, npm edits no manifest whose devEngines names another tool, as pnpm 12's does.
SET_FIELDS = "npm pkg set --force --loglevel=error"


class Job(NamedTuple):
    """What is to be installed in the current folder."""

    archives: dict[str, str]  # by the package's name
    top: Path  # the workspace's root, or the project
    home: Path  # the one of the two that has vendor/, and whose manifest names the archives
    is_root: bool = False  # of a workspace


class Tool(NamedTuple):
    """A row of `TOOLS`. Without `install`, its steps are only printed."""

    manifest: str
    locks: tuple[str, ...]  # in the workspace's root; they show the tool, and it edits them
    # These are formatted with `paths`, `specs` (name@file:path), `fields` and `script`.
    steps: tuple[str, ...]
    install: Callable[[Job], None] | None = None
    signs: tuple[str, ...] = ()  # further files that show it
    traces: tuple[str, ...] = ()  # they count only without any lock or sign
    check: Callable[[], None] = lambda: None
    shares_archive: bool = False  # among the members of a workspace

    @property
    def is_for_node(self) -> bool:
        return self.manifest == "package.json"


def run(*command: str) -> None:
    print("add:", shlex.join(command), flush=True)
    subprocess.run(command, check=True)


def write(name: str | Path, text: str) -> None:
    Path(name).write_bytes(text.encode())


def install_script() -> str:
    # Without a script, npm builds a project that has a binding.gyp.
    default = "node-gyp rebuild" if Path("binding.gyp").exists() else ""
    scripts = manifest().get("scripts")
    own = scripts.get("install") if isinstance(scripts, dict) else None
    script = own if isinstance(own, str) else default
    if "interrex-compile" in script:
        return script
    return f"{COMPILE} && {script}" if script.strip() else COMPILE


def specs_of(job: Job) -> list[str]:
    return [f"{name}@file:{archive}" for name, archive in job.archives.items()]


def fields_of(job: Job) -> list[str]:
    return [f"dependencies.{name}=file:{archive}" for name, archive in job.archives.items()]


def add_script(execute: str) -> None:
    run(*SET_FIELDS.split(), f"scripts.install={install_script()}")
    run(*execute.split(), *COMPILE.split())


def with_npm(job: Job) -> None:
    run("npm", "install", "--save", *specs_of(job))
    add_script("npm exec --no --")


def with_pnpm(job: Job) -> None:
    flags = ["--workspace-root"] if job.is_root else []
    if not (job.top / "pnpm-workspace.yaml").exists():
        flags = ["--ignore-workspace"]  # pnpm would use one above, even for a stranger
    run("pnpm", "add", *flags, *specs_of(job))
    add_script("pnpm exec")


def with_yarn(job: Job) -> None:
    if not output("yarn", "--version").startswith("1."):
        run("yarn", "add", *specs_of(job))
        add_script("yarn run")
        return
    # Yarn 1's lock file and its cache would both keep an earlier archive of the same name.
    if (lock := job.top / "yarn.lock").exists():
        paths = "|".join(re.escape(archive[1:]) for archive in job.archives.values())
        write(lock, re.sub(rf'(?m)^"[^\n]*(?:{paths})":\r?\n(?: .*\n)*', "", read(lock)))
    if cache := output("yarn", "--silent", "cache", "dir"):
        shutil.rmtree(Path(cache, ".tmp"), ignore_errors=True)
    # In a member, `yarn add` locks a path that is wrong for the other members.
    run(*SET_FIELDS.split(), *fields_of(job))
    run("yarn", "--cwd", str(job.top), "install")
    add_script("yarn run")


def name_source(file: Path, table: str, archive: str, text: str) -> None:
    """Write a pyproject.toml that takes Interrex from this archive."""
    text = VENDORED.sub(archive, text)
    if archive not in VENDORED.findall(text):
        source = f'\n[{table}.interrex]\npath = "{archive}"\n'
        text += source.replace("\n", "\r\n") if "\r\n" in text else source
    write(file, text)


def with_uv(job: Job) -> None:
    wanted = job.archives["interrex"]
    if job.home != Path.cwd():  # the root's sources hold for all members
        file = job.home / "pyproject.toml"
        name_source(file, "tool.uv.sources", f"vendor/{Path(wanted).name}", read(file))
        wanted = "interrex"
    # With --raw, uv adds no lower bound, which would stand in the way of a rollback.
    run("uv", "add", "--upgrade-package", "interrex", *["--raw"] * (wanted == "interrex"), wanted)


def with_pip(job: Job) -> None:
    archive = job.archives["interrex"]
    text = VENDORED.sub(archive, read("requirements.txt"))
    if not VENDORED.search(requirements()):
        newline = "\r\n" if "\r\n" in text else "\n"
        text += (newline if text and not text.endswith("\n") else "") + archive + newline
    write("requirements.txt", text)
    python = str(virtual_environment() / "bin/python")
    if output(python, "-m", "pip", "--version"):
        # pip would reuse the wheel that it built from an earlier archive of the same name.
        output(python, "-m", "pip", "cache", "remove", "interrex")
        run(python, "-m", "pip", "install", "-r", "requirements.txt")
    else:
        run("uv", "pip", "install", "--python", python, "-r", "requirements.txt")


def with_poetry(job: Job) -> None:
    """In [project], a path has to be absolute. So the name goes there, and the path elsewhere."""
    archive = os.path.normpath(job.archives["interrex"])
    is_rebuilt = archive in VENDORED.findall(read("pyproject.toml"))
    if not re.search(r"vendor/interrex-[\d.]+tar\.gz", read("pyproject.toml")):
        run("poetry", "add", "--lock", f"./{archive}")
    absolute = r"""(?i)(["']interrex(?:\[[^]]*\])?) *@ *file:[^"' ]*"""
    text = re.sub(absolute, r"\1", read("pyproject.toml"))
    name_source(Path("pyproject.toml"), "tool.poetry.dependencies", archive, text)
    run("poetry", "update", "interrex")
    if is_rebuilt:  # Poetry keeps what it has installed from an archive of the same name
        again = ["install", "--force-reinstall", "--no-deps", "--no-cache-dir", archive]
        run("poetry", "run", "python", "-m", "pip", *again)


def check_uv() -> None:
    if python := output("uv", "python", "find"):  # otherwise uv downloads one, with its headers
        remedy = "Run `uv python pin 3.15`, and raise requires-python in pyproject.toml"
        check_python(python, remedy)


def check_pip() -> None:
    check_requirements()
    python = str(virtual_environment() / "bin/python")
    check_python(python, "Create the environment again with a newer Python")
    if not output(python, "-m", "pip", "--version") and not shutil.which("uv"):
        raise RefusedError(f"pip is missing. Run `{shlex.quote(python)} -m ensurepip`")


def check_poetry() -> None:
    if python := output("poetry", "env", "info", "--executable"):  # otherwise it makes one
        check_python(python, "Run `poetry env use python3.15`")


NODE, PYTHON, SCRIPT = "package.json", "pyproject.toml", SET_FIELDS + " scripts.install={script}"
TOOLS = {
    "npm": Tool(
        NODE,
        ("package-lock.json", "npm-shrinkwrap.json"),
        ("npm add {paths}", SCRIPT),
        with_npm,
    ),
    "pnpm": Tool(
        NODE,
        ("pnpm-lock.yaml",),
        ("pnpm add {paths}", SCRIPT),
        with_pnpm,
        signs=("pnpm-workspace.yaml",),
        traces=("node_modules/.modules.yaml",),
    ),
    "yarn": Tool(
        NODE,
        ("yarn.lock",),
        ("yarn add {specs}", SCRIPT),
        with_yarn,
        signs=(".yarnrc.yml",),
        traces=("node_modules/.yarn-integrity", "node_modules/.yarn-state.yml"),
    ),
    "bun": Tool(NODE, ("bun.lock", "bun.lockb"), ("bun add {paths}", SCRIPT)),
    # Neither takes an archive itself, and Netlify leaves a deno.lock in npm projects.
    "deno": Tool(NODE, (), ("npm add {paths}", SCRIPT), traces=("deno.lock",)),
    "rush": Tool(NODE, ("rush.json",), (SCRIPT + " {fields}", "rush update")),
    "uv": Tool(
        PYTHON, ("uv.lock",), ("uv add {paths}",), with_uv, check=check_uv, shares_archive=True
    ),
    "poetry": Tool(PYTHON, ("poetry.lock",), (), with_poetry, check=check_poetry),
    "pip": Tool(
        "requirements.txt",
        (),
        ("# Put {paths} among the project's requirements, and then:", "pip install {paths}"),
        with_pip,
        check=check_pip,
    ),
    "pdm": Tool(PYTHON, ("pdm.lock",), ("pdm add {paths}",)),
    "rye": Tool(
        PYTHON, (), ("# `rye add` writes an absolute path, unlike its successor:", "uv add {paths}")
    ),
    "pipenv": Tool("Pipfile", ("Pipfile",), ("pipenv install {paths}",)),
    # pip-compile makes any other form of the path absolute.
    "pip-tools": Tool(
        "requirements.in",
        ("requirements.in",),
        (
            "printf '\\nfile:%s\\n' {paths} >> requirements.in",
            "pip-compile",
            "pip install -r requirements.txt",
        ),
    ),
    "conda": Tool(
        "environment.yml",
        ("environment.yml", "environment.yaml"),
        (
            "# Put {paths} into the pip: list of the environment file, and then:",
            "pip install {paths}",
        ),
    ),
    "pixi": Tool(
        "pixi.toml",
        ("pixi.lock",),
        (
            '# Put interrex = {{ path = "{paths}" }} among the pypi-dependencies, and then:',
            "pixi install",
        ),
    ),
}
