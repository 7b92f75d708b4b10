"""What a beat's election inherits from the broker's settings, and what it refuses."""

import contextlib
import pathlib
import ssl
import subprocess

import pytest
from beats import Beats, tick_until
from celery import Celery
from conftest import RedisServer, eventually, free_port
from redis import CredentialProvider, Redis

from interrex import ConfigError
from interrex._celery.broker import inherited_options
from interrex.celery import LeaderScheduler

CERTIFICATES = pathlib.Path(__file__).parents[2] / "support" / "certificates"
SECRET = "s3cr3t/@ %"
QUOTED = "s3cr3t%2F%40%20%25"
SENTINEL = "sentinel://127.0.0.1:1"
PRIMARY = {"master_name": "main"}


class Provider(CredentialProvider):
    def get_credentials(self):
        return "beat", SECRET


@pytest.fixture(autouse=True)
def no_inherited_url(monkeypatch):
    monkeypatch.delenv("INTERREX_URL", raising=False)


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    """Its TLS port asks for a client certificate, and only the user `beat` may write."""
    directory = tmp_path_factory.mktemp("tls")
    subprocess.run([CERTIFICATES, directory], check=True)
    both = (directory / "client.pem").read_text() + (directory / "key.pem").read_text()
    (directory / "both.pem").write_text(both)
    server = RedisServer(directory, tls=True)
    server.call("CONFIG", "SET", "tls-auth-clients", "yes")
    server.call("ACL", "SETUSER", "beat", "on", f">{SECRET}", "~*", "&*", "+@all")
    server.call("ACL", "SETUSER", "default", "-@write", "-@scripting")
    yield server
    server.end()


def app(broker, **settings):
    made = Celery("project", broker=broker, set_as_current=False, fixups=[])
    made.conf.update(settings)
    return made


def sends_a_task(server, name, broker, **settings):
    settings["beat_schedule"] = {"one": {"task": "tell", "schedule": 0.01}}
    settings |= {"interrex_name": name, "interrex_scheduler": "celery.beat:Scheduler"}
    with (
        app(broker, task_default_queue=name, **settings) as made,
        contextlib.closing(LeaderScheduler(made, max_interval=0.01)) as beat,
        Redis(port=server.port) as client,
    ):
        tick_until(beat, lambda: client.llen(name))


@pytest.mark.parametrize("way", ["redis", "rediss", "url", "der", "unverified", "lenient"])
def test_a_beat_sends_through_a_tls_broker(server, name, way):
    files = {"ssl_ca_certs": "ca", "ssl_certfile": "client", "ssl_keyfile": "key"}
    tls = {key: f"{server.directory}/{file}.pem" for key, file in files.items()}
    scheme = "rediss" if way == "rediss" else "redis"
    url = f"{scheme}://beat:{QUOTED}@127.0.0.1:{server.tls_port}/0"
    if way == "url":
        url += "?" + "&".join(f"{key}={value}" for key, value in tls.items())
        tls = {"ssl_ciphers": "replaced by the URL"}
    elif way == "der":
        der = ssl.PEM_cert_to_DER_cert(pathlib.Path(tls["ssl_ca_certs"]).read_text())
        tls = {"ssl_ca_data": der, "ssl_certfile": f"{server.directory}/both.pem"}
    elif way == "unverified":
        tls |= {"ssl_ca_certs": None, "ssl_cert_reqs": ssl.CERT_NONE}
    elif way == "lenient":
        tls |= {"ssl_check_hostname": False, "ssl_min_version": ssl.TLSVersion.TLSv1_2}
    sends_a_task(server, name, url, broker_use_ssl=tls)


def test_a_beat_sends_and_warns_where_kombu_ignores_broker_use_ssl(server, name, caplog):
    url = f"redis://beat:{QUOTED}@127.0.0.1:{server.port}"
    sends_a_task(server, name, url, broker_use_ssl=True)
    assert "broker_use_ssl is not a dict" in caplog.text
    assert "s3cr3t" not in caplog.text


@pytest.mark.parametrize(
    ("tls", "words"),
    [
        ({"ssl_ciphers": "HIGH"}, "ssl_ciphers"),
        ({"ssl_min_version": ssl.TLSVersion.TLSv1_3}, "ssl_min_version"),
        ({"ssl_certfile": "a", "ssl_keyfile": "b", "ssl_password": SECRET}, "ssl_password"),
        ({"ssl_ca_certs": "a", "ssl_ca_path": "b"}, "only one of"),
    ],
)
def test_a_rediss_broker_is_refused_for_a_setting_without_an_equivalent(tls, words):
    with pytest.raises(ConfigError, match=f"{words}.*set interrex_url") as caught:
        inherited_options(app("rediss://a", broker_use_ssl=tls), {})
    assert "s3cr3t" not in str(caught.value)


@pytest.mark.parametrize("option", ["tls_ca", "tls_server_name"])
def test_an_election_that_is_set_up_to_verify_still_does(option):
    made = app("rediss://a", broker_use_ssl={"ssl_cert_reqs": ssl.CERT_NONE})
    assert inherited_options(made, {option: "given"}) == {"url": "rediss://a"}


def test_an_unencrypted_redis_may_share_a_host_with_a_tls_rabbitmq():
    settings = {"broker_use_ssl": {"cert_reqs": ssl.CERT_REQUIRED}, "interrex_url": "redis://a"}
    assert "at redis://a" in LeaderScheduler(app("amqp://a//", **settings), lazy=True).info


def test_a_beat_sends_with_a_login_and_port_outside_the_url(server, name):
    settings = {"broker_user": "beat", "broker_password": SECRET, "broker_port": server.port}
    assert f":{server.port}" in inherited_options(app("redis://127.0.0.1", **settings), {})["url"]
    sends_a_task(server, name, "redis://127.0.0.1", **settings)


def test_a_beat_sends_with_a_credential_provider(server, name):
    sends_a_task(server, name, f"{server.url}?credential_provider={__name__}.Provider")


def test_a_beat_sends_through_sentinel(server, name, tmp_path):
    port, settings = free_port(), tmp_path / "sentinel.conf"
    settings.write_text(
        f"bind 127.0.0.1\nport {port}\nlogfile log\nrequirepass watcher\n"
        f"sentinel monitor main 127.0.0.1 {server.port} 1\n"
    )
    sentinel = subprocess.Popen(["redis-server", settings, "--sentinel"], cwd=tmp_path)
    try:
        eventually(lambda: (log := tmp_path / "log").exists() and "+monitor" in log.read_text())
        urls = ";".join(f"sentinel://beat:{QUOTED}@127.0.0.1:{at}" for at in (port, free_port()))
        options = {**PRIMARY, "sentinel_kwargs": {"password": "watcher"}}
        sends_a_task(server, name, urls, broker_transport_options=options)
    finally:
        sentinel.kill()
        sentinel.wait()


@pytest.mark.parametrize(
    ("broker", "settings", "url"),
    [
        ("redis://a/1", {"broker_write_url": "redis://b/2"}, "redis://b/2"),
        ("redis://[::1]:7/3", {}, "redis://[::1]:7/3"),
        ("rediss://a", {}, "rediss://a"),  # and is verified
        (["redis://a/1"], {}, "redis://a/1"),
        ("a", {"broker_transport": "redis"}, "redis://a"),
        ("redis://a", {"broker_vhost": "2"}, "redis://a"),  # where running beats are
        ("redis://a", {"broker_use_ssl": True}, "redis://a"),
        ("redis+socket:///a.sock?virtual_host=2", {}, "redis+socket:///a.sock?virtual_host=2"),
        (
            "sentinel://a/4;sentinel://b:7/4",
            {
                "broker_use_ssl": {"ssl_cert_reqs": "required"},
                "broker_transport_options": {
                    **PRIMARY,
                    "sentinel_kwargs": {"ssl": True, "ssl_cert_reqs": "required"},
                },
            },
            "rediss+sentinel://a,b:7/main/4",
        ),
    ],
)
def test_the_elections_url(broker, settings, url):
    assert inherited_options(app(broker, **settings), {}) == {"url": url}


def test_the_variable_still_takes_precedence_over_sentinel(monkeypatch):
    monkeypatch.setenv("INTERREX_URL", "memory:")
    beat = LeaderScheduler(app(SENTINEL, broker_transport_options=PRIMARY), lazy=True)
    assert "at memory:" in beat.info


@pytest.mark.parametrize(
    ("broker", "settings", "words"),
    [
        (f"redis://:{QUOTED}@127.0.0.1:1?ssl=true", {}, "ssl parameter"),
        ("rediss://127.0.0.1:1?ssl_ciphers=HIGH", {}, "TLS setting ssl_ciphers"),
        (None, {"broker_use_ssl": {"ssl_password": SECRET}}, "TLS setting ssl_password"),
        (None, {"broker_use_ssl": {"ssl_validate_ocsp": True}}, "setting ssl_validate_ocsp"),
        (None, {"broker_use_ssl": {"ssl_min_version": ssl.TLSVersion.TLSv1_3}}, "ssl_min_version"),
        (None, {"broker_use_ssl": {"ssl_ca_certs": "a", "ssl_ca_path": "b"}}, "only one of"),
        (None, {"broker_use_ssl": {"ssl_cert_reqs": "requierd"}}, "ssl_cert_reqs must be"),
        ("rediss://127.0.0.1:1?ssl_cert_reqs=requierd", {}, "kombu cannot read"),
        ("redis://127.0.0.1:1;redis://127.0.0.1:2", {}, "neither a single Redis server"),
        (["redis://127.0.0.1:1", "redis://127.0.0.1:2"], {}, "neither a single Redis server"),
        ("redis://:s3cr3t/@127.0.0.1:1", {}, "percent-encode its password"),
        (SENTINEL, {}, "no master_name"),
        (
            SENTINEL,
            {"broker_use_ssl": {"ssl_cert_reqs": "none"}, "broker_transport_options": PRIMARY},
            "same TLS settings",
        ),
        (
            None,
            {"broker_use_ssl": {"ssl_cert_reqs": "none"}, "interrex_url": "redis://127.0.0.1:1/5"},
            "interrex_url is unencrypted",
        ),
    ],
)
def test_what_cannot_be_inherited_is_refused(broker, settings, words):
    with pytest.raises(ConfigError, match=words) as caught:
        LeaderScheduler(app(broker or f"redis://:{QUOTED}@127.0.0.1:1", **settings), lazy=True)
    assert caught.value.code == "CONFIG"
    assert "s3cr3t" not in str(caught.value)


@pytest.mark.parametrize(
    ("settings", "words"),
    [
        ({"broker_transport_options": {"global_keyprefix": "live:"}}, "global_keyprefix 'live:'"),
        ({"broker_vhost": "2", "interrex_meta": {"zone": "a"}}, "virtual_host '2'"),
        ({}, "the broker's default queues"),
    ],
)
def test_a_standby_reports_a_leader_of_another_environment(
    name, shared_redis, settings, words, caplog
):
    staging = {"broker_transport_options": {"global_keyprefix": "staging:"}}
    with contextlib.closing(Beats(name, interrex_url=shared_redis.url)) as beats:
        beats.lead(**staging)
        other = beats.make(**settings)
        tick_until(other, lambda: "tasks are not sent" in caplog.text)
        if not settings:  # each tick of a standby takes a second
            other.tick()
            same = beats.make(**staging)
            tick_until(same, lambda: same._followed and same._followed.meta)
    (message,) = (text for text in caplog.messages if "tasks are not sent" in text)
    assert f"it uses {words}, but the leader" in message
    assert (
        "uses global_keyprefix 'staging:'. Give each environment its own interrex_name" in message
    )
