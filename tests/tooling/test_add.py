"""What `make add` makes of a project before it builds. tests/package/add.sh goes on from there."""

import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
VERSION = json.loads((ROOT / "package.json").read_text())["version"]
NODE = {"package.json": "{}"}
NEST = {"package.json": '{ "dependencies": { "@nestjs/core": "12" } }'}
HOME = pathlib.Path(sys.executable).resolve().parent
VENV = {".venv/pyvenv.cfg": f"home = {HOME}\ninclude-system-site-packages = false"}
PIP = {"requirements.txt": "django\n", **VENV}
PROJECT = {"pyproject.toml": "[project]\n"}
INCLUDING = {**VENV, "requirements.txt": "-r base.txt\n"}
YARN_ABOVE = {"../package.json": '{"workspaces": ["other"]}', "../yarn.lock": ""}
NAME = "my shop's $HOME"
UV_ROOT = "[tool.uv.workspace]\nmembers = [\n  # the shop's own\n  'my*',\n]"


def write_program(path, body):
    path.unlink(missing_ok=True)
    path.write_text(f"#!/bin/sh\n{body}\n")
    path.chmod(0o755)


def list_members(tmp_path, tool, *folders, otherwise="exit 1"):
    """Imitates the tool's list of a workspace. tests/package/add.sh asks the real tools."""
    paths = [str(tmp_path / folder) for folder in folders]
    said = json.dumps([{"path": it} for it in paths]) if tool == "pnpm" else "\n".join(paths)
    answer = f"ls | workspace) echo {shlex.quote(said)} ;;"
    write_program(tmp_path / "bin" / tool, f"case $1 in {answer} *) {otherwise} ;; esac")


@pytest.fixture
def add(tmp_path):
    """Runs it in a checkout whose build only names its packages, and fails."""
    checkout, project, tools = tmp_path / "interrex", tmp_path / NAME, tmp_path / "bin"
    for folder in (checkout / "packaging", project, tools):
        folder.mkdir(parents=True)
    scripts = (f"packaging/{name}.py" for name in ("add", "choice", "project", "tools"))
    for file in ("Makefile", "package.json", *scripts):
        shutil.copy(ROOT / file, checkout / file)
    write_program(checkout / "packaging/run", 'echo "builds [$INTERREX_PACKAGES]"; exit 1')
    for program in ("make", "cc", "c++", "node"):
        (tools / program).symlink_to(shutil.which(program))
    (tools / "python3").symlink_to(sys.executable)
    for program in ("npm", "pnpm", "yarn", "uv", "poetry"):
        write_program(tools / program, "exit 1")

    def contents():
        return {it: it.is_symlink() or it.is_dir() or it.read_bytes() for it in project.rglob("*")}

    def run(files, path=f"../{NAME}", *words):
        for name, text in files.items():
            (project / name).parent.mkdir(parents=True, exist_ok=True)
            (project / name).write_text(text, "utf-8", "surrogateescape")
        if (project / ".venv").exists():
            (project / ".venv/bin").mkdir()
            (project / ".venv/bin/python").symlink_to(os.path.realpath(sys.executable))
        before = contents()
        done = subprocess.run(
            ["make", "add", f"PROJECT={path}", *words],
            cwd=checkout,
            env={"PATH": str(tools), "HOME": str(tmp_path)},
            capture_output=True,
            text=True,
        )
        assert done.returncode != 0
        assert contents() == before
        assert "Traceback" not in done.stderr
        return done.stdout + done.stderr

    return run


@pytest.mark.parametrize(
    ("files", "tool", "packages"),
    [
        (NODE, "npm", "node"),
        (NEST, "npm", "node nest"),
        ({"package.json": "\ufeff{\r\n}\r\n", "pyproject.toml": "[tool.ruff]"}, "npm", "node"),
        ({**NEST, "pnpm-lock.yaml": ""}, "pnpm", "node nest"),
        ({"package.json": '{"packageManager": "pnpm@10.0.0"}', "yarn.lock": ""}, "pnpm", "node"),
        ({**PROJECT, ".python-version": "3.15"}, "uv", "sdist"),
        ({"pyproject.toml": '[build-system]\nbuild-backend = "uv_build"'}, "uv", "sdist"),
        ({**PROJECT, **PIP, "uv.lock": ""}, "uv", "sdist"),
        ({**PROJECT, **PIP}, "pip", "sdist"),
        (VENV, "pip", "sdist"),
        ({**NODE, **VENV, "requirements.txt": "./vendor/interrex-0.6.0.tar.gz"}, "pip", "sdist"),
        ({**NODE, **YARN_ABOVE, "package-lock.json": ""}, "npm", "node"),
        ({**NODE, "package-lock.json": "", "node_modules/.yarn-integrity": ""}, "npm", "node"),
        ({**NODE, "node_modules/.modules.yaml": ""}, "pnpm", "node"),
        ({**INCLUDING, "base.txt": "-r ./requirements.txt\n# interrex"}, "pip", "sdist"),
        ({**NEST, "yarn.lock": ""}, "yarn", "node nest"),
        ({**NODE, "node_modules/.yarn-integrity": ""}, "yarn", "node"),
        ({**NODE, "node_modules/.yarn-state.yml": ""}, "yarn", "node"),
        ({**NODE, **YARN_ABOVE}, "npm", "node"),
        ({**PIP, "poetry.lock": ""}, "poetry", "sdist"),
        (
            {"package.json": '{"devEngines": {"packageManager": {"name": "yarn"}}}'},
            "yarn",
            "node",
        ),
        ({"package.json": '{"config": {"packageManager": "yarn"}}'}, "npm", "node"),
        (
            {
                **NODE,
                "package-lock.json": "",
                "../yarn.lock": "",
                "../package.json": '{"workspaces": {"packages": ["./my*"]}}',
            },
            "yarn",
            "node",
        ),
        (
            {
                "package.json": '{"x": "file:vendor/interrex-0.6.0.tgz"}',
                **VENV,
                "requirements.txt": "./vendor/interrex-0.6.0.tar.gz",
            },
            "npm and pip",
            "node sdist",
        ),
    ],
)
def test_it_builds_what_the_project_needs(add, files, tool, packages):
    assert f"which uses {tool}\nbuilds [{packages}]" in add(files)


@pytest.mark.parametrize(
    ("files", "reason", "command"),
    [
        ({}, "has no package.json", "uv add ./vendor/"),
        ({**NEST, "bun.lock": ""}, "uses bun", ".tgz ./vendor/interrex-nestjs-"),
        (
            {**NODE, "package-lock.json": "", "pnpm-lock.yaml": ""},
            "npm or pnpm",
            "WITH=npm or WITH=pnpm",
        ),
        ({**NODE, **PIP}, "npm or pip", 'WITH="npm pip"'),
        ({**PIP, "requirements.in": ""}, "uses pip-tools", "pip install"),
        (PROJECT, "pip or uv", "WITH=uv"),
        ({**VENV, "requirements.txt": "six==1 --hash=sha256:0"}, "has hashes", "pip install"),
        ({**VENV, "requirements.txt": "Interrex @ file:///a"}, "another source", "pip install"),
        ({**NODE, "deno.lock": ""}, "uses deno", "npm add"),
        ({**NODE, "../rush.json": ""}, "uses rush", "rush update"),
        ({"package.json": '{"scripts": null}', "bun.lock": ""}, "uses bun", "scripts.install="),
        ({"package.json": '{"scripts": {"install": 1}}', "bun.lock": ""}, "uses bun", "bun add"),
        ({**PIP, "environment.yaml": ""}, "uses conda", "pip install"),
        ({"pyproject.toml": "[project]\n[tool.rye]", ".python-version": ""}, "uses rye", "uv add"),
        (
            {**VENV, "requirements.txt": "#\n# This file is autogenerated by pip-compile with"},
            "is generated",
            "pip install",
        ),
        (
            {**VENV, "requirements.txt": "# This file was autogenerated by uv via the following"},
            "is generated",
            "pip install",
        ),
        ({**INCLUDING, "base.txt": "six==1 --hash=sha256:0"}, "has hashes", "pip install"),
        ({**INCLUDING, "base.txt": "./vendor/interrex-0.6.0.tar.gz"}, "another source", "pip in"),
        (
            {**INCLUDING, "base.txt": "-ra/b.txt", "a/b.txt": "-c c.txt", "a/c.txt": "interrex==1"},
            "another source",
            "pip install",
        ),
    ],
)
def test_an_unclear_project_gets_the_commands(add, files, reason, command):
    said = add(files)
    assert reason in said
    assert command in said
    assert "builds [" not in said


@pytest.mark.parametrize(
    ("files", "missing"),
    [
        (NODE, "c++"),
        (NODE, "node"),
        (NODE, "python3"),
        (PIP, "cc"),
        ({**NODE, "pnpm-lock.yaml": ""}, "pnpm"),
        ({"uv.lock": ""}, "uv"),
    ],
)
def test_a_missing_tool_is_named_before_the_build(add, files, missing, tmp_path):
    (tmp_path / "bin" / missing).unlink()
    said = add(files)
    assert f"{missing} is missing" in said or f"needs {missing}, which" in said
    assert "builds [" not in said


def test_an_old_node_is_refused(add, tmp_path):
    write_program(tmp_path / "bin/node", "echo v20.9.0")
    assert "node is v20.9.0, and Interrex needs 26.0" in add(NODE)


@pytest.mark.parametrize(
    ("files", "path", "words"),
    [
        (NODE, f"~/{NAME}/", "builds [node]"),
        (NODE, "", "make add PROJECT=../shop"),
        (NODE, ".", "as seen from the checkout"),
        (NODE, "../my", "my is not a folder"),
        ({"package.json": '{"name": "shop",}'}, f"../{NAME}", "not a valid JSON object"),
        ({"requirements.txt": ""}, f"../{NAME}", "no virtual environment"),
        ({"requirements.txt": "\udcff\udcfea\0"}, f"../{NAME}", "requirements.txt is not valid"),
        ({**VENV, "requirements.txt": "# caf\udce9"}, f"../{NAME}", "Save it as UTF-8"),
        ({**NODE, "Dockerfile": "# caf\udce9"}, f"../{NAME}", "Dockerfile is not valid UTF-8"),
    ],
)
def test_input_as_people_type_it(add, files, path, words):
    assert words in add(files, path)


def test_a_loop_of_links_is_no_folder(add, tmp_path):
    (tmp_path / "loop").symlink_to("loop")
    assert "loop is not a folder" in add({}, "../loop")


def test_a_failed_installation_restores_the_files(add, tmp_path):
    write_program(tmp_path / "interrex/packaging/run", f': >"$DIST/interrex-{VERSION}.tgz"')
    write_program(tmp_path / "bin/npm", "echo half >package.json; : >package-lock.json; exit 1")
    assert ".tgz failed. The project's own files are as they were" in add(NODE)


@pytest.mark.parametrize("tool", ["pnpm", "yarn"])
def test_a_project_that_rules_out_npm_gets_the_script(add, tool, tmp_path):
    write_program(tmp_path / "interrex/packaging/run", f': >"$DIST/interrex-{VERSION}.tgz"')
    write_program(tmp_path / "bin/npm", f'exec "{shutil.which("npm")}" "$@"')
    show = f"{shutil.which('cat')} package.json; exit 1"
    answers = f"--version) echo 1.22.22 ;; exec | run) {show} ;;"
    write_program(tmp_path / "bin" / tool, f"case $1 in {answers} esac")
    said = add({"package.json": json.dumps({"devEngines": {"packageManager": {"name": tool}}})})
    assert re.search(r'"install": ?"interrex-compile --if-missing"', said)
    assert "EBADDEVENGINES" not in said


@pytest.mark.parametrize(
    ("before", "line"),
    [
        ("six", "{}"),
        ("# ./vendor/interrex-0.6.0.tar.gz\n", "{}"),
        ("\ufeffvendor/interrex-0.6.0.tar.gz[cron] # jobs\r\n", "{}[cron] # jobs"),
    ],
)
def test_the_installer_gets_one_requirement(add, before, line, tmp_path):
    archive = f"interrex-{VERSION}.tar.gz"
    write_program(tmp_path / "interrex/packaging/run", f': >"$DIST/{archive}"')
    write_program(tmp_path / "bin/uv", f"{shutil.which('cat')} requirements.txt; exit 1")
    said = add({**VENV, "requirements.txt": before}).splitlines()
    assert [it for it in said if it.startswith("./")] == [line.format(f"./vendor/{archive}")]


@pytest.mark.parametrize(
    ("given", "words"),
    [
        ("uv", "which uses uv\nbuilds [sdist]"),
        ("pnpm uv", "which uses pnpm and uv\nbuilds [node sdist]"),
        (" Yarn,uv ", "which uses yarn and uv\n"),
        ("bun", "bun add"),
        ("npm pnpm", "only one tool for Node.js"),
        ("cargo", "has to name some of npm, pnpm, yarn, uv, poetry, pip"),
    ],
)
def test_with_chooses_the_tools(add, given, words):
    assert words in add({**NODE, **PROJECT, "uv.lock": ""}, f"../{NAME}", f"WITH={given}")


def test_with_needs_the_tools_manifest(add):
    assert "the project has no package.json" in add(PROJECT, f"../{NAME}", "WITH=npm")


@pytest.mark.parametrize(
    ("files", "lister", "member", "tool"),
    [
        ({**NODE, "../pnpm-workspace.yaml": "packages: [m*]"}, "pnpm", NAME, "pnpm"),
        ({**NODE, "../pnpm-workspace.yaml": "packages: [a]"}, "pnpm", "a", "npm"),
        ({**PROJECT, "../pyproject.toml": UV_ROOT}, "uv", NAME, "uv"),
        ({**PIP, "../pyproject.toml": UV_ROOT}, "uv", "my other", "pip"),
    ],
)
def test_pnpm_and_uv_say_who_is_a_member(add, tmp_path, files, lister, member, tool):
    list_members(tmp_path, lister, ".", member)
    assert f"which uses {tool}\nbuilds [" in add(files)


@pytest.mark.parametrize(
    ("files", "tool"),
    [
        ({**NODE, "../pnpm-workspace.yaml": "packages: [m*]"}, "pnpm"),
        ({**PROJECT, "../pyproject.toml": UV_ROOT}, "uv"),
    ],
)
def test_a_workspace_whose_tool_gives_no_list_is_refused(add, tmp_path, files, tool):
    write_program(tmp_path / "bin" / tool, "echo its reason >&2; exit 1")
    assert f"its reason\n\nCorrect that, or update {tool}. Nothing was changed" in add(files)
    (tmp_path / "bin" / tool).unlink()
    assert f"needs {tool}, which is not in PATH" in add(files)


@pytest.mark.parametrize(
    ("root", "manifest"),
    [
        ({"package.json": '{"workspaces": ["apps/*", "!apps/old"]}'}, "package.json"),
        ({"package.json": '{"workspaces": ["{apps,libs}/{api,**-2}"]}'}, "package.json"),
        ({"package.json": '{"workspaces": ["apps/{api,web-@(1|2)}"]}'}, "package.json"),
        (
            {"package.json": '{"workspaces": {"packages": ["apps/[aw]*"], "nohoist": ["tools"]}}'},
            "package.json",
        ),
        ({**NODE, "pnpm-workspace.yaml": "packages: [apps/api, apps/web-2]"}, "package.json"),
        ({"pyproject.toml": '[tool.uv.workspace]\nmembers = ["apps/[aw]*"]'}, "pyproject.toml"),
    ],
)
def test_a_workspaces_root_names_its_members(add, tmp_path, root, manifest):
    for tool in ("pnpm", "uv"):
        list_members(tmp_path, tool, NAME, f"{NAME}/apps/web-2", f"{NAME}/apps/api")
    folders = ("apps/api", "apps/api/node_modules/a", "apps/old", "apps/web-2", "tools")
    said = add({**root, **{f"{folder}/{manifest}": "{}" for folder in folders}})
    named = [line.strip() for line in said.splitlines() if line.startswith("  ")]
    assert named == [str(tmp_path / NAME / "apps" / it) for it in ("api", "web-2")]
    if manifest == "package.json":
        assert "builds [" in add({}, f"../{NAME}", re.search(r"WITH=\w+", said)[0])


def test_a_failure_restores_the_lock_file_of_the_workspace(add, tmp_path):
    write_program(tmp_path / "interrex/packaging/run", f': >"$DIST/interrex-{VERSION}.tgz"')
    list_members(tmp_path, "pnpm", ".", NAME, otherwise="echo half >../pnpm-lock.yaml; exit 1")
    said = add({**NODE, "../pnpm-workspace.yaml": "packages: ['*']", "../pnpm-lock.yaml": "whole"})
    assert "as they were" in said
    assert (tmp_path / "pnpm-lock.yaml").read_text() == "whole"


@pytest.mark.parametrize(
    ("member", "lines", "advice"),
    [
        ("", "COPY package*.json ./\nRUN npm ci\nCOPY . .", "COPY vendor vendor"),
        ("api", "COPY api/package.json api/\nRUN npm ci", "COPY api/vendor api/vendor"),
        ("", "RUN apt-get install g++\nCOPY --chown=1 . .\nRUN npm ci", None),
        ("", "RUN npm i\nCOPY . .", "COPY vendor vendor"),
        ("", "RUN yarn --frozen-lockfile\nCOPY . .", "COPY vendor vendor"),
        ("", "RUN npm i -g pnpm && pip install uv\nCOPY vendor vendor\nRUN npm ci", None),
    ],
)
def test_it_names_the_line_that_a_dockerfile_lacks(add, tmp_path, member, lines, advice):
    project = tmp_path / NAME
    (project / member).mkdir(exist_ok=True)
    (project / member / "package.json").write_text("{}")
    (project / "package.json").write_text('{"workspaces": ["api"]}' if member else "{}")
    (project / "Dockerfile").write_text(f"FROM node\n{lines}\n")
    write_program(tmp_path / "interrex/packaging/run", f': >"$DIST/interrex-{VERSION}.tgz"')
    write_program(tmp_path / "bin/npm", "exit 0")
    command = ["make", "add", f"PROJECT={project / member}"]
    settings = {"cwd": tmp_path / "interrex", "env": {"PATH": str(tmp_path / "bin")}}
    said = subprocess.check_output(command, text=True, **settings)
    assert re.findall(r"COPY .*", said) == ([advice] if advice else [])
