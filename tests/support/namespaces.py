"""Linux namespaces: for a process 1, and for a private network of hosts at a switch."""

import subprocess

import pytest

# How to make networks and how to enter them: in a user namespace anybody may, outside only root.
WAYS = [
    (["--map-root-user", "--net"], ["--user", "--preserve-credentials", "--net"]),
    (["--net"], ["--net"]),
]

# None of the namespaces has a name, so each vanishes with its last process, however that ends.
SWITCH = "ip link add name switch type bridge; ip link set switch up; echo up; exec cat"
PROBE = "ip link add name a type bridge; ip link add name b type veth peer name c"
HOST = """
    ip link add name eth0 type veth peer name "port$1" netns "$2"
    ip address add "10.0.0.$1/24" dev eth0
    ip link set eth0 up; ip link set lo up
    shift 2; exec "$@"
"""


def permitted_way():
    refusals = []
    for way in WAYS:
        tried = subprocess.run(
            ["unshare", *way[0], "sh", "-ec", PROBE], capture_output=True, text=True
        )
        if tried.returncode == 0:
            return way
        refusals.append(tried.stderr.strip())
    pytest.skip(f"this machine permits no network namespaces: {'; '.join(refusals)}")


def as_process_1():
    """The words before a command. A chroot refuses a user namespace, but root needs none."""
    is_permitted = subprocess.run(["unshare", "-Ur", "true"], capture_output=True).returncode == 0
    return ["unshare", *(["-Ur"] if is_permitted else []), "--pid", "--kill-child"]
