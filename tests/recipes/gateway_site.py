"""The surroundings of examples/mqtt-gateway: servers, devices, instances and a load balancer."""

import collections
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import random
import signal
import socket
import subprocess
import threading
import time

import redis
from gateway_audit import PARTITIONS, Connections, Request, audit, partition_of
from pauses import Pauses
from private_servers import RedisServer, eventually, free_port
from tenant_site import PROBES, ROOT

EXAMPLE = ROOT / "examples/mqtt-gateway"
TIMEOUT_S = 2.0
# Longer than a call's timeout, a listing's interval, and the broker's wait for a silent client.
LIMIT_S = 45


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def spawn(command: list, output: pathlib.Path, errors: pathlib.Path, **environment: str):
    with output.open("ab") as out, errors.open("ab") as err:
        return subprocess.Popen(
            ["setpriv", "--pdeathsig=KILL", *command],
            env={**os.environ, "PATH": os.environ["PATH"] + ":/usr/sbin", **environment},
            stdin=subprocess.DEVNULL,
            stdout=out,
            stderr=err,
        )


class Instance:
    def __init__(self, folder: pathlib.Path, environment: dict[str, str]) -> None:
        self.port = free_port()
        self.log = folder / f"instance-{self.port}.log"
        command = ["node", EXAMPLE / "dist/main.js"]
        self.process = spawn(command, self.log, self.log, PORT=str(self.port), **environment)
        self.pid = self.process.pid

    def send(self, method: str, path: str, body: dict | None = None) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=LIMIT_S)
        connection.request(
            method, path, json.dumps(body or {}), {"Content-Type": "application/json"}
        )
        return connection

    def await_answer(self) -> None:
        """It has then read the requests that were sent before."""
        with contextlib.closing(self.send("GET", "/tenants")) as connection:
            assert connection.getresponse().status == 200


class Site:
    def __init__(self, folder: pathlib.Path, tenants: int, seed: int) -> None:
        self.folder, self.dice = folder, random.Random(seed)
        self.instances: list[Instance] = []  # those that the load balancer uses
        self.requests: list[Request] = []
        self.connections = Connections()
        self._steady = [f"steady-{n}" for n in range(tenants * 3 // 4)]
        self._changing = [f"changing-{n}" for n in range(tenants // 2)]  # about half are listed
        self._unanswered: set[str] = set()
        self._numbers = itertools.count()
        self._reading = threading.Lock()
        self._balancer = threading.Lock()
        self._disturbances = 0  # odd from a kill or a freeze until the group has recovered
        self._is_over = threading.Event()
        self._pool = concurrent.futures.ThreadPoolExecutor(200)
        self._traffic: list[concurrent.futures.Future] = []
        self._cleanup = contextlib.ExitStack()

    def open(self, instances: int) -> None:
        server = RedisServer(self.folder)
        self._cleanup.callback(server.end)
        self.redis = redis.Redis("127.0.0.1", server.port, decode_responses=True)
        self._cleanup.callback(self.redis.close)
        self.redis.sadd("tenants", *self._steady, *self._changing[::2])

        port, self._log = free_port(), self.folder / "broker.log"
        command = ["mosquitto", "-c", EXAMPLE / "mosquitto.conf", "-p", str(port)]
        self._broker = self._own(spawn(command, self._log, self._log))
        self._lines = self._cleanup.enter_context(self._log.open())
        self._rest = ""
        eventually(lambda: self._broker.poll() is not None or is_listening(port))
        assert self._broker.poll() is None, (
            f"run scripts/bootstrap.sh mosquitto: {self._log.read_text()}"
        )
        self._environment = {
            "REDIS_URL": server.url,
            "MQTT_URL": f"mqtt://127.0.0.1:{port}",
            "HEARTBEAT_MS": str(round(TIMEOUT_S * 1000 / 6)),
            "TIMEOUT_MS": str(round(TIMEOUT_S * 1000)),
            "LINKS": "off",
            "NO_COLOR": "1",
        }

        command, said = (
            ["node", PROBES / "devices.js", self._environment["MQTT_URL"]],
            self.folder / "devices.log",
        )
        self._devices = self._own(spawn(command, self.folder / "commands", said))
        self.start(instances)
        self.wait("the devices subscribe", lambda: "subscribed" in said.read_text())
        self.heal()
        self._traffic.append(self._pool.submit(self._flow))
        self._pauses = Pauses(self._served)
        self._cleanup.callback(self._pauses.stop)

    def _own(self, process: subprocess.Popen) -> subprocess.Popen:
        self._cleanup.callback(process.wait)
        self._cleanup.callback(process.kill)
        return process

    def close(self) -> None:
        self._is_over.set()
        self._cleanup.close()
        self._pool.shutdown()

    # ---- traffic ---------------------------------------------------------------------------------

    def _flow(self) -> None:
        while not self._is_over.wait(0.04):
            tenant, draw = self.dice.choice(self._changing), self.dice.random()
            if draw < 0.7:
                work = (self._command, self.dice.choice(self._steady), (204,))
            elif draw < 0.85 or tenant in self._unanswered:
                work = (self._command, tenant, (204, 404))
            else:
                self._unanswered.add(tenant)
                work = (self._change, tenant)
            self._traffic.append(self._pool.submit(*work))

    def _change(self, tenant: str) -> None:
        """A new tenant takes commands as soon as its addition is answered."""
        method = "DELETE" if self.redis.sismember("tenants", tenant) else "PUT"
        request = self._ask(Request(tenant, "", (204,)), method, f"/tenants/{tenant}")
        if method == "PUT" and request.status == 204:
            self._command(tenant, (204,))
        self._unanswered.remove(tenant)

    def _command(self, tenant: str, expected: tuple[int, ...]) -> Request:
        request = Request(tenant, f"command-{next(self._numbers)}", expected)
        return self._ask(request, "POST", f"/tenants/{tenant}/commands")

    def _ask(self, request: Request, method: str, path: str) -> Request:
        before = self._disturbances
        self.requests.append(request)
        try:
            with self._balancer:
                instance = self.dice.choice(self.instances)
                connection = instance.send(method, path, {"text": request.text})
            with contextlib.closing(connection):
                response = connection.getresponse()
                request.status, request.answer = response.status, response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            request.answer = repr(error)
        request.is_disturbed = before % 2 == 1 or before != self._disturbances
        return request

    # ---- instances -------------------------------------------------------------------------------

    def start(self, count: int = 1) -> None:
        """Returns once they are members."""
        started = [Instance(self.folder, self._environment) for _ in range(count)]
        for instance in started:
            self._own(instance.process)
        for instance in started:
            self.wait("an instance joins", lambda it=instance: self._is_member(it), instance)
            self.instances.append(instance)

    def _is_member(self, instance: Instance) -> bool:
        return f":{instance.pid}" in str(self.redis.hvals("interrex:{tenants}:members"))

    def _note(self, state: str, instance: Instance) -> None:
        with self._log.open("a") as log:
            log.write(f"{int(time.time())}: trial: {state} {instance.pid}\n")

    def _withdraw(self, instance: Instance) -> None:
        """Its open requests stay."""
        with self._balancer:
            self.instances.remove(instance)

    def stop(self, instance: Instance) -> None:
        self._withdraw(instance)
        instance.await_answer()  # Node.js resets connections that it has not read when it closes
        instance.process.terminate()
        # Nest raises the signal again after its hooks.
        assert instance.process.wait(LIMIT_S) == -signal.SIGTERM, instance.log.read_text()

    def kill(self, instance: Instance) -> None:
        self._disturbances |= 1
        self._withdraw(instance)
        self._note("killed", instance)
        instance.process.kill()
        instance.process.wait()

    def freeze(self, instance: Instance) -> None:
        self._disturbances |= 1
        self._withdraw(instance)
        self._note("frozen", instance)
        instance.process.send_signal(signal.SIGSTOP)

    def resume(self, instance: Instance) -> None:
        """Its excuse for a second connection ends as soon as it has answered one request."""
        self._disturbances |= 1  # a connection that it had begun may displace the owner's
        instance.process.send_signal(signal.SIGCONT)
        instance.await_answer()
        self._await_broker()
        self._note("resumed", instance)
        self.instances.append(instance)

    def _await_broker(self) -> None:
        """Until it has read the connections that were opened before."""
        port = int(self._environment["MQTT_URL"].rpartition(":")[2])
        with socket.create_connection(("127.0.0.1", port), LIMIT_S) as connection:
            connection.sendall(b"\x10\x0c\x00\x04MQTT\x04\x02\x00\x00\x00\x00")  # CONNECT
            assert connection.recv(4) == b"\x20\x02\x00\x00"  # CONNACK

    # ---- observation -----------------------------------------------------------------------------

    def owners(self) -> list[int]:
        """Each partition's process id, or 0."""
        batch = self.redis.pipeline(transaction=False)
        for partition in range(PARTITIONS):
            batch.hget(f"interrex:{{tenants/{partition}}}", "label")
        return [int(it.rpartition(":")[2]) if it else 0 for it in batch.execute()]

    def _holders(self) -> dict[str, int]:
        with self._reading:
            *lines, self._rest = (self._rest + self._lines.read()).split("\n")
            for line in lines:
                self.connections.read(line)
            return dict(self.connections.holders)

    def _served(self) -> list[str]:
        holders, healthy = self._holders(), {instance.pid for instance in self.instances}
        return [tenant for tenant in self._steady if holders.get(tenant) in healthy]

    def wait(self, what: str, look, *others: Instance) -> None:
        def is_done() -> bool:
            assert self._devices.poll() is None, "the devices lost their connection"
            for instance in (*self.instances, *others):
                assert instance.process.poll() is None, f"it ended: {instance.log.read_text()}"
            time.sleep(0.1)
            return look()

        try:
            eventually(is_done, LIMIT_S)
        except AssertionError as error:
            owners = collections.Counter(self.owners())
            error.add_note(f"{what}: owners {owners}, logs in {self.folder}")
            raise

    def heal(self) -> None:
        """Until the shares are even, and each listed tenant is connected by its owner."""

        def is_healed() -> bool:
            owners, holders = self.owners(), self._holders()
            counts = [owners.count(instance.pid) for instance in self.instances]
            listed = self.redis.smembers("tenants")
            is_even = sum(counts) == PARTITIONS and max(counts) - min(counts) <= 1
            return is_even and all(holders.get(it) == owners[partition_of(it)] for it in listed)

        self.wait("recovery", is_healed)
        self._disturbances += self._disturbances % 2

    def _audit(self) -> dict[str, list]:
        self._holders()
        batch = self.redis.pipeline(transaction=False)
        for job in reversed(self.redis.lrange("bull:events:wait", 0, -1)):
            batch.hmget(f"bull:events:{job}", "data", "opts")
        self.jobs = [
            (json.loads(data), json.loads(opts)["interrex"]) for data, opts in batch.execute()
        ]
        lines = (self.folder / "commands").read_text().split("\n")[:-1]
        self.received = [tuple(line.split()) for line in lines]
        listed = self.redis.smembers("tenants")
        return audit(self.connections, listed, self.requests, self.received, self.jobs)

    def finish(self) -> dict[str, list]:
        """The violations that remain once messages in transit have had time to arrive."""
        self.heal()
        self._pauses.stop()
        self._is_over.set()
        self._traffic[0].result()
        for work in self._traffic:
            work.result()
        # The subscriber gets this one after any repetition of an earlier one.
        assert self._command(self._steady[0], (204,)).status == 204
        deadline = time.monotonic() + LIMIT_S
        while (violations := self._audit()) and time.monotonic() < deadline:
            time.sleep(0.2)
        return violations

    def summary(self) -> str:
        commands = [it for it in self.requests if it.text]
        calm, disturbed = (
            dict(collections.Counter(it.status for it in commands if it.is_disturbed == wanted))
            for wanted in (False, True)
        )
        repeated = len(self.jobs) - len({data["body"] for data, _ in self.jobs})
        return (
            f"{dict(self.connections.counts)}, {len(self.requests) - len(commands)} changes, "
            f"commands by status {calm}, and during kills and freezes {disturbed}, "
            f"{len(self.received)} messages, {len(self.jobs)} jobs of which {repeated} repeat one"
            f", {self._pauses}"
        )
