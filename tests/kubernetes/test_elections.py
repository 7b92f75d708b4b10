"""Elections while all is well with the cluster."""

import asyncio
import contextlib
import signal
import subprocess
import time
import warnings

import pytest
from private_servers import eventually

from interrex import Election, InterrexError, aio

from .namespace import PATIENT, ROOT, TIMEOUT, labels, stays, successor


def other_process(place, label, timeout="3s"):
    words = ["--url", place.url, "--name", "billing", "--label", label, "--timeout", timeout]
    return place.process("interrex", "run", *words, "--", "sleep", "120")


def test_a_new_lease_is_claimed_after_a_hold(place):
    begun = time.monotonic()
    one = place.member("web-1")
    eventually(one.is_leader)
    assert time.monotonic() - begun > TIMEOUT
    assert one.guarantee == "exclusive"
    assert place.read()["spec"]["holderIdentity"] == f"web-1_{one.id[:8]}"
    assert place.names() == ["billing", f"billing.member-{one.id[:16]}"]
    stays(one, 1.5 * TIMEOUT, place.member("web-2"))


def test_hand_overs_go_by_the_watch_and_count_as_transitions(place):
    one = place.leader(**PATIENT)
    two, three = place.member("two", **PATIENT), place.member("three", **PATIENT)
    eventually(lambda: len(one.members()) == 3)
    two.stop()
    eventually(lambda: labels(one) == ["one", "three"])
    one.transfer(three.id)
    eventually(three.is_leader)
    eventually(lambda: one.leader and one.leader.label == "three")
    three.stop()
    eventually(one.is_leader)
    assert place.read()["spec"]["leaseTransitions"] == 3
    one.stop()
    assert place.names() == ["billing"]


def test_meta_and_the_value_reach_all_and_outlive_their_leader(place):
    one, two = place.leader(**PATIENT), place.member("two", meta={"zone": "ä"}, **PATIENT)
    one.set_meta("m" * 3070)
    for each in (one, two):
        eventually(lambda it=each: [m.meta for m in it.members()] == ["m" * 3070, {"zone": "ä"}])
    for value in ("v" * 65534, {"at": 7}):
        one.publish(value)
        eventually(lambda it=value: two.value == it)
    one.stop()
    two.stop()
    assert place.member("three").value == {"at": 7}


def test_a_change_of_eligibility_reaches_the_others(place):
    one, two = place.leader(**PATIENT), place.member("two", **PATIENT)
    for wanted in (False, True):
        two.set_eligible(wanted)
        eventually(lambda it=wanted: [m.candidate for m in one.members()] == [True, it])


@pytest.mark.parametrize("fate", [signal.SIGKILL, signal.SIGSTOP], ids=lambda fate: fate.name)
def test_a_silent_leader_is_followed_and_struck(place, fate):
    place.create(leaseDurationSeconds=1)
    victim = other_process(place, "victim")
    eventually(lambda: place.read()["spec"].get("holderIdentity"))
    one = place.member("one")
    victim.send_signal(fate)
    successor(one.leader.term, one)
    eventually(lambda: labels(one) == ["one"], 4 * TIMEOUT)  # sooner than its row would expire


def test_silence_is_a_reason_to_look(place, gateway):
    place.create(leaseDurationSeconds=1)
    victim = other_process(place, "victim")
    eventually(lambda: place.read()["spec"].get("holderIdentity"))
    place.member("one", heartbeat=2, timeout=300)
    time.sleep(2)
    victim.kill()
    time.sleep(0.5)
    gateway.requests.clear()
    eventually(lambda: ("GET", place.lease) in gateway.requests)


def test_the_dead_are_struck_and_the_living_stay(place):
    one = place.leader()
    dead = other_process(place, "dead", "1500ms")
    two = place.member("two", timeout=1.5)
    row = f"{place.lease}.member-{two.id[:16]}"
    uid = place.server.do("GET", row)["metadata"]["uid"]
    eventually(lambda: labels(one) == ["dead", "one", "two"])
    dead.kill()
    eventually(lambda: labels(one) == labels(two) == ["one", "two"])
    time.sleep(2)
    assert len(place.names()) == 3
    assert place.server.do("GET", row)["metadata"]["uid"] == uid


def test_a_member_whose_lease_was_deleted_joins_again(place):
    one = place.leader(**PATIENT)
    before = place.names()
    place.server.do("DELETE", f"{place.leases}/{before[1]}")
    eventually(lambda: place.names() == before)
    assert one.is_leader()


def test_a_full_election_takes_nobody(place):
    place.leader(max_members=1)
    with pytest.raises(InterrexError, match="max_members is 1"):
        place.member("two", max_members=1, start_timeout=2)


def test_any_name_has_a_lease_of_its_own(place):
    names = ["billing", "Billing", "billing!", "日本", "a" * 128, "a" * 127, "-", "../x?y#"]
    members = [place.member(name, name) for name in names]
    members.append(place.member("other", "billing", namespace="Other App"))
    eventually(lambda: all(member.is_leader() for member in members))
    assert len(place.names()) == 2 * len(members)


def test_one_watch_serves_many_elections(place):
    for number in range(40):
        one = place.leader("one", f"shard-{number}", **PATIENT)
        two = place.member("two", f"shard-{number}", **PATIENT)
        one.stop()
        eventually(two.is_leader)


def test_an_ephemeral_election_leaves_nothing(place):
    one, two = place.leader(ephemeral=True), place.member("two", ephemeral=True)
    eventually(lambda: len(one.members()) == 2)
    one.stop()
    eventually(lambda: two.is_leader() and labels(two) == ["two"])
    two.stop()
    assert place.names() == []


def test_what_kubernetes_lacks_is_refused(place):
    for options in ({"takeover": "fast"}, {"protocol": "quorum"}):
        with pytest.raises(InterrexError, match="kubernetes: does not"):
            Election("billing", url=place.url, **options)
    with pytest.raises(InterrexError) as refused:
        place.leader().send("all", 1)
    assert refused.value.code == "UNSUPPORTED"


def test_elections_end_at_any_moment(place):
    one = place.leader(**PATIENT)
    for wait_ms in range(1, 40):
        with contextlib.suppress(InterrexError):
            place.member("brief", start_timeout=wait_ms / 1000, **PATIENT).stop()
    stays(one, 1)


def test_node_in_a_pod(place):
    """The environment and the mounted files are all that it has."""
    one = place.leader(**PATIENT)
    account = "/var/run/secrets/kubernetes.io/serviceaccount"
    mount = (
        f"mount -t tmpfs none /var/run && mkdir -p {account} && cp {place.directory}/* {account}"
    )
    pod, url = ("unshare", "-rm", "sh", "-c", f'{mount} && exec "$@"', "sh"), "kubernetes:"
    if subprocess.run(["unshare", "-rm", "true"]).returncode != 0:  # as in a chroot
        warnings.warn(f"no mount namespace here: {account} itself is not tried", stacklevel=1)
        pod, url = (), f"kubernetes:?account={place.directory}"
    node = place.process(
        *pod,
        *("node", ROOT / "bench/node/member.js", url, "billing"),
        KUBERNETES_SERVICE_HOST="127.0.0.1",
        KUBERNETES_SERVICE_PORT=str(place.server.port),
        KUBECONFIG="",
    )
    eventually(lambda: len(one.members()) == 2)
    one.stop()
    eventually(node.is_leader)
    assert place.read()["spec"]["leaseDurationSeconds"] == 12


def test_nest(place):
    program = """
        require('reflect-metadata');
        const { LeaderElectionModule } = require('@interrex/nestjs');
        const election = LeaderElectionModule.forRoot(
          { name: 'billing', label: 'nest', candidate: true });
        require('@nestjs/core').NestFactory.createApplicationContext(election)
          .then((application) => application.enableShutdownHooks());"""
    one = place.leader(**PATIENT)
    nest = place.process("env", "-C", ROOT, "node", "-e", program, INTERREX_URL=place.url)
    eventually(lambda: labels(one) == ["nest", "one"])
    one.resign()
    eventually(lambda: one.leader and one.leader.label == "nest")
    nest.terminate()
    eventually(one.is_leader)


async def test_a_burst_of_publishes_takes_turns(place):
    async with aio.Election("billing", url=place.url, timeout=TIMEOUT) as one, one.lead(30):
        await asyncio.gather(*(one.publish(number) for number in range(500)))
        assert one.value == 499


def test_a_forked_child_has_none_of_the_connections(place):
    program = """if True:
        import os, sys, interrex
        def sockets():
            return sum("socket:" in os.path.realpath(fd) for fd in os.scandir("/proc/self/fd"))
        before = sockets()
        with interrex.Election("billing", url=sys.argv[1]):
            assert sockets() > before
            if os.fork() == 0:
                os._exit(sockets() - before)
            assert os.wait()[1] == 0"""
    subprocess.run(["python", "-c", program, place.url], check=True)


def test_a_later_member_knows_whom_the_leader_replaced(place):
    one = place.leader("web-1")
    two = place.member("web-2")
    one.stop()
    eventually(two.is_leader)
    began = two.successions()[-1]
    assert (began.predecessor, began.reason) == ("web-1", "stopped")
    assert place.member("web-3").successions() == [began]
    said = place.command("status", "--name", "billing").stdout
    assert said.endswith(", when it replaced web-1, which shut down\n")


def test_purge_deletes_only_an_election_without_members(place):
    leader = place.leader("web-1")
    assert "kubectl get leases" in place.command("purge", "bill*").stderr
    assert place.command("purge", "billing").stdout == "billing\tkept, led by web-1\n"
    assert leader.is_leader()
    leader.stop()
    assert place.command("purge", "billing").stdout == "billing\tforgotten\n"
    assert not place.names()


def test_the_command(place):
    place.leader("web-1").publish("hello")
    assert "web-1" in place.command("status", "--name", "billing").stdout
    assert "web-1" in place.command("members", "--name", "billing").stdout
    assert place.command("value", "--name", "billing").stdout == '"hello"\n'
    assert "stop the leader's process" in place.command("resign", "--name", "billing").stderr
    doctor = place.command("doctor")
    assert doctor.returncode == 0, doctor.stdout
    assert "Kubernetes 1." in doctor.stdout
    assert "exclusive" in doctor.stdout
    assert len(place.names()) == 2


def test_a_tick_runs_once_across_a_hand_over(place):
    one = place.leader(**PATIENT)
    two = place.member("two", **PATIENT)
    ran = []
    assert one.run_once("job", 1, lambda run: ran.append(run.tick))
    one.stop()
    for tick in (1, 2):
        two.run_once("job", tick, lambda run: ran.append(run.tick))
    assert ran == [1, 2]
