"""Builds the previous release, and puts this checkout's tests into it.

CI does this on every change, so it compiles as little as it can.
"""

import fcntl
import json
import shutil

from .releases import BUILDS, PREVIOUS, ROOT, extract, run

TREE = BUILDS / PREVIOUS
TESTS = [f"tests/{name}" for name in ("effects", "node", "python", "support")]
QUEUES = "tests/node/queues"
NEST = TREE / "nestjs-module"
# Reading the types of other packages would be most of the compiler's work.
TRANSPILE = ["tsc", "--noCheck", "--noResolve", "--declaration", "false", "--types", "null"]


def link(path, target):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.symlink_to(target)


def compile_bindings():
    options = (ROOT / "build/.options").read_text().split()
    options += [f"-DCMAKE_{language}_FLAGS_RELWITHDEBINFO=-O0" for language in ("C", "CXX")]
    shutil.copytree(ROOT / "third_party", TREE / "third_party", dirs_exist_ok=True)
    run(TREE / "scripts/third-party.sh")
    targets = "interrex_node interrex_python interrex_command"
    script = f'. scripts/cmake.sh && configure build "$@" && compile build {targets}'
    run("bash", "-c", script, "bash", *options, "-DINTERREX_BUILD_TESTS=OFF", cwd=TREE)


def compile_nest():
    """The release's build.js would also check the types and emit ES modules."""
    version = json.loads((NEST / "package.json").read_text())["version"]
    sql = {file.stem: file.read_text() for file in (NEST / "sql").iterdir()}
    embedded = f'export const VERSION = "{version}";\nexport const SQL = {json.dumps(sql)};\n'
    (NEST / "src/embedded.ts").write_text(embedded)
    run(*TRANSPILE, "-p", NEST)


def build():
    """Tests in several processes need it, and only the first builds."""
    TREE.parent.mkdir(parents=True, exist_ok=True)
    with TREE.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (TREE / ".built").exists():
            build_anew()


def build_anew():
    shutil.rmtree(TREE, ignore_errors=True)
    extract(PREVIOUS, TREE)
    # Other packages come from this checkout, further up.
    link(TREE / "node_modules/interrex", TREE)
    link(TREE / "node_modules/@interrex/nestjs", NEST)
    compile_bindings()
    compile_nest()
    (TREE / ".built-nest").touch()  # or releases.py would build it again after the next release
    (TREE / ".built").touch()


def copy_tests():
    generated = shutil.ignore_patterns("node_modules", "__pycache__")
    for folder in (*TESTS, "nestjs-module/test"):
        shutil.rmtree(TREE / folder, ignore_errors=True)
        shutil.copytree(ROOT / folder, TREE / folder, ignore=generated)
    run("node", ROOT / QUEUES / "libraries.js")  # installs them
    link(TREE / QUEUES / "node_modules", ROOT / QUEUES / "node_modules")


def compile_nest_tests(files):
    """Returns the compiled files."""
    support = [it for it in (NEST / "test").rglob("*.ts") if not it.name.endswith(".test.ts")]
    project = {"extends": "./tsconfig.json", "include": list(map(str, [*files, *support]))}
    (NEST / "test/selected.json").write_text(json.dumps(project))
    run(*TRANSPILE, "-p", NEST / "test/selected.json")
    return [NEST / ".test" / file.relative_to(NEST / "test").with_suffix(".js") for file in files]


if __name__ == "__main__":
    build()
