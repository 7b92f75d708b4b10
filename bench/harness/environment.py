"""The machine, the commit and the versions that a run is measured on."""

from __future__ import annotations

import os
import pathlib
import platform
import re
import subprocess

ROOT = pathlib.Path(__file__).absolute().parents[2]
PROGRAMS = {"Node.js": "node", "Redis": "redis-server", "etcd": "etcd"}
PINNED = {
    "kube-apiserver": ("scripts/kube-apiserver.sh", "kubernetes-server="),
    "client-go": ("tests/kubernetes/programs/go.mod", "k8s.io/client-go v"),
    "etcd's Raft library": ("bench/peers/etcd-raft/go.mod", "raft/v3 v"),
    "`redis-semaphore`": ("bench/peers/redis-semaphore/package.json", '"redis-semaphore": "'),
}
WRITTEN = ("README.md", "docs")  # a run changes these itself, and they change no figure


def output(*command: str) -> str:
    try:
        return subprocess.run(command, cwd=ROOT, capture_output=True, text=True).stdout.strip()
    except OSError:
        return ""


def version(said: str, after: str = "") -> str:
    found = re.search(rf"{re.escape(after)}(\d+(?:\.\d+)+)", said)
    return found[1] if found else "unknown"


def versions() -> str:
    found = {"Python": platform.python_version()}
    found |= {name: version(output(program, "--version")) for name, program in PROGRAMS.items()}
    found["PostgreSQL"] = version(output("pg_config", "--version"))
    for name, (path, after) in PINNED.items():
        found[name] = version((ROOT / path).read_text(), after)
    return ", ".join(f"{name} {number}" for name, number in found.items())


def machine() -> str:
    model = re.search(r"model name\s*: (.+)", pathlib.Path("/proc/cpuinfo").read_text())
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    kernel = ".".join(platform.release().split(".")[:2])
    cores = f"{len(os.sched_getaffinity(0))} cores ({model[1] if model else platform.machine()})"
    return f"{cores}, {memory / 1e9:.0f} GB of memory, Linux {kernel}"


def commit() -> str:
    name = output("git", "rev-parse", "--short", "HEAD") or "unknown"
    changes = output("git", "status", "--porcelain", "--", *(f":!{path}" for path in WRITTEN))
    return f"`{name}` with local changes" if changes else f"`{name}`"
