"""One member: member.py OPTIONS_AS_JSON.

It reads [method, argument, ...] as JSON lines, and answers each with one line.
"""

import contextlib
import json
import os
import socket
import sys
import threading
from pathlib import Path

import interrex

assert interrex.__file__.startswith(os.environ["PYTHONPATH"]), "another checkout was imported"
options = json.loads(sys.argv[1])
heard = {"version": None, "first_token": None, "messages": [], "errors": []}


class Datagrams:
    """Carries packets between Unix sockets in the working directory."""

    def __init__(self, name):
        self.name = name
        Path(name).unlink(missing_ok=True)
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.socket.bind(name)

    def send(self, to, data):
        with contextlib.suppress(OSError):
            self.socket.sendto(data, to)

    def deliver(self):
        while True:
            data, sender = self.socket.recvfrom(65536)
            election.receive(sender, data)


class SavingDatagrams(Datagrams):
    def persist(self, state):
        draft = Path(f"{self.name}.draft")
        draft.write_bytes(state)
        draft.replace(f"state/{self.name}")

    def restore(self):
        file = Path("state", self.name)
        return file.read_bytes() if file.exists() else None


def listen(events):
    for event in events:
        if event.kind == "value":
            heard["version"] = [event.version.term, event.version.index]
        elif event.kind == "elected":
            heard["first_token"] = heard["first_token"] or event.token
        elif event.kind == "message":
            heard["messages"].append(event.data)
        elif event.error:
            heard["errors"].append(event.error.code)
            print(options["label"], event.error, file=sys.stderr)


def state():
    leader = election.leader
    return {
        **heard,
        "id": election.id,
        "token": election.token,
        "leader": leader and [leader.id, leader.label, leader.term],
        "members": {one.label: [one.id, one.candidate, one.meta] for one in election.members()},
        "value": election.value,
    }


def in_background(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


if options["url"].startswith("host:"):
    transport = Datagrams if "dir=" in options["url"] else SavingDatagrams
    options["transport"] = transport(options["label"])
election = interrex.Election(**options)
in_background(listen, election.events())
if "transport" in options:
    in_background(options["transport"].deliver)
in_background(election.start)

for line in sys.stdin:
    method, *arguments = json.loads(line)
    if method == "priorities":  # as the status page gets them
        rows = json.loads(election._handle.state())["members"]
        labels = {one.id: one.label for one in election.members()}
        heard["priorities"] = {labels.get(row["id"]): row.get("priority", 0) for row in rows}
    elif method == "successions":
        heard[method] = [[one.label, one.reason, one.predecessor] for one in election.successions()]
    elif method != "state":
        getattr(election, method)(*arguments)
    print(json.dumps(state()))
