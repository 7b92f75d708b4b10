"""Mistakes that a type checker finds; each line that ends in ``error`` is one."""

from interrex import Election, aio, schema

Election()  # error
Election("x", url=None)  # error
Election("x", heartbaet=0.3)  # error
Election("x", heartbeat=[0.3])  # error
Election("x", takeover="quick")  # error
Election("x", profile="slow")  # error
Election("x", protocol="raft")  # error
Election("x", create_table=0)  # error
schema(schema=7)  # error
schema(name_space="x")  # error
election = Election("x")
election.is_leader(1, 2)  # error
election.lead(tiemout=1)  # error
election.transfer(7)  # error
print(election.role == "master")  # error
election.run(lambda: 1)  # error
election.send(7, "x")  # error
election.send("all")  # error
election.publish("x", 1, 2)  # error
election.value = 1  # error
election.meta = 1  # error
print(election.publish("x") == 1)  # error
election.every("report", 60, print)  # error
election.every("report", 60, print, attempts=3, retry=False)  # error
election.every("report", 60, print, retry=True, overlap="queue")  # error
election.run_once("report", 1.5, print)  # error
election.run_once("report", 1, lambda: 1)  # error
election.run_once("report", 1, print, grace="60")  # error
print(election.run_once("report", 1, str).value)  # error
election.reset_job(7)  # error


@election.leader_only()
def job(number: int) -> None:
    print(number)


job("one")  # error


async def count(run: object) -> None: ...


aio.Election("x").every("count", 60, count, catch_up=True)  # error
aio.Election("x").every("count", 60, count, attempts=3, retry=False)  # error
