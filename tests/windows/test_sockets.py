"""The loop, its wake-ups and the proof of an exit on Winsock, by small C programs."""

import pathlib
import subprocess

import pytest

pytestmark = pytest.mark.timeout(500)  # the first use compiles Zig's C runtime for these flags

ROOT = pathlib.Path(__file__).parents[2]
COMPILE = '. packaging/zig.sh && "$zig" cc -target x86_64-windows-gnu "$@"'
FLAGS = ["-O2", "-s", "-w", "-fno-sanitize=undefined"]
FLAGS += ["-fno-strict-aliasing", "-DEV_STAT_ENABLE=0", "-Icore", "-Ithird_party/libev"]
SOURCES = ["core/os/libev/ev.c", "core/os/address.c"]
SOURCES += ["core/os/windows/socket.c", "core/os/windows/wakeup.c"]
SOURCES += [f"core/os/windows/{name}.c" for name in ("rendezvous", "account", "system")]


def output_of(name, folder, *arguments):
    program = folder / f"{name}.exe"
    words = [*FLAGS, f"tests/windows/{name}.c", *SOURCES, "-lws2_32", "-o", program]
    subprocess.run(["bash", "-c", COMPILE, "compile", *words], cwd=ROOT, check=True)
    command = [ROOT / "scripts/wine.sh", program, *arguments]
    return subprocess.check_output(command, text=True, timeout=300)


def test_a_loop_serves_thousands_of_sockets(tmp_path):
    assert output_of("many_sockets", tmp_path, "4200") == "4200 readable, 4200 writable\n"


def test_racing_signals_never_leave_a_wakeup_deaf(tmp_path):
    assert output_of("racing_signals", tmp_path) == "2000 of 2000\n"


def test_a_broken_connection_proves_no_exit_while_the_process_lives(tmp_path):
    said = output_of("proven_exit", tmp_path)
    assert said == "unknown 0, trusted 1, closed 0, reset 0, killed 1\n"
