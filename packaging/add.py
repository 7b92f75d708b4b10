"""Adds Interrex to a project, by the steps of docs/reference/packages.md: make add PROJECT=../shop.

Every check comes before the build, and a failed installation restores the project's files. This
runs on the Python 3.9 of macOS, without any package.
"""

import contextlib
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from choice import choose, members_of, top_of
from project import RefusedError, UnclearError, output, read, uses_nest, vendored_in
from tools import TOOLS, Job, Tool, fields_of, install_script, specs_of

ROOT = Path(__file__).resolve().parent.parent
VERSION = json.loads(read(ROOT / "package.json"))["version"]
PACKAGES = {  # as packaging/run names them
    "node": ("interrex", f"interrex-{VERSION}.tgz"),
    "nest": ("@interrex/nestjs", f"interrex-nestjs-{VERSION}.tgz"),
    "sdist": ("interrex", f"interrex-{VERSION}.tar.gz"),
}


def packages_of(tool: Tool) -> list[str]:
    if not tool.is_for_node:
        return ["sdist"]
    return ["node", "nest"] if uses_nest() else ["node"]


def job_of(tool: Tool) -> Job:
    here, top = Path.cwd(), top_of(for_node=tool.is_for_node)
    home = top if tool.shares_archive and not vendored_in(tool.manifest) else here
    vendor = f"{os.path.relpath(home)}/vendor"
    archives = {
        name: f"{vendor}/{file}" for name, file in map(PACKAGES.__getitem__, packages_of(tool))
    }
    return Job(
        archives, top, home, top == here and bool(members_of(top, for_node=tool.is_for_node))
    )


def edited_by(tool: Tool, job: Job) -> list[str]:
    files = [Path(tool.manifest), job.home / tool.manifest, *(job.top / it for it in tool.locks)]
    return list(dict.fromkeys(map(os.path.relpath, files)))


def archives_named(tool: Tool, job: Job) -> set[Path]:
    return {job.home / archive for archive in vendored_in(job.home / tool.manifest)}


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
        for folder in {path.parent for path in saved if path.parent.name == "vendor"}:
            with contextlib.suppress(OSError):
                folder.rmdir()
        raise


def dockerfile_advice(job: Job) -> Iterator[str]:
    """An image usually installs its dependencies before it has copied the whole project."""
    commands = (
        r"p?npm (ci|fetch|i|install)\b(?![^\n&]* (-g|--global)\b)",
        r"yarn(?= *($|&|install|workspaces|--))",
        r"pip3? install[^\n&]* (-r|--requirement|\.)",
        r"uv sync|poetry install",
    )
    install, top = rf"(?m)^(?!#).*\b(?:{'|'.join(commands)})", job.top
    copies_all = r"(?mi)^(COPY|ADD)\s+(--(?!from)\S+\s+)*\./?\s"
    vendor = job.home.relative_to(top) / "vendor"
    for file in sorted({*top.glob("Dockerfile*"), *Path.cwd().glob("Dockerfile*")}):
        before = re.split(install, read(file))[0]
        if (
            "FROM" in before.upper()
            and "vendor" not in before
            and not re.search(copies_all, before)
        ):
            yield f"add: in {file}, put this before the installation: COPY {vendor} {vendor}"


def add(given: str) -> None:
    tools = {name: TOOLS[name] for name in choose(given)}
    jobs = {name: job_of(tool) for name, tool in tools.items()}
    packages = [package for tool in tools.values() for package in packages_of(tool)]
    archives = [archive for job in jobs.values() for archive in job.archives.values()]
    edited = [file for name, job in jobs.items() for file in edited_by(tools[name], job)]
    earlier = {name: archives_named(tools[name], job) for name, job in jobs.items()}
    advice = sorted({line for job in jobs.values() for line in dockerfile_advice(job)})
    used = " and ".join(tools)
    print(f"add: building Interrex {VERSION} for {Path.cwd()}, which uses {used}", flush=True)
    os.environ.pop("NODE_ENV", None)  # with `production`, npm would remove the devDependencies
    with tempfile.TemporaryDirectory() as dist:
        settings = {**os.environ, "DIST": dist, "INTERREX_PACKAGES": " ".join(packages)}
        subprocess.run([str(ROOT / "packaging/run")], env=settings, check=True)
        with restored_on_failure(edited + archives):
            for archive in archives:
                Path(archive).parent.mkdir(exist_ok=True)
                shutil.copyfile(Path(dist, Path(archive).name), archive)
            for name, tool in tools.items():
                if not tool.is_for_node:
                    print(f"add: {name} now compiles it, which takes about a minute")
                assert tool.install
                tool.install(jobs[name])
    for name, job in jobs.items():
        for file in earlier[name] - archives_named(tools[name], job):
            file.unlink(missing_ok=True)
    output("git", "add", "--force", *archives)  # many projects ignore *.tgz
    changed = ", ".join(name for name in edited if Path(name).exists())
    vendors = " and ".join(sorted({f"{Path(archive).parent}/" for archive in archives}))
    print(f"add: Interrex {VERSION} is installed. Commit {changed} and {vendors}.")
    for line in advice:
        print(line)


def manual_steps(names: list[str]) -> str:
    checkout = shlex.quote(str(ROOT))
    steps = [
        f"make -C {checkout} packages",
        f"cd {shlex.quote(str(Path.cwd()))}",
        f"mkdir -p vendor && cp {checkout}/dist/interrex-*gz vendor/",
        "git add --force vendor",
    ]
    text = "To install by hand:\n\n  " + "\n  ".join(steps)
    for name in names:
        job = job_of(TOOLS[name])
        values = {
            "paths": " ".join(job.archives.values()),
            "specs": " ".join(specs_of(job)),
            "fields": " ".join(fields_of(job)),
            "script": shlex.quote(install_script()),
        }
        again = f"make -C {checkout} add PROJECT={shlex.quote(str(Path.cwd()))} WITH={name}"
        steps = [step.format(**values) for step in TOOLS[name].steps] or [again]
        text += f"\n\nThen, with {name}:\n\n  " + "\n  ".join(steps)
    return text + "\n"


def main(name: str, given: str) -> None:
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
        add(given)
    except UnclearError as error:
        sys.exit(f"add: {error}, so nothing was changed. {manual_steps(error.tools)}")
    except (RefusedError, OSError) as error:
        sys.exit(f"add: {error}. Nothing was changed.")
    except subprocess.CalledProcessError as error:
        state = "The project's own files are as they were, but perhaps not its installed packages."
        sys.exit(f"add: {shlex.join(error.cmd)} failed. {state}")
    except KeyboardInterrupt:
        sys.exit("add: interrupted. Run the command again to install.")


if __name__ == "__main__":
    main(*sys.argv[1:])
