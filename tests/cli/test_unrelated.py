"""A process that only serves the status page must not keep a command from running in silence."""

import json

from private_servers import eventually

from .command import Place
from .test_http import sidecar


def test_an_observer_serves_the_page_and_never_leads(redis):
    place = Place(redis.url, "x")
    with sidecar(place, "--candidate=false") as page:
        eventually(lambda: page.ask("/readyz")[0] == 200)
        with sidecar(place, "sleep", "600") as worker:
            eventually(worker.leads)
            eventually(lambda: json.loads(page.ask("/leader")[1])["leader"])
            assert (page.ask("/")[0], page.leads()) == (200, False)


def test_an_observer_takes_no_command(tmp_path):
    with Place(f"local://{tmp_path}", "x").running("--candidate=false", "true") as process:
        assert "never leads" in process.stderr.read()


def test_a_standby_replaces_a_leader_without_a_command(redis):
    place = Place(redis.url, "x")
    with sidecar(place) as page:
        eventually(page.leads)
        with sidecar(place, "--quiet", "sleep", "600") as worker:
            eventually(worker.leads)
            assert worker.ask("/healthz") == (200, "it answers\n")


def test_a_standby_reports_a_preferred_leader_without_a_command(redis):
    place = Place(redis.url, "x")
    with sidecar(place, "--priority=1", "--preempt") as page:
        eventually(page.leads)
        with sidecar(place, "--quiet", "sleep", "600") as worker:
            eventually(lambda: "degraded: the leader one lacks" in worker.ask("/healthz")[1])
            assert "lower its priority" in worker.process.stderr.readline()
            page.process.terminate()
            eventually(lambda: worker.ask("/healthz") == (200, "it answers\n"))


def test_the_variable_names_the_namespace(redis, monkeypatch):
    place = Place(redis.url, "x")
    with sidecar(place) as default:
        eventually(default.leads)
        monkeypatch.setenv("INTERREX_NAMESPACE", "staging")
        with sidecar(place) as staging:
            eventually(staging.leads)
            assert default.leads()
    monkeypatch.setenv("INTERREX_NAMESPACE", "")
    with place.running("true") as process:
        assert "INTERREX_NAMESPACE is set but empty" in process.stderr.read()
