"""The releases' examples, laid out so that they use this checkout's packages."""

import json
import shutil

from .processes import PROGRAMS
from .releases import COMMITS, RELEASES, ROOT, extract, run

NEST = ["bull-producer", "mqtt-gateway"]


def lay_out(directory):
    (directory / "node_modules").symlink_to(ROOT / "node_modules")
    for release in RELEASES:
        extract(release, directory / release, "examples")
    return directory


def versions(examples):
    """Each example with the releases that added or changed it. The same file need not run twice."""
    found = {}
    for release in RELEASES:
        for line in run(
            "git", "-C", ROOT, "ls-tree", "-r", COMMITS[release], "examples"
        ).splitlines():
            _, _, content, path = line.split()
            if (example := path.removeprefix("examples/")) in examples:
                found.setdefault((example, content), (release, example))
    return list(found.values())


def compile_demos(directory, releases=RELEASES):
    """Type-checks all in one run, since most of tsc's time goes into reading Nest's types."""
    for program in PROGRAMS.glob("*.ts"):
        shutil.copy(program, directory)
    project = {
        "extends": f"./{RELEASES[-1]}/examples/bull-producer/tsconfig.json",
        "compilerOptions": {"rootDir": ".", "outDir": "."},
        "include": ["*.ts", *(f"{one}/examples/{name}/src" for one in releases for name in NEST)],
        "exclude": [],
    }
    (directory / "tsconfig.json").write_text(json.dumps(project))
    run("tsc", "-p", directory)
    return {release: directory / release / "examples/bull-producer" for release in releases}
