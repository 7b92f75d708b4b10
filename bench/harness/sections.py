"""What can be measured, and the order of `make bench`.

To add a section, write a function that takes `results` (and `quick`, if it can be shortened) and
add a row here. A headline section also needs its markers in docs/reference/figures.md.
"""

from __future__ import annotations

from dataclasses import dataclass

Command = tuple[str, ...]

SEMAPHORE = ("bench/peers/install", "redis-semaphore")
RAFT = ("scripts/go.sh", "bench/peers/etcd-raft")
KUBERNETES = (("scripts/kube-apiserver.sh",), ("scripts/go.sh", "tests/kubernetes/programs"))
PACKAGES = (
    *("bench/peers/install", "nest-leader-election", "bonkboykz-nestjs-leader-election"),
    "safe-redis-leader",
)
VALGRIND = ("scripts/bootstrap.sh", "valgrind")


@dataclass(frozen=True)
class Section:
    name: str
    function: str  # MODULE:FUNCTION, imported only by the process that runs it
    limit_s: float = 3600  # after which it counts as failed
    setup: tuple[Command, ...] = ()


# One step after another. The sections of a step run at once, so they must mostly wait.
# The summary and the README have this order too, so the default set-up comes first.
HEADLINE = (
    (Section("crash", "harness.crash:run", 480, (SEMAPHORE,)),),
    (Section("footprint", "harness.footprint:run", 360),),
    (Section("application", "harness.application:run", 180),),
    (Section("fenced-add", "harness.fenced_add:run", 360),),
    (Section("postgres-feeds", "harness.postgres_feeds:run", 360),),
    (Section("cost", "harness.cost:run", 180),),
    (Section("handover", "harness.handover:run", 900, (SEMAPHORE,)),),
    (Section("advisory", "harness.postgres_rival:run", 480),),
    (
        Section("silent", "harness.silent:run", 600, (SEMAPHORE,)),
        Section("raft", "harness.serverless:beside_raft", 480, (RAFT,)),
        Section("etcd", "harness.etcd:failovers", 480),
    ),
    (Section("maintenance", "harness.maintenance:run", 360, (SEMAPHORE,)),),
    (Section("recovery", "harness.recovery:run", 360),),
    (Section("idle", "harness.idle:run", 480, (SEMAPHORE,)),),
    (Section("elections", "harness.load:thousand", 360),),
    (Section("partitions", "harness.partitions:run", 600),),
    (Section("checkpoints", "harness.checkpoints:run", 240),),
    (Section("calls", "harness.calls:run", 240),),
    (Section("keys", "harness.keys:run", 480),),
    (Section("locks", "harness.locks:run", 600, (SEMAPHORE,)),),
    (Section("feeds", "harness.feeds:run", 1800),),
    (Section("scheduler", "harness.scheduler:run", 360),),
    (Section("due-together", "harness.due_together:run", 720),),
    (Section("beat", "harness.jobs:beats", 360),),
    (Section("crowd", "harness.crowd:run", 480),),
    (Section("postgres-fleet", "harness.postgres_fleet:run", 360),),
    (Section("etcd-fleet", "harness.etcd_fleet:run", 360),),
    (Section("kubernetes", "harness.kubernetes:run", 800, KUBERNETES),),
)
OTHERS = (
    Section("kills", "harness.failover:kills"),
    Section("stops", "harness.failover:stops"),
    Section("machines", "harness.machines:run"),
    Section("deployments", "harness.failover:deployed"),
    Section("reconnect", "harness.reconnect:run"),
    Section("peers", "harness.peers:run", setup=(PACKAGES,)),
    Section("steady", "harness.load:steady"),
    Section("postgres-steady", "harness.postgres_load:steady"),
    Section("scale", "harness.load:scale"),
    Section("etcd-load", "harness.etcd:run"),
    Section("kubernetes-scale", "harness.kubernetes:run_scale", setup=KUBERNETES),
    Section("wear", "harness.postgres_load:wears"),
    Section("serverless", "harness.serverless:run", setup=(RAFT, VALGRIND)),
    Section("rolling", "harness.rolling:run"),
    Section("command", "harness.command:run"),
    Section("jobs", "harness.jobs:run"),
    Section("idle-jobs", "harness.idle_jobs:run"),
)
PUBLISHED = [section.name for step in HEADLINE for section in step]
BY_NAME = {section.name: section for step in (*HEADLINE, OTHERS) for section in step}
