"""Builds the previous release.

CI does this on every change, so it compiles as little as it can.
"""

import fcntl
import json
import shutil

from .releases import PREVIOUS, ROOT, extract, run

TREE = ROOT / "build/releases" / PREVIOUS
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
    return TREE


def build_anew():
    shutil.rmtree(TREE, ignore_errors=True)
    extract(TREE)
    # Other packages come from this checkout, further up.
    link(TREE / "node_modules/interrex", TREE)
    link(TREE / "node_modules/@interrex/nestjs", NEST)
    compile_bindings()
    compile_nest()
    (TREE / ".built").touch()
