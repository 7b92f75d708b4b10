"""What a mass start and stop of standbys cost etcd, by its own counters."""

import contextlib
import re
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from conftest import LIMIT, eventually

from interrex import Election

GROUPS = 3
STANDBYS = 150


def counter(server, name):
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open(f"http://127.0.0.1:{server.port}/metrics", timeout=LIMIT) as answer:
        return sum(map(float, re.findall(rf"(?m)^{name}\S* (\S+)$", answer.read().decode())))


def test_a_leader_outlasts_its_standbys_and_an_unchanged_table_is_not_sent(own_etcd, name):
    def sent():
        return counter(own_etcd, "etcd_network_client_grpc_sent_bytes_total")

    def requests():
        return counter(own_etcd, "grpc_server_msg_received_total")

    options = {"url": own_etcd.url, "heartbeat": 0.5}
    with contextlib.ExitStack() as stack, ThreadPoolExecutor(STANDBYS) as pool:
        leader = stack.enter_context(Election(name, timeout=6, **options))
        leadership = stack.enter_context(leader.lead(LIMIT))
        # Each timeout has connections of its own, as another process would.
        standbys = [Election(name, timeout=3 + n % GROUPS, **options) for n in range(STANDBYS)]
        for standby in standbys:
            stack.callback(standby.stop)
            standby.is_leader()  # a first use after the start would change the table
        list(pool.map(lambda standby: standby.start(), standbys))
        eventually(lambda: all(len(it.members()) == STANDBYS + 1 for it in [leader, *standbys]))
        # Announcing each new presence to all would make ten events more.
        assert counter(own_etcd, "etcd_debugging_mvcc_events_total") < 10
        # The last change of the table is the leader's list of its work.
        eventually(lambda: '"meta"' in own_etcd.say("get", f"interrex/members/{name}"))
        table = len(own_etcd.say("get", f"interrex/members/{name}"))
        settled = requests() + 10
        eventually(lambda: requests() > settled)

        bytes_before, requests_before = sent(), requests()
        eventually(lambda: requests() > requests_before + 30)
        # Polls come in bursts, so there may be far more than 30 by now.
        size, count = sent() - bytes_before, requests() - requests_before
        assert size / count < table / 15

        list(pool.map(lambda standby: standby.stop(), standbys))
        eventually(lambda: len(leader.members()) == 1)
        assert leadership.check()
