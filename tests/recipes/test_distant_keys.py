"""Keys with the store 50 ms away, as one member is killed and another freezes for good."""

import contextlib
import pathlib
import signal
import subprocess

from private_servers import RedisServer, eventually
from relay import Relay

HOLDER = pathlib.Path(__file__).with_name("probes") / "key-holder.js"
KEYS = [f"key-{number}" for number in range(48)]
SURVIVORS, VICTIMS = {"a", "b"}, {"frozen", "killed"}


class Holders:
    def __init__(self, stack, folder, url):
        self._stack, self._folder, self._url = stack, folder, url
        self._journal = folder / "journal"
        self._journal.touch()

    def start(self, label):
        command = ["setpriv", "--pdeathsig=KILL", "node", HOLDER, self._url, label, self._folder]
        process = subprocess.Popen(command, stdin=subprocess.PIPE, bufsize=0)
        self._stack.callback(self._stack.enter_context(process).kill)
        return process

    def list(self, keys):
        (self._folder / "next").write_text(" ".join(keys))
        (self._folder / "next").replace(self._folder / "keys")

    def lines(self):
        return [line.split() for line in self._journal.read_text().split("\n")[:-1]]

    def hold(self, keys, labels):
        """Whether these members share exactly these keys. No two of them ever held the same."""
        holders = {}
        for kind, label, key in self.lines():
            if kind == "holds" and label in labels:
                assert key not in holders, f"{key} is held by {holders[key]} and {label}"
                holders[key] = label
            elif kind == "drops" and label in labels:
                del holders[key]
        return (set(holders), set(holders.values())) == (set(keys), labels)


def test_the_survivors_hold_each_listed_key_once_and_answer_its_calls(tmp_path):
    before, after = KEYS[:32], KEYS[16:]
    with contextlib.ExitStack() as stack:
        store = RedisServer(tmp_path)
        stack.callback(store.end)
        relay = Relay(store.port)
        stack.callback(relay.end)
        relay.delay_s = 0.025
        holders = Holders(stack, tmp_path, f"redis://127.0.0.1:{relay.port}")
        holders.list(before)
        members = {"frozen": holders.start("frozen")}  # first, so that it leads the group too
        eventually(lambda: holders.hold(before, {"frozen"}))
        members |= {label: holders.start(label) for label in ("killed", *SURVIVORS)}
        eventually(lambda: holders.hold(before, SURVIVORS | VICTIMS))

        members["frozen"].send_signal(signal.SIGSTOP)
        members["killed"].kill()
        holders.list(after)
        eventually(lambda: holders.hold(after, SURVIVORS))

        members["a"].stdin.write(b"\n")
        eventually(lambda: ["asked", "a", "all"] in holders.lines())
        calls = [(kind, key) for kind, _, key in holders.lines() if kind in ("sends", "lacks")]
        assert sorted(calls) == [("sends", key) for key in after]
        eventually(lambda: holders.hold(after, SURVIVORS))
