"""etcd with users and TLS, and a cluster of three whose network parts."""

import subprocess

import pytest
from conftest import LASTING, LIMIT, EtcdServer, eventually
from test_partition import HOST, HOSTS, MEMBER, SWITCH, Network, permitted_way

from interrex import Credentials, Election


def test_a_leadership_by_tls_outlives_its_password(tmp_path, request, name):
    server = EtcdServer(tmp_path, tls=True)
    request.addfinalizer(server.end)
    server.add_users("first", "second")
    user = "first"
    asked = []

    def credentials():
        asked.append(user)
        return Credentials(asked[-1], "secret", expires_in=0.4)

    files = {"tls_ca": "ca.pem", "tls_cert": "nameless.pem", "tls_key": "key.pem"}
    tls = {option: tmp_path / file for option, file in files.items()}
    with (
        Election(name, url=server.tls_url, credentials=credentials, **tls, **LASTING) as election,
        election.lead(LIMIT) as leadership,
    ):
        user = "second"
        eventually(lambda: asked.count("second") >= 2)  # so the first of them has arrived
        server.say("--user=root:secret", "user", "delete", "first")
        election.publish("still there", timeout=LIMIT)
        assert leadership.check()


# An etcd that ends with the member beside it.
ETCD = """
    setpriv --pdeathsig=KILL etcd --name "$1" --data-dir "$2" --unsafe-no-fsync --pre-vote \
        --heartbeat-interval=50 --election-timeout=500 --initial-cluster "$3" \
        --listen-client-urls "http://$1:2379" --advertise-client-urls "http://$1:2379" \
        --listen-peer-urls "http://$1:2380" --initial-advertise-peer-urls "http://$1:2380" \
        >"$2.log" 2>&1 &
    shift 3; exec "$@"
"""


class EtcdNetwork(Network):
    """Each host has a member of the cluster too, which its member of the election asks."""

    def __init__(self, programs, switch, enter, directory):
        self.enter = ["nsenter", "--target", str(switch), *enter]
        cluster = ",".join(f"10.0.0.{host}=http://10.0.0.{host}:2380" for host in HOSTS)
        self.members = {}
        for host in HOSTS:
            address = f"10.0.0.{host}"
            place = ["unshare", "--net", "sh", "-ec", HOST, "sh", str(host), str(switch)]
            place += ["sh", "-ec", ETCD, "sh", address, str(directory / address), cluster]
            self.members[host] = programs(MEMBER, f"etcd://{address}", within=[*self.enter, *place])
        self.ask()


@pytest.fixture
def network(programs, tmp_path):
    unshare, enter = permitted_way()
    command = ["unshare", *unshare, "sh", "-ec", SWITCH]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as switch:
        assert switch.stdout.readline() == b"up\n"
        network = EtcdNetwork(programs, switch.pid, enter, tmp_path)
        yield network
        for host, (_, _, history) in network.ask().items():
            print(f"host {host}:\n{history}")  # shown where the test failed


def test_a_leader_in_the_minority_ends_before_the_majority_elects(network):
    """Its own etcd goes on answering it. Each look at the leaderships fails where two overlap."""
    network.plug(*HOSTS)
    old = network.elected(*HOSTS)
    network.unplug(old.host)
    new = network.elected(*set(HOSTS) - {old.host})
    assert new.term > old.term
    eventually(lambda: not network.ask()[old.host][0])
    network.plug(old.host)
    assert network.elected(*HOSTS).term >= new.term
