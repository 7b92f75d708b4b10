"""Builds the previous release.

CI does this on every change, so it compiles as little as it can: only the parts that a test asks
for, and of those only the files whose objects the checkout's own build has not left in ccache.
"""

import fcntl
import json
import os
import shutil

from .releases import HERE, PREVIOUS, ROOT, extract, run

TREE = ROOT / "build/releases" / PREVIOUS
NEST = TREE / "nestjs-module"
# Reading the types of other packages would be most of the compiler's work.
TRANSPILE = ["tsc", "--noCheck", "--noResolve", "--declaration", "false", "--types", "null"]
# ccache runs the prefix only after a miss, and must not store that object under the usual flags.
ON_A_MISS = {"CCACHE_PREFIX": str(HERE / "unoptimized.sh"), "CCACHE_READONLY_DIRECT": "1"}


def link(path, target):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.symlink_to(target)


def unpack():
    shutil.rmtree(TREE, ignore_errors=True)
    extract(TREE)
    # Other packages come from this checkout, further up.
    link(TREE / "node_modules/interrex", TREE)
    link(TREE / "node_modules/@interrex/nestjs", NEST)
    link(TREE / ".toolchain", ROOT / ".toolchain")
    shutil.copytree(ROOT / "third_party", TREE / "third_party", dirs_exist_ok=True)
    run(TREE / "scripts/third-party.sh")


def compile_targets(targets):
    """The cache is only hit with the same flags and relative paths as in this checkout."""
    options = (ROOT / "build/.options").read_text().replace(f"={ROOT}/", f"={TREE}/").split()
    options.append("-DINTERREX_BUILD_TESTS=OFF")
    if not shutil.which("ccache"):
        options += [f"-DCMAKE_{language}_FLAGS_RELWITHDEBINFO=-O0" for language in ("C", "CXX")]
    script = f'. scripts/cmake.sh && configure build "$@" && compile build {targets}'
    run("bash", "-c", script, "bash", *options, cwd=TREE, env=os.environ | ON_A_MISS)


def compile_nest():
    """The release's build.js would also check the types and emit ES modules."""
    version = json.loads((NEST / "package.json").read_text())["version"]
    sql = {file.stem: file.read_text() for file in (NEST / "sql").iterdir()}
    embedded = f'export const VERSION = "{version}";\nexport const SQL = {json.dumps(sql)};\n'
    (NEST / "src/embedded.ts").write_text(embedded)
    run(*TRANSPILE, "-p", NEST)


def once(name, step, *arguments):
    """Tests in several processes need each step, and only the first takes it."""
    TREE.parent.mkdir(parents=True, exist_ok=True)
    with TREE.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (stamp := TREE / f".has-{name}").exists():
            step(*arguments)
            stamp.touch()


def build_addon():
    once("sources", unpack)
    once("addon", compile_targets, "interrex_node")
    return TREE


def build():
    build_addon()
    once("programs", compile_targets, "interrex_python interrex_command")
    once("nest", compile_nest)
    return TREE
