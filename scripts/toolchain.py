"""Installs pinned tools from conda-forge, for scripts/bootstrap.sh: toolchain.py TOOL...

Each tool gets a folder of its own in .toolchain/conda, and its programs appear in .toolchain/bin.
"""

import asyncio
import os
import shlex
import shutil
import sys
import traceback
from datetime import UTC, datetime
from pathlib import Path

import rattler  # type: ignore[import-not-found]  # only a machine that lacks a tool has it

HOME = Path(__file__).resolve().parents[1] / ".toolchain"
TOOLS = {  # the package, and its programs
    "cmake": ("cmake ==4.4.4", ["cmake", "ctest"]),
    "gcc": (f"gxx_impl_{rattler.Subdir.current()} ==16.2.0", ["gcc", "cc", "g++", "c++"]),
    "node": ("nodejs ==26.10.0", ["node", "npm", "npx"]),
    "python": ("python ==3.15.1 *_cp315", ["python3.15"]),
}
# Pins their dependencies, on every processor. Each download is checked against the channel's hash.
PUBLISHED_BEFORE = datetime(2027, 1, 8, tzinfo=UTC)


def expose(tool: str, prefix: Path, name: str) -> None:
    path = HOME / "bin" / name
    path.parent.mkdir(exist_ok=True)
    path.unlink(missing_ok=True)
    if tool == "gcc":  # it builds against Debian's headers and libraries, not conda-forge's
        (compiler,) = prefix.glob(f"bin/*-conda-linux-gnu-{name}")
        path.write_text(f'#!/bin/sh\nexec {shlex.quote(str(compiler))} --sysroot=/ "$@"\n')
        path.chmod(0o755)
    else:
        path.symlink_to(prefix / "bin" / name)


async def install(tool: str) -> None:
    prefix = HOME / "conda" / tool
    shutil.rmtree(prefix, ignore_errors=True)
    package, programs = TOOLS[tool]
    machine = rattler.VirtualPackage.detect()
    records = await rattler.solve(
        ["conda-forge"], [package], virtual_packages=machine, exclude_newer=PUBLISHED_BEFORE
    )
    wanted = [each for each in records if not each.name.normalized.startswith("sysroot_")]
    await rattler.install(wanted, prefix, show_progress=False)
    for name in programs:
        expose(tool, prefix, name)


def main(tools: list[str]) -> int:
    for tool in tools:
        try:
            asyncio.run(install(tool))
        except Exception:
            traceback.print_exc()
            print(f"toolchain: could not install {tool} from conda-forge", file=sys.stderr)
            return 1
    return 0


# Rattler's threads call into Python after they have delivered a result, and cannot be joined.
# One that meets the interpreter's finalization aborts the process, so there is none.
os._exit(main(sys.argv[1:]))
