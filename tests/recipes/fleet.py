"""Three machines that run one program. Each is a process group, with a log and a clock."""

import contextlib
import json
import os
import pathlib
import signal
import socket
import subprocess
import time

from pages import ROOT

MACHINES = range(3)
BYSTANDER = 3  # a fourth machine, which is a candidate and has no jobs


def shifted_clock(offset_s: float, folder: pathlib.Path) -> dict[str, str]:
    """Shifts the wall clock alone: leases go by the monotonic one."""
    if not offset_s:
        return {}
    found = sorted(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
    assert found, "libfaketime is missing: run scripts/bootstrap.sh libfaketime"
    source, timerfd = pathlib.Path(__file__).with_name("timerfd.c"), folder / "timerfd.so"
    if not timerfd.exists():
        subprocess.run(["cc", "-shared", "-fPIC", "-o", timerfd, source], check=True)
    return {
        "LD_PRELOAD": f"{timerfd} {found[0]}",
        "FAKETIME": f"{offset_s:+.3f}",
        "FAKETIME_DONT_FAKE_MONOTONIC": "1",
        "FAKETIME_FORCE_MONOTONIC_FIX": "0",
        "PYTHONPATH": ".",  # for sitecustomize.py
    }


def has_stopped(group: int) -> bool:
    """Whether SIGSTOP has reached every thread of a process group. They run on until then."""
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):  # it has ended
            if os.getpgid(int(pid)) != group:
                continue
            for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
                with contextlib.suppress(OSError):
                    # A parent whose child was stopped within vfork() stays in state D.
                    if (thread / "stat").read_text().rpartition(") ")[2][0] in "RS":
                        return False
    return True


class Fleet:
    def __init__(self, program, site, folder: pathlib.Path) -> None:
        self._program, self._site, self._folder = program, site, folder
        self._running: dict[int, subprocess.Popen[bytes]] = {}
        self._abandoned: list[subprocess.Popen[bytes]] = []
        self.election = program.election
        self.offsets_s = [0.0 for _ in (*MACHINES, BYSTANDER)]
        self.widest_skew_ms = 0

    def start(self, machine: int) -> None:
        clock = shifted_clock(self.offsets_s[machine], self._folder)
        environment = {**os.environ, **clock, "TZ": "UTC"}
        environment |= {"MACHINE": str(machine), "JOBS": " ".join(self._site.jobs)}
        environment["BROKER"] = self._site.broker
        skew_ms = round((max(self.offsets_s) - min(self.offsets_s)) * 1000)
        self.widest_skew_ms = max(self.widest_skew_ms, skew_ms)
        command = self._program.command
        if machine == BYSTANDER:
            command = ["node", "bystander.mjs", self.election, self._site.url]
        with (self._folder / f"log-{machine}").open("ab") as log:
            self._running[machine] = subprocess.Popen(
                # It ends with the harness, however that ends.
                ["setpriv", "--pdeathsig=KILL", *command],
                cwd=self._folder,
                env={**environment, "PYTHONUNBUFFERED": "1", "NO_COLOR": "1"},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )

    def signal(self, machine: int, number: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self._running[machine].pid, number)

    def is_frozen(self, machine: int) -> bool:
        return has_stopped(self._running[machine].pid)

    def end(self, machine: int, number: int, limit_s: float) -> None:
        self.signal(machine, number)
        self._running[machine].wait(limit_s)
        del self._running[machine]

    def abandon(self, machine: int) -> None:
        """Its process stays as it is until the trial ends."""
        self._abandoned.append(self._running.pop(machine))

    def ask(self, *words: str, election: str | None = None) -> str:
        """What the `interrex` command prints."""
        return self._run(*words, election=election).stdout

    def problems(self) -> list[tuple[str, str]]:
        """The kinds and names that `interrex check` lists. The file `checks` keeps its answers."""
        asked = self._run("check", "--json")
        assert asked.returncode == bool(asked.stdout), asked
        with (self._folder / "checks").open("a") as file:
            file.write(f"{time.time():.3f}\n{asked.stdout}")
        return [(it["kind"], it["name"]) for it in map(json.loads, asked.stdout.splitlines())]

    def _run(self, *words: str, election: str | None = None) -> subprocess.CompletedProcess[str]:
        where = ["--name", election or self.election, "--url", self._site.url]
        command = [ROOT / "build/interrex", *words, *where]
        return subprocess.run(command, capture_output=True, text=True)

    def label(self, machine: int) -> str:
        return f"{socket.gethostname()}:{self._running[machine].pid}"

    def check(self) -> None:
        for machine, process in self._running.items():
            assert process.poll() is None, f"machine {machine} ended by itself: {process.poll()}"

    def has_joined(self) -> bool:
        if self._program.election is None:
            return all((self._folder / f"joined-{p.pid}").exists() for p in self._running.values())
        said = self.ask("members")
        return all(f":{process.pid}\t" in said for process in self._running.values())

    def logs(self) -> str:
        return "\n".join(log.read_text(errors="replace") for log in self._folder.glob("log-*"))

    def close(self) -> None:
        for machine in list(self._running):
            self.end(machine, signal.SIGKILL, 60)
        for process in self._abandoned:
            os.killpg(process.pid, signal.SIGKILL)
            process.wait()
