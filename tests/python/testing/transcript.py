"""A program: takes a TestElection through its calls, and prints what each gave and told."""

import contextlib
import threading
import time

from interrex import InterrexError
from interrex._calls.run_now import Offer
from interrex.testing import TestElection

election = TestElection(label="me\n", meta={"zone": 1}, drain_limit=' "600" ')
events = election.events()


def step(name, call):
    try:
        outcome = call()
    except InterrexError as error:
        outcome = type(error).__name__, error.code
    print(name, outcome, election.is_leader())


def until(look):
    while not look():
        time.sleep(0.005)


def interrupt(run):
    if run.attempt == 1:
        election.depose("cut-off")
        election.elect()
    return run.attempt


def ask_and_lose():
    try:
        return election.ask("depose")
    except InterrexError as error:
        until(lambda: (leader := election.leader) and leader.label == "another")
        return error.code


def drain():
    resigning = threading.Thread(target=election.resign)
    with election.lead() as leadership:
        resigning.start()
        leadership.draining.wait()
        step("publish while draining", lambda: election.publish("last").index)
        step("ask while draining", lambda: election.ask("who", 2))
        step("work while draining", election.leader_only("skipped")(lambda: "new"))
    resigning.join()
    until(lambda: (leader := election.leader) and leader.label == "another")


step("send while stopped", lambda: election.send("all", 1))
for meta in ("x" * 4094, "x" * 4095, {"zone": 2}):
    step("set_meta", lambda meta=meta: election.set_meta(meta))
election.handle("who", lambda payload, call: [payload, call.leadership.term == election.term])
election.handle("fail", lambda payload, call: {}[payload])
election.handle("size", lambda size, call: "x" * size)
election.handle("depose", lambda _, call: election.depose() or call.aborted.wait())
step("ask while stopped", lambda: election.ask("who"))
step("start", election.start)
step("ask the rival", lambda: election.ask("who", 1))
for call in (("fail", "key"), ("unknown",), ("size", 65503), ("who", "x" * 65500)):
    step("a call that fails", lambda call=call: election.ask(*call))
step("catch up", election.wait_caught_up)
step("send", lambda: election.send("leader", 1))
step("send to nobody", lambda: election.send("a" * 32, 1))
step("publish as a standby", lambda: election.publish(1))
step("resign as a standby", election.resign)
step("elect", election.elect)
step("leader", lambda: (election.leader.label, election.leader.meta, election.guarantee))
step("send to itself", lambda: election.send("leader", 1))
step("publish", lambda: (election.publish("first").index, election.value))
for size in (65534, 65535):
    step("send much", lambda size=size: election.send("all", "x" * size))
step("publish too much", lambda: election.publish("x" * 65535))
step("tick", lambda: election.run_once("job", 1, lambda run: run.attempt))
step("the same tick", lambda: election.run_once("job", 1, lambda run: "again"))
step("retry", lambda: election.run_once("job", 2, interrupt, retry=True))
step("jobs", lambda: [(record.tick, record.attempt) for record in election.jobs()])
step("pause an unknown job", lambda: election.pause_job("other"))
step("pause", lambda: election.pause_job("job", until=4_000_000_000_000))
step("a paused tick", lambda: election.run_once("job", 3, lambda run: "ran"))
step("paused", lambda: [(it.paused, it.paused_until, it.skipped_tick) for it in election.jobs()])
step("resume", lambda: election.resume_job("job"))
step("ticks after it", lambda: [election.run_once("job", n, lambda run: "ran") for n in (3, 4)])
with contextlib.suppress(KeyError):
    election.run_once("job", 5, lambda run: {}[run.last_success])
step("the tick after a failure", lambda: election.run_once("job", 6, lambda run: run.last_success))
step("the name of a job", lambda: election.run_once("job", 7, lambda run: run.job))
step("last failure", lambda: election.jobs()[0].last_failure[2:])
step("recent runs", lambda: [run[:2] for run in election.jobs()[0].recent[:-1]])
offer = Offer(election._life, {"job": 1}.get, lambda: [it.started() for it, _ in offer.take()])
offer.open()
for job in ("job", "other"):
    step("run now", lambda job=job: election.run_now(job))
step("ask itself", lambda: election.ask("who"))
step("resign", drain)
step("elect", election.elect)
step("lose in mid-call", lambda: (ask_and_lose(), election.leader.label))
step("elect", election.elect)
step("transfer to itself", lambda: election.transfer(election.id))
step("stop", election.stop)
for event in events:
    if event.kind not in ("members", "leader", "warning"):
        print(event.kind, event.reason, event.previous, event.role, event.value, event.connected)
print(election.metrics()["elected"], election.metrics()["defeated_by"], sorted(election.metrics()))

with TestElection(drain_limit=0.001) as hasty:
    hasty.elect()

    @hasty.leader_only()
    def outstay():
        hasty.resign()
        until(lambda: hasty.role == "follower")

    step("resign beyond the drain limit", outstay)
    step("a tick of a standby", lambda: hasty.run_once("job", 1, print, grace=0.001))
