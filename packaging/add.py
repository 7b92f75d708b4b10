"""Adds Interrex to a project, by the steps of docs/start/install.md: make add PROJECT=../shop.

Every check comes before the build, and a failed installation restores the project's files. This
runs on the Python 3.9 of macOS, without any package.
"""

import contextlib
import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from project import (
    VENDORED,
    RefusedError,
    UnclearError,
    check_tools,
    find_tool,
    manifest,
    output,
    read,
    requirements,
    uses_nest,
    virtual_environment,
)

ROOT = Path(__file__).resolve().parent.parent
VERSION = json.loads(read(ROOT / "package.json"))["version"]
ARCHIVES = {
    "node": f"./vendor/interrex-{VERSION}.tgz",
    "nest": f"./vendor/interrex-nestjs-{VERSION}.tgz",
    "sdist": f"./vendor/interrex-{VERSION}.tar.gz",
}
EDITED = {
    "npm": ["package.json", "package-lock.json", "npm-shrinkwrap.json"],
    "pnpm": ["package.json", "pnpm-lock.yaml"],
    "uv": ["pyproject.toml", "uv.lock"],
    "pip": ["requirements.txt"],
}
COMPILE = "interrex-compile --if-missing"


def run(*command: str) -> None:
    print("add:", shlex.join(command), flush=True)
    subprocess.run(command, check=True)


def node_packages() -> list[str]:
    return ["node", "nest"] if uses_nest() else ["node"]


def install_script() -> str:
    # Without a script, npm builds a project that has a binding.gyp.
    default = "node-gyp rebuild" if Path("binding.gyp").exists() else ""
    scripts = manifest().get("scripts")
    own = scripts.get("install") if isinstance(scripts, dict) else None
    script = own if isinstance(own, str) else default
    if "interrex-compile" in script:
        return script
    return f"{COMPILE} && {script}" if script.strip() else COMPILE


def install_for_node(tool: str, archives: list[str]) -> None:
    os.environ.pop("NODE_ENV", None)  # with `production`, npm would remove the devDependencies
    run(tool, *(["add"] if tool == "pnpm" else ["install", "--save"]), *archives)
    run("npm", "pkg", "set", f"scripts.install={install_script()}")
    run("node", "node_modules/interrex/scripts/compile.js", "--if-missing")


def install_with_pip(archive: str) -> None:
    text = VENDORED.sub(archive, read("requirements.txt"))
    if not VENDORED.search(requirements()):
        newline = "\r\n" if "\r\n" in text else "\n"
        text += (newline if text and not text.endswith("\n") else "") + archive + newline
    Path("requirements.txt").write_bytes(text.encode(errors="surrogateescape"))
    python = str(virtual_environment() / "bin/python")
    if output(python, "-m", "pip", "--version"):
        # pip would reuse the wheel that it built from an earlier archive of the same name.
        output(python, "-m", "pip", "cache", "remove", "interrex")
        run(python, "-m", "pip", "install", "-r", "requirements.txt")
    else:
        run("uv", "pip", "install", "--python", python, "-r", "requirements.txt")


@contextlib.contextmanager
def restored_on_failure(names: list[str]) -> Iterator[None]:
    saved = {path: path.read_bytes() if path.exists() else None for path in map(Path, names)}
    try:
        yield
    except BaseException:
        for path, data in saved.items():
            if data is None:
                path.unlink(missing_ok=True)
            else:
                path.write_bytes(data)
        with contextlib.suppress(OSError):
            os.rmdir("vendor")
        raise


def add() -> None:
    tool = find_tool()
    check_tools(tool)
    packages = node_packages() if tool in ("npm", "pnpm") else ["sdist"]
    archives = [ARCHIVES[package] for package in packages]
    earlier = set(VENDORED.findall(read(EDITED[tool][0])))
    print(f"add: building Interrex {VERSION} for {Path.cwd()}, which uses {tool}", flush=True)
    with tempfile.TemporaryDirectory() as dist:
        settings = {**os.environ, "DIST": dist, "INTERREX_PACKAGES": " ".join(packages)}
        subprocess.run([str(ROOT / "packaging/run")], env=settings, check=True)
        with restored_on_failure(EDITED[tool] + archives):
            os.makedirs("vendor", exist_ok=True)
            for archive in archives:
                shutil.copyfile(Path(dist, Path(archive).name), archive)
            if "node" in packages:
                install_for_node(tool, archives)
            else:
                print(f"add: {tool} now compiles it, which takes about a minute")
                if tool == "uv":
                    run("uv", "add", "--upgrade-package", "interrex", *archives)
                else:
                    install_with_pip(archives[0])
    for archive in earlier - set(VENDORED.findall(read(EDITED[tool][0]))):
        Path(archive).unlink(missing_ok=True)
    output("git", "add", "--force", *archives)  # many projects ignore *.tgz
    changed = ", ".join(name for name in EDITED[tool] if Path(name).exists())
    print(f"add: Interrex {VERSION} is installed. Commit {changed} and vendor/.")


def manual_steps(tools: list[str]) -> str:
    checkout, source = shlex.quote(str(ROOT)), ARCHIVES["sdist"]
    steps = [
        f"make -C {checkout} packages",
        f"cd {shlex.quote(str(Path.cwd()))}",
        f"mkdir -p vendor && cp {checkout}/dist/interrex-*gz vendor/",
        "git add --force vendor",
    ]
    text = "To install by hand:\n\n  " + "\n  ".join(steps)
    for tool in tools:
        if tool in ("npm", "pnpm", "yarn", "bun", "deno", "rush"):
            tool = "npm" if tool == "deno" else tool  # `deno add` takes no archive
            archives = [ARCHIVES[package] for package in node_packages()]
            script = f"npm pkg set scripts.install={shlex.quote(install_script())}"
            steps = [f"{tool} add {' '.join(archives)}", script]
            if tool == "rush":  # `rush add` takes none either
                names = {"node": "interrex", "nest": "@interrex/nestjs"}
                fields = [f"dependencies.{names[it]}=file:{ARCHIVES[it]}" for it in node_packages()]
                steps = [" ".join([script, *fields]), "rush update"]
        elif tool in ("uv", "poetry", "pdm"):
            steps = [f"{tool} add {source}"]
        elif tool == "rye":
            steps = [f"rye add interrex --path {source}"]
        elif tool == "pipenv":
            steps = [f"pipenv install {source}"]
        else:
            steps = [f"pip install {source}"]
            tool = "pip, after you have put this path among the project's requirements"
        text += f"\n\nThen, with {tool}:\n\n  " + "\n  ".join(steps)
    return text + "\n"


def main(name: str) -> None:
    # zsh does not expand the tilde in PROJECT=~/shop.
    # Path.resolve would raise an error for a loop of links.
    project = Path(os.path.realpath(os.path.expanduser(name)))
    if project == ROOT:
        sys.exit("add: name your project, as seen from the checkout: make add PROJECT=../shop")
    if not project.is_dir():
        advice = "" if project.exists() else " Put a path with spaces in quotes."
        sys.exit(f"add: {project} is not a folder.{advice}")
    os.chdir(project)
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)
    try:
        add()
    except UnclearError as error:
        sys.exit(f"add: {error}, so nothing was changed. {manual_steps(error.tools)}")
    except (RefusedError, OSError) as error:
        sys.exit(f"add: {error}. Nothing was changed.")
    except subprocess.CalledProcessError as error:
        sys.exit(f"add: {shlex.join(error.cmd)} failed. The project's own files are as they were.")
    except KeyboardInterrupt:
        sys.exit("add: interrupted. Run the command again to install.")


if __name__ == "__main__":
    main(sys.argv[1])
