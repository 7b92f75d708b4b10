"""``peers://``: what only a process that dies can show, and what a peer refuses."""

import socket
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

import pytest
from conftest import Program, eventually, free_port

from interrex import ConfigError, Election, InterrexError


def is_closed(peer):
    host, port = peer.split(":")
    with socket.socket() as probe:
        return probe.connect_ex((host, int(port))) != 0


def test_a_message_to_a_dead_member_is_told_as_that():
    peers = [f"127.0.0.1:{free_port()}" for _ in range(3)]
    urls = [f"peers://{','.join(peers)}?self={peer}" for peer in peers]
    members = [Election("billing", url=url, timeout=6, takeover="fast") for url in urls[1:]]
    with ThreadPoolExecutor() as threads:  # each waits for a majority
        list(threads.map(lambda member: member.start(), members))
    # The dead member has to stay listed, which it does for a timeout unless the leader changes.
    eventually(lambda: members[0].leader)
    child = Program(
        """
        import sys, time
        from interrex import Election
        with Election("billing", url=sys.argv[1], label="child", timeout=6, takeover="fast"):
            time.sleep(60)
        """,
        urls[0],
    )
    found = None
    while found is None:
        found = next((row.id for row in members[0].members() if row.label == "child"), None)
    members[0].send(found, "hello")
    child.process.kill()
    child.process.wait()
    eventually(lambda: is_closed(peers[0]))  # under Wine, sockets outlast their process
    with pytest.raises(InterrexError, match="was not delivered"):
        members[0].send(found, "hello")
    for member in members:
        member.stop()


def test_a_peer_without_dir_refuses_jobs_and_publishes(tmp_path):
    peers = [f"127.0.0.1:{free_port()}" for _ in range(3)]
    url = f"peers://{','.join(peers)}?self={peers[0]}"
    election = Election("billing", url=url)
    for call in (
        lambda: election.every("invoices", 60, print, retry=False),
        lambda: election.run_once("invoices", 1, print),
        lambda: election.publish(1),
    ):
        with pytest.raises(ConfigError, match="add &dir="):
            call()
    saving = Election("billing", url=f"{url}&dir={quote(str(tmp_path))}")
    saving.every("invoices", 60, print, retry=False).stop()
