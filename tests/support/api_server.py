"""A real kube-apiserver on an etcd of its own, for tests and benchmarks."""

import base64
import contextlib
import http.client
import json
import pathlib
import signal
import ssl
import subprocess
from typing import Any

from private_servers import EtcdServer, eventually, free_port, suspend

HERE = pathlib.Path(__file__).absolute().parent
PROGRAMS = HERE.parents[1] / ".toolchain/bin"
ADMIN = "the-token-of-the-administrator"
ISSUER = "https://kubernetes.default.svc"


class ApiServer:
    def __init__(self, directory: pathlib.Path) -> None:
        program = PROGRAMS / "kube-apiserver"
        assert program.exists(), "there is no kube-apiserver: `make test-kubernetes` fetches it"
        self.directory = directory
        subprocess.run([HERE / "certificates", directory], check=True)
        subprocess.run(["openssl", "genrsa", "-out", directory / "accounts.pem"], check=True)
        (directory / "tokens.csv").write_text(f"{ADMIN},admin,1,system:masters\n")
        (directory / "etcd").mkdir()
        self.trust = ssl.create_default_context(cafile=directory / "ca.pem")
        self.etcd = EtcdServer(directory / "etcd")
        self.port = free_port()
        self.address = f"https://127.0.0.1:{self.port}"
        flags = f"""--etcd-servers=http://127.0.0.1:{self.etcd.port} --secure-port={self.port}
            --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --endpoint-reconciler-type=none
            --tls-cert-file=server.pem --tls-private-key-file=key.pem --client-ca-file=ca.pem
            --service-account-key-file=accounts.pem --service-account-signing-key-file=accounts.pem
            --service-account-issuer={ISSUER} --token-auth-file=tokens.csv
            --authorization-mode=RBAC --service-cluster-ip-range=10.0.0.0/24"""
        self._command = ["setpriv", "--pdeathsig=KILL", program, *flags.split()]
        self.restart()

    def restart(self) -> None:
        with (self.directory / "log").open("ab") as log:
            self.process = subprocess.Popen(self._command, stderr=log, cwd=self.directory)
        eventually(self._is_ready, 120)

    def _is_ready(self) -> bool:
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(0.2)
            raise AssertionError((self.directory / "log").read_text()[-8192:])
        with contextlib.suppress(OSError):
            return all(
                self.ask("GET", path)[0] == 200
                for path in ("/readyz", "/api/v1/namespaces/default")
            )
        return False

    def connect(self) -> http.client.HTTPSConnection:
        return http.client.HTTPSConnection("127.0.0.1", self.port, context=self.trust, timeout=90)

    def ask(self, method: str, path: str, body: Any = None, token: str = ADMIN) -> tuple[int, str]:
        """Status and text of the answer. A body that is a text is YAML."""
        kind = (
            "yaml" if isinstance(body, str) else "merge-patch+json" if method == "PATCH" else "json"
        )
        headers = {"Authorization": f"Bearer {token}", "Content-Type": f"application/{kind}"}
        with contextlib.closing(self.connect()) as connection:
            connection.request(
                method, path, json.dumps(body) if isinstance(body, dict) else body, headers
            )
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    def do(self, method: str, path: str, body: Any = None) -> Any:
        status, text = self.ask(method, path, body)
        assert status < 300, text
        return json.loads(text)

    def encoded(self, name: str) -> str:
        """One of its files, as Kubernetes has certificates."""
        return base64.b64encode((self.directory / name).read_bytes()).decode()

    def kubeconfig(self, user: str = f"token: {ADMIN}", address: str = "") -> str:
        return f"""apiVersion: v1
clusters:
- cluster:
    certificate-authority-data: {self.encoded("ca.pem")}
    server: {address or self.address}
  name: here
contexts:
- context:
    cluster: here
    user: we
  name: ours
current-context: ours
kind: Config
users:
- name: we
  user: {{{user}}}
"""

    def freeze(self) -> None:
        suspend(self.process)

    def thaw(self) -> None:
        self.process.send_signal(signal.SIGCONT)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def end(self) -> None:
        self.kill()
        self.etcd.end()
