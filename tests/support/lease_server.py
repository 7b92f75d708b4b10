"""An imitated Kubernetes API server: Leases in memory, behind TLS. Only `renew` feeds a watch."""

import contextlib
import copy
import dataclasses
import http.server
import json
import pathlib
import ssl
import subprocess
import threading
import time
import urllib.parse
import uuid


@dataclasses.dataclass
class Request:
    method: str
    path: str
    token: str
    certificate: str  # the common name of the client's
    at: float


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        with contextlib.suppress(OSError):
            super().handle()

    def do_GET(self):
        body = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        token = self.headers.get("Authorization", "").removeprefix("Bearer ")
        subject = (self.connection.getpeercert() or {"subject": [[("", "")]]})["subject"]
        request = Request(self.command, self.path, token, subject[0][0][1], time.monotonic())
        with self.server.lock:
            self.server.requests.append(request)
            refusal = self.server.before(request)
            if not refusal and "watch=" in self.path:
                self.server.watches.append(self)
                return
            status, answer = (
                (refusal[0], dict(*refusal[2:])) if refusal else self.server.serve(request, body)
            )
            text = json.dumps(answer).encode()
        self.server.before_answer(request)
        headers = {"Date": self.date_time_string(time.time() + self.server.clock_ahead)}
        headers |= {"Content-Length": len(text)} | (refusal[1] if refusal else {})
        self.send_response_only(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text)

    def send_event(self, lease):
        """Begins the answer to a watch, with one event."""
        line = json.dumps({"type": "MODIFIED", "object": lease}).encode() + b"\n"
        head = b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
        self.wfile.write(b"%b%x\r\n%b\r\n" % (head, len(line), line))

    do_PUT = do_POST = do_PATCH = do_DELETE = do_GET


class LeaseServer(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, directory: pathlib.Path):
        super().__init__(("127.0.0.1", 0), Handler)
        subprocess.run([pathlib.Path(__file__).parent / "certificates", directory], check=True)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(directory / "server.pem", directory / "key.pem")
        context.load_verify_locations(directory / "ca.pem")
        context.verify_mode = ssl.CERT_OPTIONAL
        self.socket = context.wrap_socket(self.socket, True, do_handshake_on_connect=False)
        self.directory, self.address = directory, f"https://127.0.0.1:{self.server_port}"
        self.before = lambda request: None  # or (status, headers[, body]), to refuse it
        self.before_answer = lambda request: None  # without the lock, so it may wait
        self.watches = []
        self.clock_ahead = 0  # seconds
        self.requests, self.leases, self.lock, self._version = [], {}, threading.Lock(), 0
        self._store("billing", {"metadata": {}, "spec": {"leaseDurationSeconds": 1}})  # released
        threading.Thread(target=self.serve_forever, args=[0.02]).start()

    def __exit__(self, *exception):
        self.shutdown()
        super().__exit__(*exception)

    def url(self, user=None, contents=None):
        """Writes a kubeconfig with that user, or with those bytes."""
        cluster = {"server": self.address, "certificate-authority": "ca.pem"}
        config = {
            "current-context": "x",
            "contexts": [{"name": "x", "context": {"cluster": "x", "user": "x"}}],
            "clusters": [{"name": "x", "cluster": cluster}],
            "users": [{"name": "x", "user": user}],
        }
        # Elections on one URL share what was read from it, so each file has a new name.
        file = self.directory / f"config-{uuid.uuid4().hex}"
        file.write_bytes(contents or json.dumps(config).encode())
        return f"kubernetes:?kubeconfig={file}"

    def renewals(self):
        return [request for request in self.requests if request.method == "PUT"]

    def renew(self, name):
        """Renews a Lease for its holder, and shows that to the newest watch."""
        with self.lock:
            _, lease = self._store(name, copy.deepcopy(self.leases[name]))
        self.watches[-1].send_event(lease)

    def _store(self, name, lease):
        self._version += 1
        now = time.strftime("%FT%TZ", time.gmtime(time.time() + self.clock_ahead))
        lease["metadata"] |= {"name": name, "uid": name, "resourceVersion": str(self._version)}
        lease["metadata"]["managedFields"] = [{"time": now}]
        self.leases[name] = lease
        return 200, lease

    def _select(self, request):
        query = dict(urllib.parse.parse_qsl(request.path.partition("?")[2]))
        label, _, value = query.get("labelSelector", "").partition("=")
        return [
            lease
            for lease in self.leases.values()
            if not value or lease["metadata"].get("labels", {}).get(label) == value
        ]

    def serve(self, request, body):
        _, of_leases, name = request.path.partition("?")[0].partition("/leases")
        name = name[1:] or body.get("metadata", {}).get("name")
        if not of_leases or not name:
            return 200, {"metadata": {"resourceVersion": "1"}, "items": self._select(request)}
        if request.method == "POST" or "fieldManager" in request.path:
            return self._store(name, body)
        if name not in self.leases:
            return 404, {"details": {"kind": "leases"}}
        lease = copy.deepcopy(self.leases[name])
        expected = body.get("preconditions", body.get("metadata", {})).get("resourceVersion")
        if expected not in (None, lease["metadata"]["resourceVersion"]):
            return 409, {"details": {"kind": "leases"}}
        if request.method == "DELETE":
            return 200, self.leases.pop(name)
        if request.method == "GET":
            return 200, lease
        return self._store(name, body if request.method == "PUT" else lease)
