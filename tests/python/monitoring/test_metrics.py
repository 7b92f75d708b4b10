"""What prometheus_client is told of the elections of a process."""

import logging

import pytest
from conftest import LASTING, eventually
from election.test_processes import in_child
from prometheus_client import CollectorRegistry, generate_latest
from prometheus_client.parser import text_string_to_metric_families

from interrex import Election
from interrex.metrics import Collector


def scrape(registry, name):
    """As Prometheus reads it: the samples of this election, by metric and reason."""
    families = text_string_to_metric_families(generate_latest(registry).decode())
    return {
        (sample.name, sample.labels.get("reason")): sample.value
        for family in families
        for sample in family.samples
        if sample.labels["name"] == name
    }


@pytest.fixture
def registry():
    made = CollectorRegistry()
    made.register(Collector())
    return made


def test_an_election_is_told_from_its_start_to_its_stop(name, registry):
    election = Election(name, url="memory:", **LASTING)
    assert scrape(registry, name) == {}
    with election:
        eventually(election.is_leader)
        told = scrape(registry, name)
        assert told["interrex_is_leader", None] == 1
        assert told["leader_election_master_status", None] == 1
        assert told["interrex_term", None] == election.term
        assert told["interrex_elected_total", None] == 1
        assert told["interrex_defeated_total", "cut-off"] == 0
        assert 0 < told["interrex_lease_remaining_seconds", None] <= LASTING["timeout"]
        assert election.metrics()["round_trips"] > 0
    assert scrape(registry, name) == {}


def test_a_registry_takes_one_collector(registry):
    with pytest.raises(ValueError, match="interrex_is_leader"):
        registry.register(Collector())


def test_after_a_fork_each_process_tells_of_its_own(name, registry):
    def child():
        assert scrape(registry, name) == {}
        with Election(f"{name}-child", url="memory:", **LASTING) as own:
            eventually(own.is_leader)
            assert scrape(registry, f"{name}-child")["interrex_is_leader", None] == 1

    with Election(name, url="memory:", **LASTING) as election:
        eventually(election.is_leader)
        assert in_child(child) == 0
        assert scrape(registry, name)["interrex_is_leader", None] == 1
        assert scrape(registry, f"{name}-child") == {}


def test_multiprocess_mode_is_warned_of(monkeypatch, caplog):
    monkeypatch.setenv("PROMETHEUS_MULTIPROC_DIR", "/tmp")
    with caplog.at_level(logging.WARNING, "interrex"):
        Collector()
    assert "PROMETHEUS_MULTIPROC_DIR" in caplog.text
