"""Our sources may use all of Node.js 26, but a user's `lib` may be as old as ES2023."""

import pathlib
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]


def test_the_published_declarations_compile_with_es2023():
    older = ["--target", "es2023", "--lib", "es2023,esnext.disposable"]
    files = [*ROOT.glob("bindings/node/*.d.ts"), *ROOT.glob("bindings/node/compat/*.d.*ts")]
    options = ["--ignoreConfig", "--noEmit", "--strict", "--module", "node20", "--types", "node"]
    command = ["tsc", *options, *older, *map(str, files)]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True)
    assert (done.returncode, done.stdout) == (0, "")
