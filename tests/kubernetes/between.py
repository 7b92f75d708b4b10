"""What stands before and behind an API server: a gateway, and an admission webhook."""

import contextlib
import http.client
import http.server
import json
import socket
import ssl
import threading
import time

from private_servers import eventually


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        with contextlib.suppress(OSError, http.client.HTTPException):
            super().handle()

    def do_GET(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.serve(self)

    do_PUT = do_POST = do_PATCH = do_DELETE = do_GET

    def answer(self, status, body):
        self.send_response_only(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Listener(http.server.ThreadingHTTPServer):
    request_queue_size = 64

    def __init__(self, api, tls=True):
        super().__init__(("127.0.0.1", 0), Handler)
        self.api = api
        self.address = f"http{'s' * tls}://127.0.0.1:{self.server_port}"
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(api.directory / "server.pem", api.directory / "key.pem")
            self.socket = context.wrap_socket(self.socket, True, do_handshake_on_connect=False)
        threading.Thread(target=self.serve_forever, args=[0.05]).start()

    def __exit__(self, *exception):
        self.shutdown()
        super().__exit__(*exception)


class Gateway(Listener):
    """Passes requests on. A test may change them, and what becomes of them."""

    def __init__(self, api, tls=True):
        self.before = lambda request: None  # or a status: the server is not asked
        self.after = lambda request: None  # or a status: the server's answer is lost
        self.is_deaf = False  # watches stand, and tell nothing
        self.requests, self.watches, self.events = [], [], []
        super().__init__(api, tls)

    def cut_watches(self):
        for connection in self.watches.copy():
            with contextlib.suppress(OSError):
                socket.socket.shutdown(connection, socket.SHUT_RDWR)

    def serve(self, request):
        self.requests.append((request.command, request.path))
        if status := self.before(request):
            request.answer(status, b"<html>a gateway</html>")
            return
        with contextlib.closing(self.api.connect()) as upstream:
            upstream.request(request.command, request.path, request.body, dict(request.headers))
            answer = upstream.getresponse()
            if "watch=" in request.path and answer.status == 200:
                self._stream(request, answer)
            elif status := self.after(request):
                request.answer(status, b"<html>a gateway</html>")
            else:
                request.answer(answer.status, answer.read())

    def _stream(self, request, answer):
        self.watches.append(request.connection)
        request.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")
        for line in answer:
            self.events.append(json.loads(line))
            if not self.is_deaf:
                request.wfile.write(b"%x\r\n%s\r\n" % (len(line), line))
        request.wfile.write(b"0\r\n\r\n")


class Webhook(Listener):
    """The API server asks it about every write to the namespace's Leases."""

    def __init__(self, place):
        self.delay, self.status, self.calls = 0, 200, 0
        super().__init__(place.server)
        rule = {
            "apiGroups": ["*"],
            "apiVersions": ["*"],
            "operations": ["*"],
            "resources": ["leases"],
        }
        hook = {
            "name": "leases.interrex.test",
            "clientConfig": {"url": self.address, "caBundle": self.api.encoded("ca.pem")},
            "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": place.name}},
            "rules": [rule],
            "admissionReviewVersions": ["v1"],
            "sideEffects": "None",
        }
        path = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
        self.api.do("POST", path, {"metadata": {"name": place.name}, "webhooks": [hook]})
        probe = {"metadata": {"name": "probe"}}
        eventually(lambda: self.api.do("POST", f"{place.leases}?dryRun=All", probe) and self.calls)

    def serve(self, request):
        self.calls += 1
        time.sleep(self.delay)
        review = json.loads(request.body)
        review["response"] = {"uid": review.pop("request")["uid"], "allowed": True}
        request.answer(self.status, json.dumps(review).encode())
