"""Credential plugins, Retry-After and the Leases of killed members, on an imitated API server."""

import base64
import contextlib
import copy
import json
import os
import pathlib
import subprocess
import threading
import time

import pytest
from conftest import LIMIT, Program, eventually
from credential_plugins import BETA, HOSTED, install, printing
from lease_server import LeaseServer

from interrex import Election, InterrexError

# Renewals are frequent, and no leadership runs out within a test.
PACE = {"heartbeat": 0.1, "timeout": 300}


@pytest.fixture
def server(tmp_path):
    with LeaseServer(tmp_path) as server:
        yield server


@pytest.fixture
def join(server):
    """Starts a member without waiting for it. Returns it and a view of its errors."""

    def start(member):
        with contextlib.suppress(InterrexError):  # the test has ended first
            member.start()

    def join(url, **options):
        member, events = Election("billing", url=url, **PACE | options), []
        threading.Thread(target=events.extend, args=[member.events()], daemon=True).start()
        stack.callback(member.stop)
        threading.Thread(target=start, args=[member], daemon=True).start()
        return member, lambda: "\n".join(
            f"{it.error.code} {it.error}" for it in events if it.kind in ("error", "warning")
        )

    with contextlib.ExitStack() as stack:
        yield join


def renews(server, count=3, check=lambda request: True):
    start = len(server.renewals())
    eventually(lambda: sum(map(check, server.renewals()[start:])) >= count, 3 * LIMIT)


def runs(server):
    return len((server.directory / "runs").read_text())


# ---- credential plugins --------------------------------------------------------------------------


@pytest.mark.parametrize("service", HOSTED)
def test_the_plugin_of_a_hosted_cluster_runs_once(server, join, monkeypatch, service):
    section, here = HOSTED[service], server.directory
    script = 'printf "%s\\n" "$AWS_PROFILE" "$KUBERNETES_EXEC_INFO" "$@" >given\n'
    script += printing(token="t$run", expirationTimestamp="2999-01-01T00:00:00.5+02:00")
    install(here, script, section["command"])
    monkeypatch.setenv("PATH", f"{here}:{os.environ['PATH']}")
    monkeypatch.setenv("AWS_PROFILE", "inherited")
    member, _ = join(server.url({"exec": section}))
    renews(server)
    assert member.is_leader()
    assert {request.token for request in server.requests} == {"t1"}
    profile, info, *arguments = (here / "given").read_text().splitlines()
    assert profile == ("shop" if service == "EKS" else "inherited")
    assert arguments == (section["args"] or [])
    ca = base64.b64encode((here / "ca.pem").read_bytes()).decode()
    cluster = {"cluster": {"server": server.address, "certificate-authority-data": ca}}
    spec = {"interactive": False} | (cluster if service == "GKE" else {})
    assert json.loads(info) == {"kind": "ExecCredential", "apiVersion": BETA, "spec": spec}


def test_arguments_reach_no_shell_and_version_1_works(server, join):
    version = BETA.removesuffix("beta1")
    user = install(server.directory, printing(version, token="$1"))
    user["exec"] |= {"apiVersion": version, "interactiveMode": "Never", "args": ["$HOME; *"]}
    join(server.url(user))
    renews(server, 1, lambda request: request.token == "$HOME; *")


@pytest.mark.parametrize(
    "output",
    [
        f"kind: ExecCredential\napiVersion: {BETA}\nstatus:\n  token: t",
        json.dumps({"apiVersion": BETA, "status": {"token": "t"}}),
    ],
    ids=["YAML", "no kind"],
)
def test_a_plugin_may_print_whatever_kubectl_reads(server, join, output):
    join(server.url(install(server.directory, f"echo '{output}'")))
    renews(server, 1, lambda request: request.token == "t")


def test_a_token_is_renewed_when_it_expires(server, join):
    expiry = "$(date -u -d '3 seconds' +%FT%TZ)"
    user = install(server.directory, printing(token="t$run", expirationTimestamp=expiry))
    member, _ = join(server.url(user))
    eventually(member.is_leader)
    token, first = member.token, server.renewals()[0].token
    renews(server, 1, lambda request: request.token != first)
    assert member.token == token


def test_a_rejected_token_is_replaced(server, join):
    member, _ = join(server.url(install(server.directory, printing(token="t$run"))))
    eventually(member.is_leader)
    token = member.token
    server.before = lambda request: request.token == "t1" and (401, {})
    renews(server, 3, lambda request: request.token == "t2")
    assert member.token == token
    assert runs(server) == 2


def identity(server, certificate):
    pem = [(server.directory / name).read_text() for name in (certificate, "key.pem")]
    script = printing(clientCertificateData=pem[0], clientKeyData=pem[1])
    return script.replace("<<END", "<<'END'")


def test_a_rejected_certificate_is_replaced(server, join):
    first, second = identity(server, "client.pem"), identity(server, "elsewhere.pem")
    join(server.url(install(server.directory, f"if [ $run = 1 ]; then {first} else {second} fi")))
    renews(server, 1, lambda request: request.certificate == "client")
    server.before = lambda request: request.certificate == "client" and (401, {})
    renews(server, 1, lambda request: request.certificate == "elsewhere")


def test_a_static_token_takes_precedence(server, join):
    join(server.url(install(server.directory, printing(token="t")) | {"token": "static"}))
    renews(server, 1, lambda request: request.token == "static")
    assert not (server.directory / "runs").exists()


PEM = "-----BEGIN hunter2"
FAILURES = {
    "exited with status 3: ?[1mlog in again": "printf '\\033[1mlog in\\n  again\\n' >&2; exit 3",
    "exited with status 2: bad ******* *******": 'echo bad "$2" "$A_PASSWORD" >&2; exit 2',
    "was killed by signal 15": "kill $$",
    "printed more than 256 KiB": "yes hunter2",
    "did not print an ExecCredential": "echo hunter2",
    "did not print an ExecCredential in JSON or YAML": "echo 'error: hunter2'",
    "printed an apiVersion that differs": printing("v9", token="hunter2"),
    "printed neither a token nor": printing(),
    "printed a token that has control": printing(token="hunter2\r\nHost: x"),
    "printed an expirationTimestamp": printing(token="hunter2", expirationTimestamp="tomorrow"),
    "must print both": printing(clientKeyData=PEM),
    "printed a certificate and a key": printing(clientCertificateData=PEM, clientKeyData=PEM),
}


@pytest.mark.parametrize("words", FAILURES)
def test_a_failing_plugin_is_explained(server, join, words):
    user = install(server.directory, FAILURES[words])
    user["exec"]["args"] = ["--client-secret", "hunter2"]
    user["exec"]["env"] = [{"name": "A_PASSWORD", "value": "hunter3"}]
    _, trouble = join(server.url(user))
    eventually(lambda: f"/plugin {words}" in trouble())
    assert "AUTH the kubeconfig's credential plugin" in trouble()
    assert "hunter" not in trouble()
    assert server.requests == []


def test_a_missing_plugin_is_explained_until_it_is_installed(server, join, monkeypatch):
    monkeypatch.setenv("PATH", f"{server.directory}:{os.environ['PATH']}")
    section = {"apiVersion": BETA, "command": "absent-plugin", "installHint": "Get it\nthere."}
    url = server.url({"exec": section})
    member, trouble = join(url)
    eventually(lambda: "absent-plugin was not found: Get it there." in trouble())
    doctor = subprocess.run(["interrex", "doctor", "--url", url], capture_output=True, text=True)
    assert doctor.returncode == 1
    assert "absent-plugin was not found" in doctor.stdout
    assert "kubectl get leases" in doctor.stdout
    install(server.directory, printing(token="t"), "absent-plugin")
    eventually(member.is_leader)


def test_a_waiting_plugin_blocks_nothing_and_ends_with_its_election(server, join):
    def has_ended():
        with contextlib.suppress(OSError):
            return ") Z " in pathlib.Path(f"/proc/{pid}/stat").read_text()
        return True

    script = "sleep 300 & echo $! >pid; echo Enter the code ABCD >&2; wait"
    member, trouble = join(server.url(install(server.directory, script)))
    eventually(lambda: "has not finished yet: Enter the code ABCD" in trouble(), 3 * LIMIT)
    with Election("other", url="memory:") as other:
        eventually(other.is_leader)
    pid = int((server.directory / "pid").read_text())
    assert runs(server) == 1
    member.stop()
    eventually(has_ended)


def test_a_program_that_ignores_sigchld_and_a_plugin_that_leaves_a_process(server):
    lingering = "(while [ ! -e done ]; do sleep 0.1; done) &\n"
    url = server.url(install(server.directory, lingering + printing(token="t")))
    code = """
        import sys, interrex
        signal.signal(signal.SIGCHLD, signal.SIG_IGN)
        with interrex.Election("billing", url=sys.argv[1]):
            print("started")"""
    program = Program(code, url)
    try:
        assert program.line() == "started"
    finally:
        (server.directory / "done").touch()
        program.process.communicate(timeout=LIMIT)


# ---- Retry-After ---------------------------------------------------------------------------------

DATED = {"Date": "Sat, 01 Mar 2025 23:59:59 GMT", "Retry-After": "Sun, 02 Mar 2025 00:00:00 GMT"}


@pytest.mark.parametrize(
    ("method", "status", "headers"),
    [("GET", 429, {"Retry-After": 1}), ("PUT", 503, {"retry-after": "1 "}), ("PUT", 429, DATED)],
)
def test_a_request_is_not_repeated_before_retry_after(server, join, method, status, headers):
    def alike():
        return [request for request in server.requests if request.method == method]

    server.before = lambda it: it.method == method and len(alike()) == 1 and (status, headers)
    member, _ = join(server.url())
    eventually(member.is_leader)
    assert alike()[1].at - alike()[0].at >= 1


def test_a_leader_waits_too_but_its_stop_does_not(server, join):
    member, trouble = join(server.url(), timeout=30)
    eventually(member.is_leader)
    server.before = lambda request: request.method == "PUT" and (429, {"Retry-After": 60})
    eventually(lambda: "HTTP 429" in trouble())
    renewals, refused = len(server.renewals()), server.renewals()[-1]
    member.stop()
    assert len(server.renewals()) == renewals
    assert time.monotonic() < refused.at + 60


def test_a_refused_watch_waits_and_renewals_do_not(server, join):
    server.before = lambda request: "watch=" in request.path and (429, {"Retry-After": 60})
    join(server.url())
    eventually(lambda: any("watch=" in request.path for request in server.requests))
    renews(server, 10)
    assert sum("watch=" in request.path for request in server.requests) == 1


# ---- the Leases of killed members ----------------------------------------------------------------


def abandon(server, count):
    """Leaves the Leases of members behind, as killing them would. They last for half an hour."""
    left = {}
    for _ in range(count):
        with Election("billing", url=server.url(), **PACE) as member, server.lock:
            name = f"billing.member-{member.id[:16]}"
            left[name] = copy.deepcopy(server.leases[name])
    with server.lock:
        server.leases |= left
    return set(left)


def test_a_newcomer_deletes_what_has_expired_by_the_clock_of_the_server(server, join):
    server.clock_ahead = -86400
    old = abandon(server, 2)
    server.clock_ahead += 1000
    recent = abandon(server, 1)
    assert old <= set(server.leases)
    server.clock_ahead += 1000
    member, _ = join(server.url(), max_members=3)
    eventually(lambda: member.is_leader() and not old & set(server.leases))
    renews(server)
    assert recent <= set(server.leases)


def test_an_expired_lease_is_deleted_although_the_watch_has_shown_it_first(server, join):
    old = abandon(server, 1)
    server.clock_ahead += 2000
    start = len(server.requests)

    def refuse_the_members_list_until_a_watch(request):
        is_watched = any("watch=" in each.path for each in server.requests[start:])
        return "%3D" in request.path and not is_watched and (503, {})

    server.before = refuse_the_members_list_until_a_watch
    member, _ = join(server.url())
    eventually(member.is_leader)
    eventually(lambda: not old & set(server.leases))


def test_a_lease_that_is_renewed_while_the_list_travels_is_kept(server, join):
    (renewed,), expired = abandon(server, 1), abandon(server, 1)
    server.clock_ahead += 2000
    server.watches.clear()

    def is_members_list(request):
        return "%3D" in request.path

    def renew_behind_the_first_list(request):
        if is_members_list(request) and server.watches:
            server.before = server.before_answer = lambda request: None
            server.renew(renewed)
            time.sleep(0.5)  # nothing shows that the member has read the event

    server.before = lambda request: is_members_list(request) and not server.watches and (503, {})
    server.before_answer = renew_behind_the_first_list
    member, _ = join(server.url())
    eventually(lambda: member.is_leader() and not expired & set(server.leases))
    renews(server, 10)
    assert renewed in server.leases


@pytest.mark.parametrize("where", ["own namespace", "other namespace", "other cluster"])
def test_a_pod_owns_its_lease_only_where_it_exists(server, join, monkeypatch, where):
    here = server.directory
    claims = {"kubernetes.io": {"namespace": "shop", "pod": {"name": "web-1", "uid": "7"}}}
    middle = base64.urlsafe_b64encode(json.dumps(claims | {"x": "???>>>"}).encode())
    (here / "token").write_bytes(b"e30." + middle.rstrip(b"=") + b".c2ln")
    (here / "namespace").write_text("shop")
    (here / "ca.crt").write_bytes((here / "ca.pem").read_bytes())
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")
    monkeypatch.setenv("KUBERNETES_SERVICE_PORT", str(server.server_port))
    url = f"kubernetes:{'//test' * (where == 'other namespace')}?account={here}"
    member, _ = join(url + f"&server={server.address}" * (where == "other cluster"))
    eventually(member.is_leader)
    owners = server.leases[f"billing.member-{member.id[:16]}"]["metadata"].get("ownerReferences")
    pod = {"apiVersion": "v1", "kind": "Pod", "name": "web-1", "uid": "7"}
    assert owners == ([pod] if where == "own namespace" else None)
    assert "ownerReferences" not in server.leases["billing"]["metadata"]
