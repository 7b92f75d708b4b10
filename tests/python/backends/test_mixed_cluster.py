"""The examples that elect over a network of their own: UDP, HTTP and asyncio streams."""

import os
import pathlib
import re
import signal
import subprocess
import sys
from collections.abc import Iterator

import pytest
from conftest import eventually, free_port
from pages import ROOT, compile_c


class Processes:
    """Each is called by its port, and writes into a file of its own."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.directory = directory
        self.commands: dict[str, list[str]] = {}
        self.running: dict[str, subprocess.Popen[bytes]] = {}

    def command(self, example: str) -> list[str]:
        source = ROOT / "examples" / example
        if source.suffix == ".c":
            return [str(compile_c(source, self.directory / "leader"))]
        runner = [sys.executable, "-X", "dev"] if source.suffix == ".py" else ["node"]
        return [*runner, str(source)]

    def plan(self, commands: list[list[str]]) -> None:
        self.commands = {str(free_port()): command for command in commands}

    def start(self, name: str, *more: str) -> None:
        command = [*self.commands[name], name, ",".join(self.commands), *more]
        with (self.directory / name).open("ab") as said:
            self.running[name] = subprocess.Popen(command, stdout=said, stderr=said)

    def status_after(self, sent: signal.Signals, name: str) -> int:
        """Only the C program handles SIGTERM itself."""
        is_c = self.commands[name] == [str(self.directory / "leader")]
        return 0 if is_c and sent == signal.SIGTERM else -sent

    def said(self) -> str:
        return "\n".join((self.directory / name).read_text("utf-8") for name in self.commands)

    def leaders(self) -> dict[int, str]:
        """Who said that it leads, by term."""
        said = self.said()
        return {int(term): name for name, term in re.findall(r"(\d+) leads, term (\d+)", said)}

    def next_leader(self, after: int) -> int:
        """The newest term, once there is one after this one."""
        eventually(lambda: max(self.leaders(), default=0) > after)
        return max(self.leaders())


@pytest.fixture
def processes(tmp_path: pathlib.Path) -> Iterator[Processes]:
    processes = Processes(tmp_path)
    yield processes
    for process in processes.running.values():
        process.kill()
        process.wait()


@pytest.mark.parametrize("saves", [False, True], ids=["forgetting", "saving"])
@pytest.mark.share("saving")
def test_three_languages_are_one_election(processes: Processes, saves: bool) -> None:
    state = processes.directory / "state"
    more = [str(state)] if saves else []
    processes.plan([processes.command(f"udp/leader.{kind}") for kind in ("c", "py", "mjs")])
    for name in processes.commands:
        processes.start(name, *more)
    term = processes.next_leader(0)
    for sent in (signal.SIGKILL, signal.SIGTERM, signal.SIGKILL):
        leader = processes.leaders()[term]
        os.kill(processes.running[leader].pid, sent)
        assert processes.running[leader].wait(20) == processes.status_after(sent, leader)
        term = processes.next_leader(term)
        assert processes.leaders()[term] != leader, processes.said()
        processes.start(leader, *more)  # the next round needs its vote
    eventually(lambda: len(list(state.glob("*.state"))) == (3 if saves else 0))


@pytest.mark.parametrize("example", ["http/leader.mjs", "streams/leader.py"])
@pytest.mark.share("streams/leader.py")
def test_the_count_goes_on_after_all_were_killed(processes: Processes, example: str) -> None:
    processes.plan([processes.command(example)] * 3)
    term = 0
    for _ in range(2):
        for process in processes.running.values():
            process.kill()
            process.wait()
        # Read before the starts, since two of the three may elect before the last has started.
        last = max(processes.leaders()) if processes.running else 0
        for name in processes.commands:
            processes.start(name, str(processes.directory / "state"))
        term = processes.next_leader(last)
    leader = processes.running[processes.leaders()[term]]
    leader.terminate()
    assert leader.wait(20) == -signal.SIGTERM
    processes.next_leader(term)
    led = sorted(re.findall(r"term (\d+), leadership (\d+)", processes.said()))
    counts = [int(count) for _, count in led]
    assert len(counts) >= 3
    assert counts == sorted(set(counts))


@pytest.mark.parametrize(
    "example",
    ["udp/leader.c", "udp/leader.mjs", "udp/leader.py", "http/leader.mjs", "streams/leader.py"],
)
def test_one_without_a_majority_says_so_and_can_be_ended(
    processes: Processes, example: str
) -> None:
    processes.plan([processes.command(example)] * 3)
    name = next(iter(processes.commands))
    processes.start(name, str(processes.directory / "state"))
    eventually(lambda: "did not answer" in (processes.directory / name).read_text("utf-8"))
    processes.running[name].terminate()
    assert processes.running[name].wait(20) == processes.status_after(signal.SIGTERM, name)
