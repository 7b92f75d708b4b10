"""A crontab's line on several hosts: `run --tick`, `run -n`, and what `jobs` shows of them."""

import contextlib
import json
import os
import pathlib
import signal
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from private_servers import LIMIT, eventually

from interrex import Election

from .command import Place, clean_environment, interrex, pid_in

FOREVER = "echo $$ > pid; while :; do sleep 0.01; done"
QUICK = ["--heartbeat", "100ms", "--timeout", "2s"]


@pytest.fixture(autouse=True)
def here(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture(params=["local", "redis", "postgres", "etcd"])
def anywhere(request, tmp_path):
    if request.param == "local":
        return Place(f"local://{tmp_path}/elections")
    return Place(request.getfixturevalue(request.param).url, tmp_path.name)


@pytest.fixture
def place(redis):
    return Place(redis.url)


def jobs(place):
    return [json.loads(line) for line in place.ask("jobs", "--json").stdout.splitlines()]


def test_three_hosts_and_a_late_one_run_a_tick_once(anywhere, tmp_path):
    line = [*QUICK, "--tick", "7", "sh", "-c", "echo $INTERREX_TICK >> ran"]
    with anywhere.running(*line) as a, anywhere.running(*line) as b, anywhere.running(*line) as c:
        assert [(host.wait(LIMIT), host.stderr.read()) for host in (a, b, c)] == [(0, "")] * 3
    assert anywhere.ask("run", *line).returncode == 0
    assert (tmp_path / "ran").read_text() == "7\n"
    assert [(job["tick"], job["outcome"]) for job in jobs(anywhere)] == [(7, "done")]


def test_a_failure_is_its_hosts_status_and_is_listed_and_reset(place):
    line = ["--label", "web-1", "--job", "a report", "--tick", "minute", "--retry"]
    assert place.ask("run", *line, "sh", "-c", "exit 3").returncode == 3
    (job,) = jobs(place)
    assert (job["job"], job["outcome"], job["runner"]) == ("a report", "failed", "web-1")
    assert job["tick"] % 60_000 == 0
    assert -5000 <= job["startedAt"] - job["tick"] < 55_000 + LIMIT * 1000
    name, tick, outcome, _, due, runner = place.ask("jobs").stdout.rstrip("\n").split("\t")
    assert (name, tick[-4:], outcome, due, runner) == ("a report", ":00Z", "failed", "-", "web-1")
    unknown = place.ask("jobs", "--reset", "another")
    assert (unknown.returncode, 'no job is named "another"' in unknown.stderr) == (1, True)
    assert place.ask("jobs", "--reset", "a report").returncode == 0
    assert place.ask("jobs").returncode == 1


def test_hosts_from_5_s_early_to_55_s_late_have_one_minute(place, tmp_path):
    def start_at(second):
        env = clean_environment(LD_PRELOAD=str(library), FIXED_TIME=str(minute + second))
        done = place.ask("run", "--tick", "minute", "printenv", "INTERREX_TICK", env=env)
        assert done.returncode == 0, done.stderr
        return int(done.stdout) // 1000 - minute if done.stdout else None

    library, minute = tmp_path / "fixed_clock.so", 1_577_847_600
    source = pathlib.Path(__file__).with_name("fixed_clock.c")
    subprocess.run(["cc", "-shared", "-fPIC", source, "-o", library], check=True)
    assert [start_at(second) for second in (-5, 2, 35, 54, 55)] == [0, None, None, None, 60]


def test_a_job_is_reset_beside_a_live_leader(anywhere, tmp_path):
    with anywhere.running(*QUICK, "--tick", "1", "sh", "-c", FOREVER):
        pid_in(tmp_path / "pid")
        (job,) = jobs(anywhere)
        assert anywhere.ask("jobs", "--reset", job["job"]).returncode == 0
        assert jobs(anywhere) == []


@pytest.mark.parametrize(("more", "output"), [([], ""), (["--retry"], "again\n")])
def test_a_killed_run_is_reported_and_repeated_with_retry(place, tmp_path, more, output):
    with place.running("--label", "one", "--tick", "1", *more, "sh", "-c", FOREVER) as first:
        pid_in(tmp_path / "pid")
        first.kill()
    second = place.ask("run", "--tick", "1", *more, "echo", "again")
    assert (second.returncode, second.stdout) == (0, output)
    third = place.ask("run", "--tick", "2", "true")
    assert 'job "x": tick 1 was interrupted: one stopped' in second.stderr + third.stderr


def test_a_command_that_gets_the_signal_first_is_repeated(place, tmp_path):
    with place.running("--tick", "1", "--retry", "sh", "-c", FOREVER) as first:
        os.kill(pid_in(tmp_path / "pid"), signal.SIGTERM)
        time.sleep(0.005)
        first.terminate()
        first.wait(LIMIT)
    assert place.ask("run", "--tick", "1", "--retry", "echo", "again").stdout == "again\n"


@pytest.mark.parametrize("line", [["--tick", "1"], ["-n", "--at-least", "60s"]])
def test_a_dropped_subscription_starts_nothing_twice(redis, place, tmp_path, line):
    with place.running(
        "--profile", "wide", *line, "sh", "-c", f"echo >> starts; {FOREVER}"
    ) as process:
        pid_in(tmp_path / "pid")
        redis.call("client", "kill", "type", "pubsub")
        assert process.wait(LIMIT) == 75
        assert "will not be run again" in process.stderr.read()
    assert place.ask("run", *line, "sh", "-c", "echo >> starts").returncode in (0, 1)
    assert (tmp_path / "starts").read_text() == "\n"


def test_a_tick_that_nobody_runs_is_an_error(redis, place, tmp_path):
    with place.running("sh", "-c", FOREVER):
        pid_in(tmp_path / "pid")
        late = place.ask("run", "--tick", "1", "-w", "300ms", "true")
    assert (late.returncode in (69, 75), "tick 1 was not run" in late.stderr) == (True, True)
    redis.kill()
    assert place.ask("run", "--tick", "1", "-w", "300ms", "true").returncode == 69


@pytest.mark.parametrize("takeover", ["fast", "safe"])
def test_no_wait_tells_a_dead_holder_from_a_live_one(anywhere, tmp_path, takeover):
    is_etcd = anywhere.arguments[1].startswith("etcd")
    line = [*QUICK, *([] if is_etcd and takeover == "fast" else ["--takeover", takeover])]
    with anywhere.running(*line, "sh", "-c", FOREVER) as holder:
        pid_in(tmp_path / "pid")
        beside = anywhere.ask("run", *line, "-n", "echo", "ran")
        assert (beside.returncode, beside.stdout, beside.stderr) == (1, "", "")
        holder.send_signal(signal.SIGKILL)
    eventually(lambda: holder.poll() is not None)
    if takeover == "fast":
        assert anywhere.ask("status").stdout.startswith("no leader")
    after = anywhere.ask("run", *line, "-n", "echo", "ran")
    assert (after.returncode, after.stdout) == (0, "ran\n")


def test_no_wait_ends_when_its_store_is_gone(redis, place, tmp_path):
    with place.running("--timeout", "1s", "--heartbeat", "100ms", "-n", "sh", "-c", FOREVER) as run:
        pid_in(tmp_path / "pid")
        redis.kill()
        assert run.wait(LIMIT) == 69


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (["--tick", "hour"], '--tick is "hour": it must be minute, or a whole number'),
        (["--tick", "-1"], '--tick is "-1"'),
        (["--tick", ""], '--tick is ""'),
        (["--tick", "9007199254740992"], "from 0 to 2^53 - 1"),
        (["--retry"], "--retry needs --tick"),
        (["--tick", "1", "-n"], "--no-wait cannot be combined with --tick"),
        (["--tick", "1", "--job", ""], "the job name is empty"),
        (["--tick", "1", "--job", "a\x1b[2J"], "without control characters"),
    ],
)
def test_what_makes_no_tick_is_refused(tmp_path, words, said):
    refused = interrex(
        "run", "--name", "x", "--url", f"local://{tmp_path}/e", *words, "echo", "ran"
    )
    assert (refused.returncode, refused.stdout) == (64, "")
    assert said in refused.stderr
    assert "\x1b" not in refused.stderr


def test_a_tick_that_is_due_during_a_run_is_skipped_or_waits(anywhere, tmp_path):
    def line(tick, overlap, script):
        return [*QUICK, "--tick", str(tick), "--overlap", overlap, "sh", "-c", script]

    until_told = "echo 1 >> ran; until [ -e go ]; do sleep 0.01; done; echo 1 ended >> ran"
    with anywhere.running(*line(1, "skip", until_told)) as first:
        eventually((tmp_path / "ran").exists)
        skipped = anywhere.ask("run", *line(2, "skip", "echo 2 >> ran"))
        assert (skipped.returncode, skipped.stderr) == (0, "")
        (job,) = jobs(anywhere)
        assert (job["tick"], job["outcome"], job["skippedTick"]) == (1, "running", 2)
        with anywhere.running(*line(3, "wait", "echo 3 >> ran")) as third:
            eventually(lambda: len(anywhere.ask("members").stdout.splitlines()) == 2)
            (tmp_path / "go").touch()
            assert (first.wait(LIMIT), third.wait(LIMIT)) == (0, 0)
    assert anywhere.ask("run", *line(2, "skip", "echo 2 >> ran")).returncode == 0
    assert (tmp_path / "ran").read_text() == "1\n1 ended\n3\n"


def test_a_tick_that_a_later_skip_covers_is_reported_by_its_own_process(place, tmp_path):
    def line(tick, script):
        return [*QUICK, "--tick", str(tick), "--overlap", "skip", "sh", "-c", script]

    def said(tick):
        asked = place.ask("run", *line(tick, "echo ran"))
        assert (asked.returncode, asked.stdout) == (0, "")
        return asked.stderr

    assert place.ask("run", *line(1, "true")).returncode == 0
    with place.running(*line(3, "touch began; until [ -e go ]; do sleep 0.01; done")) as run:
        eventually((tmp_path / "began").exists)
        assert said(5) == ""
        assert "tick 4 was skipped, together with a later tick" in said(4)
        assert "tick 2 was not run: it was skipped, or a later tick was started first" in said(2)
        assert [said(tick) for tick in (1, 3, 5)] == [""] * 3
        (tmp_path / "go").touch()
        assert run.wait(LIMIT) == 0


@pytest.mark.parametrize("frozen", [None, 2])
def test_ticks_that_wait_together_run_oldest_first(anywhere, tmp_path, frozen):
    def start(tick, script):
        line = [*QUICK, "--tick", str(tick), "--overlap", "wait", "sh", "-c", script]
        host = stack.enter_context(anywhere.running(*line))
        eventually(lambda: f'"tick":{tick}' in anywhere.ask("members").stdout)
        return host

    with contextlib.ExitStack() as stack:
        runner = start(1, FOREVER)
        pid_in(tmp_path / "pid")
        hosts = {tick: start(tick, f"echo {tick} >> ran") for tick in (5, 3, 4, 2)}
        if frozen:
            stack.callback(hosts[frozen].kill)
            hosts.pop(frozen).send_signal(signal.SIGSTOP)
        runner.kill()
        assert [host.wait(LIMIT) for host in hosts.values()] == [0] * len(hosts)
    assert [int(tick) for tick in (tmp_path / "ran").read_text().split()] == sorted(hosts)


def test_a_killed_run_does_not_make_the_next_tick_skip(anywhere, tmp_path):
    with anywhere.running(*QUICK, "--tick", "1", "--overlap", "skip", "sh", "-c", FOREVER) as host:
        pid_in(tmp_path / "pid")
        host.kill()
    line = [*QUICK, "--tick", "2", "--overlap", "skip", "echo", "ran"]
    assert anywhere.ask("run", *line).stdout == "ran\n"


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["--tick", "1", "--overlap", "Skip"], '--overlap is "Skip": it must be allow, skip or'),
        (["--overlap", "skip"], "--overlap needs --tick"),
    ],
)
def test_a_bad_overlap_is_refused(place, words, message):
    refused = place.ask("run", *words, "true")
    assert (refused.returncode, message in refused.stderr) == (64, True)


def test_jobs_names_a_conflict(place, redis):
    def member(label):
        return Election("x", url=redis.url, label=label)

    with member("mailer") as leader, ThreadPoolExecutor() as pool, contextlib.ExitStack() as stack:
        eventually(leader.is_leader)
        finished = threading.Event()
        stack.callback(finished.set)
        pool.submit(leader.run_once, "mail", 1, lambda run: finished.wait())
        eventually(lambda: [job["outcome"] for job in jobs(place)] == ["running"])
        standby = stack.enter_context(member("exporter"))
        pool.submit(standby.run_once, "export", 1, print)
        eventually(lambda: leader.job_conflict)
        listed = place.ask("jobs")
    assert (listed.returncode, listed.stdout.split("\t")[0]) == (0, "mail")
    assert 'the leader lacks "export", which cannot run' in listed.stderr


def test_a_command_has_its_last_success_and_its_failure_is_kept(place, tmp_path):
    for tick, status in enumerate((0, 3, 0), 1):
        script = f'echo "[$INTERREX_LAST_SUCCESS]" >> ran; exit {status}'
        assert place.ask("run", "--tick", str(tick), "sh", "-c", script).returncode == status
    assert (tmp_path / "ran").read_text().split() == ["[]", "[1]", "[1]"]
    assert jobs(place)[0]["lastFailure"]["message"] == "the command exited with status 3"


def test_attempts_repeat_a_command_that_fails(place, tmp_path):
    line = ["--tick", "1", "--attempts", "3", "--retry-delay", "1ms", "--timeout", "10s"]
    assert (
        place.ask("run", *line, "sh", "-c", "echo $INTERREX_ATTEMPT >> ran; exit 3").returncode == 3
    )
    assert (tmp_path / "ran").read_text() == "1\n2\n3\n"


def test_a_command_is_ended_at_its_time_limit_or_on_request(place, tmp_path):
    line = ["--job", "export", "--retry", "--timeout", "10s", "--tick"]
    assert place.ask("run", *line, "1", "--time-limit", "50ms", "sleep", "600").returncode == 124
    assert "time limit of 50 ms" in jobs(place)[0]["lastFailure"]["message"]
    with place.running(*line, "2", "sh", "-c", FOREVER) as host:
        eventually((tmp_path / "pid").exists)
        running = place.ask("jobs", "--abort", "export")
        assert (running.returncode, running.stderr) == (0, "")
        assert host.wait(LIMIT) == 124
    assert "on request" in jobs(place)[0]["lastFailure"]["message"]
    idle = place.ask("jobs", "--abort", "export")
    assert (idle.returncode, 'job "export" is not running\n' in idle.stderr) == (0, True)


@pytest.mark.parametrize("option", ["--attempts", "--retry-delay", "--time-limit"])
def test_a_bad_limit_is_refused_by_name(place, option):
    refused = place.ask("run", "--tick", "1", option, "0", "true")
    assert (refused.returncode, f'{option} is "0"' in refused.stderr) == (64, True)


def test_a_number_after_retry_is_refused_before_the_tick_is_used(place):
    refused = place.ask("run", "--tick", "1", "--retry", "3", "--", "true")
    assert (refused.returncode, "use --attempts 3" in refused.stderr) == (64, True)
    assert place.ask("run", "--tick", "1", "sh", "-c", "exit 3").returncode == 3
