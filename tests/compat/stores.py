"""Each backend's storage, copied to and from JSON without the library's help.

Bytes are kept as Latin-1 text, so that a fixture is exact and still mostly readable.
"""

import base64
import contextlib
import fcntl
import http.server
import json
import re
import threading
from urllib.parse import urlsplit

import private_postgres
import redis
from api_server import ApiServer
from private_servers import EtcdServer, PostgresServer, RedisServer

from .releases import FIRST, run

BYTES = "latin-1"
GROUP = "/apis/coordination.k8s.io/v1"
LEASES = f"{GROUP}/namespaces/default/leases"


class Store:
    protocol = "lease"
    has_server = True  # without one, only the highest term and the value are saved
    has_messages = True
    has_value = True

    def __init__(self, stack, directory):
        self.stack, self.directory = stack, directory
        directory.mkdir(exist_ok=True)
        self.open()

    def members_alive(self):
        """A context in which a reader does not drop the stored members as dead."""
        return contextlib.nullcontext()

    def own(self, server):
        self.stack.callback(server.end)
        self.server = server
        return server


class Files(Store):
    def open(self):
        self.state = self.directory / "state"
        self.state.mkdir(mode=0o700)
        self.url = self.template.format(state=self.state)

    def dump(self):
        files = (file for file in self.state.rglob("*") if file.is_file())
        return {str(f.relative_to(self.state)): f.read_bytes().decode(BYTES) for f in files}

    def load(self, data):
        for name, text in data.items():
            (self.state / name).parent.mkdir(parents=True, exist_ok=True)
            (self.state / name).write_bytes(text.encode(BYTES))


class Local(Files):
    template = "local://{state}"

    @contextlib.contextmanager
    def members_alive(self):
        with contextlib.ExitStack() as locks:
            for session in self.state.glob("*/*/" + "[0-9a-f]" * 32):
                fcntl.flock(locks.enter_context(session.open("a")), fcntl.LOCK_EX)
            yield


class Peers(Files):
    # A saved state belongs to its peer's address. These addresses are the same in every run, and
    # still lie in the test's own directory.
    template = (
        "peers+unix:///proc/self/cwd/a,/proc/self/cwd/b,/proc/self/cwd/c"
        "?self=/proc/self/cwd/SELF&dir={state}"
    )
    has_server = False


class HostDirectory(Peers):
    template = "host:a,b,c?self=SELF&dir={state}"
    has_messages = False


class HostPersist(HostDirectory):
    template = "host:a,b,c?self=SELF"


class Redis(Store):
    cluster = False

    def open(self):
        self.url = self.own(RedisServer(self.directory, cluster=self.cluster)).url
        client = redis.Redis("127.0.0.1", self.server.port, encoding=BYTES, decode_responses=True)
        self.client = self.stack.enter_context(client)

    def dump(self):
        readers = {
            "string": self.client.get,
            "hash": self.client.hgetall,
            "list": lambda key: self.client.lrange(key, 0, -1),
        }
        data = {}
        for key in self.client.scan_iter():
            if read := readers.get(self.client.type(key)):
                data[key] = read(key)
            else:  # BullMQ's notifications hold nothing of ours
                assert re.fullmatch(r"bull:\w+:(events|marker)", key)
        return data

    def load(self, data):
        for key, value in data.items():
            if isinstance(value, dict):
                self.client.hset(key, mapping=value)
            elif isinstance(value, list):
                self.client.rpush(key, *value)
            else:
                self.client.set(key, value)


class RedisVotes(Redis):
    protocol = "quorum"


class RedisCluster(Redis):
    cluster = True


class RedisMajority(Store):
    has_value = False
    has_messages = False

    def open(self):
        self.parts = [Redis(self.stack, self.directory / name) for name in "abc"]
        self.url = "redis+quorum://" + ",".join(urlsplit(part.url).netloc for part in self.parts)

    def dump(self):
        return [part.dump() for part in self.parts]

    def load(self, data):
        for part, keys in zip(self.parts, data, strict=True):
            part.load(keys)


class Postgres(Store):
    def open(self):
        self.url = self.own(PostgresServer("--no-fsync", "--stock")).url + "?schema=public"

    def dump(self):
        """The schema too: an upgrade finds the release's tables and functions in place."""
        program = private_postgres.program("pg_dump")
        sql = run(program, "--column-inserts", "--no-owner", self.server.url)
        return [line for line in sql.splitlines() if not re.match(r"$|--|\\|SET ", line)]

    def load(self, data):
        self.server.say("\n".join(["SET check_function_bodies = false;", *data]))
        self.url = self.server.url  # an existing installation needs no `schema`


class Etcd(Store):
    def open(self):
        self.url = self.own(EtcdServer(self.directory)).url

    def dump(self):
        """Keys on a lease are left out, because they end with their process."""
        pairs = json.loads(self.server.say("get", "--prefix", "", "--write-out=json"))["kvs"]
        return {
            base64.b64decode(pair["key"]).decode(): base64.b64decode(pair.get("value", "")).decode(
                errors="surrogateescape"
            )
            for pair in pairs
            if not pair.get("lease")
        }

    def load(self, data):
        for key, value in data.items():
            # The last message of an election is binary, so it cannot be an argument.
            command = ["etcdctl", f"--endpoints=127.0.0.1:{self.server.port}", "put", "--", key]
            if value:
                run(*command, input=value, errors="surrogateescape")
            else:
                run(*command, "")


class Kubernetes(Store):
    has_messages = False

    def open(self):
        file = self.directory / "kubeconfig"
        file.write_text(self.own(ApiServer(self.directory)).kubeconfig())
        self.url = f"kubernetes:?kubeconfig={file}"

    def dump(self):
        leases = self.server.do("GET", LEASES)["items"]
        for lease in leases:
            lease["metadata"].pop("managedFields", None)
        return leases

    def load(self, data):
        for lease in data:
            metadata = {key: lease["metadata"][key] for key in ("name", "labels", "annotations")}
            self.server.do("POST", LEASES, {**lease, "metadata": metadata})


class ReplayedKubernetes(Store):
    """Serves recorded Leases read-only, since a real API server takes minutes to build."""

    def open(self):
        server = self.stack.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Replay))
        threading.Thread(target=server.serve_forever).start()
        self.stack.callback(server.shutdown)
        self.server = server
        self.url = f"kubernetes://default?server=http://127.0.0.1:{server.server_port}"

    def load(self, data):
        self.server.leases = data


class Replay(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        url, leases = urlsplit(self.path), self.server.leases
        objects = {f"{LEASES}/{lease['metadata']['name']}": lease for lease in leases}
        objects[GROUP] = {"kind": "APIResourceList"}
        objects[LEASES] = {"metadata": {"resourceVersion": "1"}, "items": leases}
        self.send_response(200 if url.path in objects else 404)
        if "watch=" in url.query:
            # Nothing ever changes, so the stream stays open and silent.
            self.send_header("Transfer-Encoding", "chunked")
            self.end_headers()
            return
        body = json.dumps(objects.get(url.path, {"kind": "Status", "reason": "NotFound"})).encode()
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


STORES = {
    "local": Local,
    "redis": Redis,
    "redis-votes": RedisVotes,
    "postgres": Postgres,
    "redis-cluster": RedisCluster,
    "redis-majority": RedisMajority,
    "etcd": Etcd,
    "kubernetes": Kubernetes,
    "peers": Peers,
    "host-directory": HostDirectory,
    "host-persist": HostPersist,
}


def backends(release):
    return ["local", "redis", "redis-votes", "postgres"] if release == FIRST else list(STORES)
