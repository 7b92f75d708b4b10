"""Kubernetes carries no messages, so `locks --release` refuses, and names a way that works."""

import sys

from private_servers import eventually

from .test_sweep import HOLDER, KEY


def test_stopping_the_named_process_frees_the_lock(place):
    holder = place.process(sys.executable, "-c", HOLDER, place.url, KEY)
    eventually(lambda: holder.lines, 60)
    asked = place.command("locks", "--name", "billing", "--release", KEY)
    assert asked.returncode == 69
    assert f":{holder.pid} receives no messages" in asked.stderr
    assert "stop that process" in asked.stderr
    holder.terminate()
    with place.member("next").lock(KEY, timeout=60) as lock:
        assert lock.term > int(holder.lines[0])
