"""What a person sees at a terminal, screen by screen."""

import os
import pathlib
import re
import shutil
import subprocess
import textwrap
import time
from collections.abc import Iterator

import pytest
from private_servers import LIMIT, eventually

from interrex import Election

from .command import PROGRAM, clean_environment

LASTING = {"heartbeat": 0.05, "timeout": 5}
SEEN_AS = [  # what differs from run to run, at its own width
    (r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d[+-]\d{4}", "TIME"),
    (r"\b\d{13}\b", "TERM"),
    (r"\b[0-9a-f]{8}\b", "MEMBERID"),
    (r"127\.0\.0\.1:\d+", "HOST"),
]


class Terminal:
    """A shell in a terminal of 90 columns."""

    def __init__(self, directory: pathlib.Path, url: str) -> None:
        self._tmux = ["tmux", "-S", str(directory / "tmux"), "-f", "/dev/null"]
        path = f"{PROGRAM.parent}:{os.environ['PATH']}"
        environment = clean_environment(INTERREX_URL=url, PATH=path, LC_ALL="C.UTF-8")
        shell = "env PS1='$ ' sh"  # not of the environment: a shell between would lose it
        self._say("new-session", "-d", "-x", "90", "-y", "40", shell, env=environment)

    def _say(self, *words: str, **options: object) -> str:
        command = [*self._tmux, *words]
        done = subprocess.run(command, capture_output=True, text=True, timeout=LIMIT, **options)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def screen(self) -> str:
        text = self._say("capture-pane", "-p")
        for pattern, name in SEEN_AS:
            text = re.sub(pattern, name, text)
        return "\n".join(line.rstrip() for line in text.splitlines()).rstrip("\n")

    def await_line(self, line: str) -> None:
        """Until this is the last one."""
        eventually(lambda: self.screen().splitlines()[-1:] == [line])

    def type(self, text: str) -> None:
        self._say("send-keys", text, "Enter")

    def interrupt(self) -> None:
        self._say("send-keys", "C-c")

    def end(self) -> None:
        self._say("kill-server")


@pytest.fixture
def terminal(redis, tmp_path: pathlib.Path) -> Iterator[Terminal]:
    assert shutil.which("tmux")
    terminal = Terminal(tmp_path, redis.url)
    try:
        terminal.await_line("$")
        yield terminal
    finally:
        terminal.end()


def shows(terminal: Terminal, expected: str) -> None:
    wanted = textwrap.dedent(expected).strip("\n")
    deadline = time.monotonic() + LIMIT
    while terminal.screen() != wanted and time.monotonic() < deadline:
        time.sleep(0.01)
    assert terminal.screen() == wanted


def test_a_manual_run_is_confirmed(terminal, redis):
    with Election("x", url=redis.url, links="off", heartbeat=0.2, timeout=30) as member:
        member.every("export", 86_400, lambda _: None, retry=False)
        eventually(member.jobs)
        terminal.type("interrex jobs --name x --run export")
        eventually(lambda: 'job "export" has started' in terminal.screen())


def test_who_leads_and_who_follows(terminal, redis):
    with (
        Election("job", url=redis.url, label="web-1", meta={"zone": "a"}, **LASTING) as one,
        Election("job", url=redis.url, label="web-2", **LASTING),
    ):
        terminal.type("interrex status --name job; interrex members --name job")
        terminal.await_line("$")
        terminal.type("interrex watch --name job")
        terminal.await_line("TIME web-1 leads, term TERM")
        one.resign()
        terminal.await_line("TIME web-2 leads, term TERM")
        terminal.interrupt()
        shows(
            terminal,
            """
            $ interrex status --name job; interrex members --name job
            web-1 leads, term TERM, 2 members
            since TIME, when it became the first leader
            web-1                         leader    MEMBERID  {"zone":"a"}
            web-2                         follower  MEMBERID
            $ interrex watch --name job
            TIME web-1 leads, term TERM
            TIME no leader
            TIME web-2 leads, term TERM
            ^C
            $
            """,
        )


def test_a_standby_takes_over_and_is_interrupted(terminal, redis):
    with Election("job", url=redis.url, label="web-1", **LASTING):
        # The child prints, because dash loses a SIGINT that arrives while it forks.
        terminal.type("interrex run --name job -- sh -c '(echo works; exec sleep 60); :'")
        terminal.await_line("interrex: job: web-1 leads, standing by")
    terminal.await_line("works")
    terminal.interrupt()
    terminal.await_line("^C$")
    terminal.type("echo $?")
    shows(
        terminal,
        """
        $ interrex run --name job -- sh -c '(echo works; exec sleep 60); :'
        interrex: job: web-1 leads, standing by
        interrex: job: no leader, standing by
        interrex: job: leading: it replaced web-1, which shut down
        works
        ^C$ echo $?
        130
        $
        """,
    )


def test_what_is_wrong_is_said_in_lines_that_fit(terminal):
    terminal.type("interrex run -- true; interrex stats; interrex doctor --url redis://127.0.0.1:1")
    shows(
        terminal,
        """
        $ interrex run -- true; interrex stats; interrex doctor --url redis://HOST
        interrex: --name is missing: it is required to identify the election
        interrex: unknown command stats; did you mean status?
        ok       url           redis://HOST (--url)
        problem  connection    redis://HOST: Connection refused
                               > start the server, correct the host and port in the URL, or check
                                 the firewall
        $
        """,
    )
