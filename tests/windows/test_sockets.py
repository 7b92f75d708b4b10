"""One loop serves any number of sockets, although Winsock's fd_set has a fixed size."""

import pathlib
import subprocess

ROOT = pathlib.Path(__file__).parents[2]
COMPILE = '. packaging/zig.sh && "$zig" cc -target x86_64-windows-gnu -O2 -w "$@"'
FLAGS = ["-fno-strict-aliasing", "-DEV_STAT_ENABLE=0", "-Icore", "-Ithird_party/libev"]
SOURCES = ["tests/windows/many_sockets.c", "core/os/libev/ev.c", "core/os/address.c"]
SOURCES += ["core/os/windows/socket.c", "core/os/windows/wakeup.c"]
SOCKETS = 4200


def test_every_socket_is_served(tmp_path):
    program = tmp_path / "many_sockets.exe"
    arguments = [*FLAGS, *SOURCES, "-lws2_32", "-o", program]
    subprocess.run(["bash", "-c", COMPILE, "compile", *arguments], cwd=ROOT, check=True)
    command = [ROOT / "scripts/wine.sh", program, str(SOCKETS)]
    said = subprocess.check_output(command, text=True, timeout=300)
    assert said == f"{SOCKETS} readable, {SOCKETS} writable\n"
