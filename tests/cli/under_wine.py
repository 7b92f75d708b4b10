"""The Windows build of the command, beside Linux members. `make test-windows` runs this file."""

import contextlib
import io
import json
import re
import signal
import subprocess

import pytest
from private_servers import LIMIT, eventually

from interrex import Election

from .command import ROOT, Place, clean_environment
from .test_http import Sidecar

COMMAND = [ROOT / "scripts/wine.sh", ROOT / "build/windows/site-packages/bin/interrex.exe"]
LASTING = {"heartbeat": 0.1, "timeout": 60}
NAME = "größe 日本"


@contextlib.contextmanager
def started(*words, **environment):
    """The streams are bytes, so that a carriage return would show."""
    with subprocess.Popen(
        [*COMMAND, *words],
        env=clean_environment(LC_ALL="C.UTF-8", **environment),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
    ) as process:
        try:
            yield process
        finally:
            process.kill()


def ask(*words, **environment):
    with started(*words, **environment) as process:
        output, errors = process.communicate(timeout=LIMIT)
    return process.returncode, output.decode(), errors.decode()


@pytest.mark.timeout(900)
def test_npx_starts_the_command(tmp_path):
    """Windows's own npm installs, since its links differ from those on Linux."""
    tools = ROOT / ".toolchain/windows/programs/node_modules/npm/bin"
    (tmp_path / "package.json").write_text("{}")

    def run(tool, *words):
        command = [COMMAND[0], "node", f"Z:{tools / tool}-cli.js", "--offline", *words]
        with (tmp_path / "output").open("w+") as output:  # Wine's services would hold a pipe open
            streams = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output}
            status = subprocess.run(command, cwd=tmp_path, timeout=600, **streams).returncode
        return status, (tmp_path / "output").read_text()

    archives = [f"Z:{path}" for path in (ROOT / "build/windows/dist").glob("*.tgz")]
    status, output = run("npm", "install", *(name for name in archives if "nestjs" not in name))
    assert status == 0, output
    status, output = run(
        "npx", "--no", "interrex-win", "status", "--name", NAME, "--url", "memory:"
    )
    assert output == "no leader, 0 members\n"


@contextlib.contextmanager
def sidecar(*words):
    with started("run", "--http", "0", "--label", "windows", *words) as process:
        process.stderr = io.TextIOWrapper(process.stderr, encoding="utf-8")
        yield Sidecar(process)


def test_the_observing_verbs_speak_utf8(redis):
    place = Place(redis.url, NAME).arguments
    with Election(NAME, url=redis.url, label="čelo", **LASTING) as election:
        eventually(election.is_leader)
        term = election.term
        status, said = ask("status", *place)[:2]
        since = r"since [\d-]{10}T[\d:]{8}[+-]\d{4}, when it became the first leader"
        assert status == 0
        assert re.fullmatch(rf"čelo leads, term {term}, 1 member\n{since}\n", said)
        assert ask("members", *place)[1].startswith("čelo\tleader\t")
        assert ask("list", "[f-h]rö*", INTERREX_URL=redis.url)[1] == f"{NAME}\tčelo\t{term}\t1\n"
        with started("watch", *place) as watch:
            line = watch.stdout.readline().decode()
        assert re.fullmatch(rf"[\d-]{{10}}T[\d:]{{8}}[+-]\d{{4}} čelo leads, term {term}\n", line)
    assert ask("purge", "--url", redis.url, "gr*")[:2] == (0, f"{NAME}\tforgotten\n")


def test_doctor_examines_a_server(redis):
    _, output, _ = ask("doctor", "--json", "--url", redis.url)
    checks = {json.loads(line)["check"] for line in output.splitlines()}
    assert {"url", "round trip", "guarantee"} <= checks


def test_doctor_and_list_read_a_local_directory(tmp_path):
    url = f"local:///Z:{tmp_path}/élections"
    assert "the first member will create the directory" in ask("doctor", "--url", url)[1]
    with sidecar("--url", url, "--name", NAME) as one:
        eventually(one.leads)
        assert ask("list", "--url", url)[1].startswith(f"{NAME}\twindows\t")
        assert ask("doctor", "--url", url)[0] == 0


def test_the_sidecar_hands_over_on_ctrl_c(redis):
    times = ["--heartbeat", "100ms", "--timeout", "60"]
    with sidecar(*Place(redis.url).arguments, *times) as one:
        eventually(one.leads)
        with Election("x", url=redis.url, **LASTING) as standby:
            one.process.send_signal(signal.SIGINT)  # Wine turns it into Ctrl-C
            assert one.process.wait(LIMIT) == 130  # given only after the election has stopped
            eventually(standby.is_leader)


def test_run_refuses_a_command():
    status, output, errors = ask("run", "--url", "memory:", "--name", "x", "--", "cmd", "/c", "ver")
    assert (status, output) == (64, "")
    assert errors.startswith("interrex: running a command is not supported on Windows")


def test_options_may_follow_operands_and_a_wrong_one_is_named():
    status, _, errors = ask("transfer", "somebody", "--nmae", "x")
    assert status == 64
    assert errors == "interrex: transfer has no option --nmae; did you mean --name?\n"


def test_help_and_doctor_advise_only_what_windows_has():
    assert "./report.sh" not in ask("--help")[1]
    assert "not supported on Windows" in ask("run", "--help")[1]
    advice = ask("doctor", "--url", "local:")[1]
    assert "INTERREX_DIR" in advice
    assert "systemd" not in advice
