"""`interrex run`: the command runs while its process leads, and at no other time."""

import os
import pathlib
import re
import resource
import signal
import socket
import struct
import subprocess
import sys
import time

import pytest
from private_servers import LIMIT, eventually

from .command import Place, boot_time, lives, pid_in

FOREVER = "echo $$ > pid; while :; do sleep 0.01; done"
STUBBORN = f"trap '' TERM; {FOREVER}"
AWAY = "setsid sh -c 'echo $$ > away; exec sleep 1000' > /dev/null 2>&1 &"


@pytest.fixture
def place(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return Place(f"local://{tmp_path}/elections")


@pytest.fixture
def far(redis, tmp_path, monkeypatch):
    """Where a leadership can be lost."""
    monkeypatch.chdir(tmp_path)
    return Place(redis.url)


# ---- what a shell sees ---------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("command", "status"),
    [
        (["true"], 0),
        (["sh", "-c", "exit 7"], 7),
        (["sh", "-c", "kill -KILL $$"], 137),
        (["no-such-program"], 127),
        (["/"], 126),
    ],
)
def test_the_exit_status_is_the_commands(place, command, status):
    assert place.ask("run", "--", *command).returncode == status


def test_a_preference_is_taken(place):
    words = ("--priority", "-5", "--preempt", "--successor", "newest")
    assert place.ask("run", *words, "--", "echo", "led").stdout == "led\n"


def test_the_command_learns_its_token_and_when_to_stop(place):
    code = "import os, sys; print(*(os.environ['INTERREX_' + word] for word in sys.argv[1:]))"
    told = place.ask("run", sys.executable, "-c", code, "TERM", "TOKEN", "STOP_FD").stdout
    assert re.fullmatch(r"(\d+) \1-[0-9a-f]{32} \d+\n", told)


def test_who_does_not_want_to_wait_is_told_by_the_status(place, tmp_path):
    with place.running("sh", "-c", FOREVER):
        pid_in(tmp_path / "pid")
        for patience in (["-n"], ["-w", "100ms"]):
            asked = place.ask("run", *patience, "echo", "ran")
            assert (asked.returncode, asked.stdout, asked.stderr) == (1, "", "")
            assert place.ask("run", *patience, "-E", "9", "echo").returncode == 9


def test_a_standby_says_who_leads_and_follows(place, tmp_path):
    with place.running("--label", "one", "sh", "-c", FOREVER) as first:
        pid_in(tmp_path / "pid")
        with place.running("--label", "two", "echo", "two ran") as second:
            assert second.stderr.readline() == "interrex: x: one leads, standing by\n"
            first.terminate()
            assert second.stdout.read() == "two ran\n"
            assert second.wait(LIMIT) == 0
        assert first.wait(LIMIT) == 143


def test_at_least_keeps_the_others_out_after_a_short_command(place):
    with place.running("--at-least", "60s", "echo", "ran") as process:
        assert process.stdout.readline() == "ran\n"
        assert place.ask("run", "-n", "true").returncode == 1
        process.terminate()
        assert process.wait(LIMIT) == 0


def test_restart_runs_it_again(place, tmp_path):
    with place.running("--restart", "sh", "-c", "echo ran; exit 3") as process:
        assert [process.stdout.readline() for _ in range(2)] == ["ran\n"] * 2
        process.terminate()
        assert process.wait(LIMIT) in (3, 143)  # it may just have ended


# ---- the end of a leadership ---------------------------------------------------------------------


def test_a_signal_reaches_the_command_once_and_its_answer_counts(place, tmp_path):
    script = "trap 'echo told; exit 5' INT; " + FOREVER
    with place.running("sh", "-c", script) as process:
        pid_in(tmp_path / "pid")
        process.send_signal(signal.SIGINT)
        assert process.stdout.read() == "told\n"
        assert process.wait(LIMIT) == 5


def test_other_signals_are_passed_on(place, tmp_path):
    script = "trap 'echo reloaded' HUP; " + FOREVER
    with place.running("sh", "-c", script) as process:
        pid_in(tmp_path / "pid")
        process.send_signal(signal.SIGHUP)
        assert process.stdout.readline() == "reloaded\n"
        assert process.poll() is None


def test_a_leader_that_is_asked_to_resign_ends_its_command_and_stands_by(far, tmp_path):
    with far.running("--label", "one", "sh", "-c", FOREVER) as process:
        first = pid_in(tmp_path / "pid")
        (tmp_path / "pid").unlink()
        assert far.ask("resign").returncode == 0
        second = pid_in(tmp_path / "pid")  # nobody else is there
        assert not lives(first)
        assert second != first
        assert process.poll() is None


def test_a_command_never_outlives_its_leadership_into_the_next_one(far, redis, tmp_path):
    with far.running("--profile", "wide", "sh", "-c", STUBBORN) as process:
        first = pid_in(tmp_path / "pid")
        redis.call("CLIENT", "KILL", "TYPE", "pubsub")  # leads again after a moment
        eventually(lambda: pid_in(tmp_path / "pid") != first)
        assert not lives(first)
        assert process.poll() is None


def test_once_means_once(far, tmp_path):
    with far.running("--once", "sh", "-c", FOREVER) as process:
        pid_in(tmp_path / "pid")
        far.ask("resign")
        assert process.wait(LIMIT) == 75


WRITER = """
import os, pathlib, signal, struct, time
signal.signal(signal.SIGTERM, signal.SIG_IGN)
last = os.open("last", os.O_CREAT | os.O_WRONLY)
pathlib.Path("pid").write_text(str(os.getpid()))
while True:
    os.pwrite(last, struct.pack("d", time.clock_gettime(time.CLOCK_BOOTTIME)), 0)
"""


@pytest.mark.parametrize("how", ["the store hangs", "interrex run hangs"])
def test_a_command_that_ignores_term_is_gone_before_the_leadership_is(far, redis, tmp_path, how):
    times = ["--heartbeat", "200ms", "--timeout", "3"]
    with far.running(*times, sys.executable, "-c", WRITER) as process:
        pid = pid_in(tmp_path / "pid")
        if how == "the store hangs":
            redis.freeze()
        else:
            process.send_signal(signal.SIGSTOP)
        stopped = boot_time()
        eventually(lambda: not lives(pid))
        assert stopped < struct.unpack("d", (tmp_path / "last").read_bytes())[0] < stopped + 3
        redis.thaw()
        process.send_signal(signal.SIGCONT)


def test_a_command_outlasts_an_outage_of_ten_seconds(far, redis, tmp_path):
    script = "echo $$ > pid; until [ -e done ]; do sleep 0.2; done"
    with far.running("--once", "sh", "-c", script) as process:
        pid_in(tmp_path / "pid")
        redis.freeze()
        time.sleep(10)
        redis.thaw()
        (tmp_path / "done").touch()
        assert process.wait(LIMIT) == 0


# ---- nothing outlives it -------------------------------------------------------------------------


def test_what_goes_into_the_background_belongs_to_the_run(place, tmp_path):
    with place.running("sh", "-c", AWAY) as process:
        away = pid_in(tmp_path / "away")
        assert place.ask("run", "-n", "true").returncode == 1
        process.terminate()
        assert process.wait(LIMIT) == 0  # the command's own; what it left behind was ended
        assert not lives(away)


@pytest.mark.parametrize("victim", ["interrex run", "the keeper"])
def test_whoever_is_killed_the_command_dies_too(place, tmp_path, victim):
    with place.running("sh", "-c", AWAY + STUBBORN) as process:
        pids = [pid_in(tmp_path / name) for name in ("away", "pid")]
        if victim == "interrex run":
            process.kill()
        else:
            children = f"/proc/{process.pid}/task/{process.pid}/children"
            subprocess.run(["kill", "-KILL", open(children).read().strip()], check=True)
        eventually(lambda: not any(map(lives, pids)))
        assert process.wait(LIMIT) in (70, -signal.SIGKILL)


@pytest.mark.parametrize("where", ["place", "far"])
def test_a_killed_runs_command_is_dead_before_the_next_starts(where, request, tmp_path):
    """The keeper is frozen, as one that gets no processor on a busy host."""
    place = request.getfixturevalue(where)
    writer = "sh -c 'echo $$ > pid; while :; do echo old >> journal; sleep 0.01; done' & wait"
    successor = "echo new >> journal; sleep 0.3; echo new >> journal"
    with place.running("sh", "-c", writer) as old:
        pid = pid_in(tmp_path / "pid")
        keeper = int(pathlib.Path(f"/proc/{old.pid}/task/{old.pid}/children").read_text())
        with place.running("sh", "-c", successor) as new:
            assert "standing by" in new.stderr.readline()
            os.kill(keeper, signal.SIGSTOP)
            try:
                old.kill()
                assert new.wait(LIMIT) == 0
                assert not lives(pid)
            finally:
                os.kill(keeper, signal.SIGCONT)
    assert (tmp_path / "journal").read_text().endswith("new\nnew\n")


@pytest.mark.parametrize("limit", [64, 512, 1024])
def test_the_pipe_that_kills_the_command_closes_first_under_any_limit(place, tmp_path, limit):
    """Linux releases the highest descriptor first. No fault can hold an exit between two."""

    def set_limit():
        resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))

    with place.running("sh", "-c", FOREVER, preexec_fn=set_limit) as process:
        pid_in(tmp_path / "pid")
        assert os.readlink(f"/proc/{process.pid}/fd/{limit - 1}").startswith("pipe:")


def test_the_commands_group_dies_if_run_and_its_keeper_are_killed_together(place, tmp_path):
    with place.running("sh", "-c", "sh -c 'echo $$ > pid; exec sleep 100' | cat") as process:
        pid = pid_in(tmp_path / "pid")
        keeper = int(pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text())
        process.send_signal(signal.SIGSTOP)  # or it would clean up after its keeper
        os.kill(keeper, signal.SIGKILL)
        eventually(lambda: not lives(keeper))
        process.kill()
        eventually(lambda: not lives(pid))


# ---- around it -----------------------------------------------------------------------------------


def test_systemd_hears_that_it_is_ready_what_it_does_and_that_it_lives(place, tmp_path):
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind(str(tmp_path / "notify"))
        manager.settimeout(LIMIT)
        environment = {"NOTIFY_SOCKET": str(tmp_path / "notify"), "WATCHDOG_USEC": "50000"}
        script = "echo ${NOTIFY_SOCKET-none}; sleep 1000"
        with place.running("sh", "-c", script, env=environment) as process:
            assert process.stdout.readline() == "none\n"
            heard = set()
            while not {"READY=1", "STATUS=leading", "WATCHDOG=1"} <= heard:
                heard.add(manager.recv(1000).decode())


def test_a_reader_that_sleeps_costs_no_leadership(far, tmp_path):
    """What is said to a full pipe is lost."""
    script = f"yes 2>&1 | head -c 70000 >&2 & {FOREVER}"
    with far.running("sh", "-c", script) as process:
        pid = pid_in(tmp_path / "pid")
        for _ in range(2):
            eventually(lambda: far.ask("resign").returncode == 0)
        eventually(lambda: far.ask("status").returncode == 0)
        assert process.poll() is None
        assert not lives(pid)


def children(pid):
    return [
        int(one) for one in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
    ]


def test_a_silent_store_does_not_start_it_again_and_again(far, redis, tmp_path):
    """Until a renewal has come through: else each start would be told to end at once."""
    command = "echo $$ > pid; echo $INTERREX_TERM >> terms; exec sleep 60"
    with far.running("--heartbeat", "100ms", "--timeout", "2s", "sh", "-c", command) as run:
        first = pid_in(tmp_path / "pid")
        (keeper,) = children(run.pid)
        assert children(keeper) == [first]
        redis.freeze()
        eventually(lambda: children(keeper) == [])
        until = time.monotonic() + 0.5  # while this process leads still
        while time.monotonic() < until:
            assert children(keeper) == []
        redis.thaw()
        eventually(lambda: len((tmp_path / "terms").read_text().split()) == 2)


def test_a_restart_says_how_the_last_one_ended(place):
    with place.running("--restart", "sh", "-c", "exit 3") as run:
        said = [run.stderr.readline() for _ in range(2)]
    assert said[1] == "interrex: x: the command exited with status 3; restarting in 1 s\n"


def test_options_may_follow_operands_but_not_the_command(place):
    assert place.ask("transfer", "nobody", "--namespace", "other").returncode == 1
    assert place.ask("run", "echo", "--name", "y").stdout == "--name y\n"


def test_a_command_without_an_input_gets_an_empty_one(place):
    line = f"{' '.join(place.command('run', '--', 'cat'))} <&- 2>&-"
    assert subprocess.run(["sh", "-c", line], timeout=LIMIT).returncode == 0


def test_what_can_not_be_written_is_no_success(place):
    line = f"{' '.join(place.command('members', '--help'))} > /dev/full"
    assert subprocess.run(["sh", "-c", line], timeout=LIMIT).returncode == 70
