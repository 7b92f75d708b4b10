"""A step of the set-up that fails names itself, and one that has succeeded does not fail."""

import os
import pathlib
import re
import shutil
import subprocess
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
# It imitates the real client's threads, which can abort a process that finalizes Python.
RATTLER = """
import atexit, os, types
atexit.register(os.abort)
Subdir = types.SimpleNamespace(current=lambda: "linux-64")
VirtualPackage = types.SimpleNamespace(detect=list)
async def solve(channels, packages, **options):
    if packages[0].startswith("nodejs"):
        raise OSError("the channel is down")
    return []
async def install(records, prefix, **options):
    prefix.mkdir(parents=True)
"""


@pytest.fixture
def checkout(tmp_path):
    shutil.copytree(ROOT / "scripts", tmp_path / "scripts")
    shutil.copy(ROOT / ".python-version", tmp_path)
    return tmp_path


def install(checkout, *tools):
    (checkout / "scripts/rattler.py").write_text(RATTLER)
    command = [sys.executable, checkout / "scripts/toolchain.py", *tools]
    return subprocess.run(command, capture_output=True, text=True)


def test_the_installer_does_not_wait_for_its_clients_threads_to_abort_it(checkout):
    assert install(checkout, "cmake").returncode == 0
    assert sorted(os.listdir(checkout / ".toolchain/bin")) == ["cmake", "ctest"]


def test_the_installer_names_the_tool_and_the_cause(checkout):
    ended = install(checkout, "cmake", "node")
    assert ended.returncode == 1
    assert "the channel is down\ntoolchain: could not install node from" in ended.stderr


def program(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


PYTHON = f"python{(ROOT / '.python-version').read_text().strip()}"
WORKING = {
    ".toolchain/bin/dpkg-query": 'shift 3; printf "%s installed\\n" "$@"',
    ".toolchain/bin/gcc": "echo 16",
    ".toolchain/bin/cmake": "echo version 4.4",
    **dict.fromkeys([f".toolchain/bin/{it}" for it in ("node", "promtool", "python3")], "true"),
    ".toolchain/bin/npm": "mkdir -p node_modules",
    ".toolchain/installer/bin/pip": "true",
    ".toolchain/installer/bin/python": "kill -ABRT $$",
    f".venv/bin/{PYTHON}": "true",
    ".venv/bin/pip": "true",
    "scripts/third-party.sh": "true",
}


@pytest.mark.parametrize(
    ("crashing", "step"),
    [
        (None, None),
        (".toolchain/bin/cmake", "install GCC, CMake, Node.js or Python from conda-forge"),
        (".toolchain/bin/npm", "install the npm packages"),
        ("scripts/third-party.sh", "fetch the sources in third_party"),
        (".venv/bin/pip", "install the Python packages"),
    ],
)
def test_a_step_that_crashes_is_named(checkout, crashing, step):
    for name, text in WORKING.items():
        program(checkout / name, "kill -ABRT $$" if name == crashing else text)
    (checkout / "nestjs-module").mkdir()
    for name in ["package.json", "package-lock.json", "nestjs-module/package.json"]:
        (checkout / name).touch()
    (checkout / "requirements-dev.txt").touch()
    ended = subprocess.run([checkout / "scripts/bootstrap.sh"], capture_output=True, text=True)
    named = [line for line in ended.stderr.splitlines() if "could not" in line]
    if step:
        assert named == [f"bootstrap: could not {step} (exit status 134)"]
        assert ended.returncode == 134
    else:
        assert (ended.returncode, named) == (0, [])


def test_a_build_whose_python_crashes_says_so(checkout):
    program(checkout / ".toolchain/bin/python", "kill -ABRT $$")
    ended = subprocess.run([checkout / "scripts/build.sh"], capture_output=True, text=True)
    assert ended.returncode == 134
    assert "build: could not find Python's include folder (exit status 134)" in ended.stderr


def test_an_interrupted_installation_is_finished_before_the_next(checkout):
    """The programs are imitations, and apt's policy files lie in the test's folder."""
    script = checkout / "scripts/bootstrap.sh"
    script.write_text(re.sub(r"=/(usr/sbin|etc)/", f"={checkout}/", script.read_text()))
    programs = {
        "id": "echo 0",
        "dpkg-query": "true",
        "dpkg": "touch configured",
        "apt-get": 'test "$1" = update || test -e configured',
    }
    for name, text in (WORKING | {f".toolchain/bin/{k}": v for k, v in programs.items()}).items():
        program(checkout / name, text)
    variables = os.environ | {"INTERREX_PACKAGES": "nest"}
    ended = subprocess.run([script, "--packages"], env=variables, capture_output=True, text=True)
    assert (ended.returncode, ended.stderr) == (0, "")
    assert "apt-get install make" in ended.stdout
