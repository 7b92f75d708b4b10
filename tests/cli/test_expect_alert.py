"""The monitoring page's alerts for expected work fire on what real members export."""

import json
import re
import subprocess

from private_servers import LIMIT, eventually
from prometheus_client import CollectorRegistry, generate_latest

from interrex.metrics import Collector

from .command import ROOT, Place
from .test_expect import Site
from .test_http import sidecar

PAGE = (ROOT / "docs/operating/monitoring.md").read_text()
ALERTS = ["NightlyJobMissing", "OrdersFeedMissing"]


def scrape():
    registry = CollectorRegistry()
    registry.register(Collector())
    return samples(generate_latest(registry).decode())


def samples(text):
    return dict(line.rsplit(" ", 1) for line in text.splitlines() if not line.startswith("#"))


def history(*scrapes):
    """One scrape for each minute."""
    return [
        {"series": series, "values": " ".join(it.get(series, "stale") for it in scrapes)}
        for series in {series for it in scrapes for series in it}
    ]


def case(scrapes, fires):
    """The alerts in `fires` fire at the end. Without any, none fires at any time."""
    query = 'count by (alertname) (ALERTS{alertstate="firing"})'
    firing = [{"labels": f'{{alertname="{it}"}}', "value": 1} for it in fires]
    minutes = [len(scrapes) - 1] if fires else range(len(scrapes))
    checks = [{"expr": query, "eval_time": f"{it}m", "exp_samples": firing} for it in minutes]
    return {"interval": "1m", "input_series": history(*scrapes), "promql_expr_test": checks}


def test_they_fire_for_dropped_work_and_not_for_a_deploy(redis, tmp_path):
    with Site(redis.url, "billing") as site:
        with site.lead("nightly", "kept", feeds=["orders"]):
            healthy = scrape()
        down = scrape()
        with site.lead():
            without_jobs = scrape()
        with site.lead("kept"):
            eventually(lambda: "interrex_job_unscheduled" in str(scrape()), LIMIT + 10)
            dropped = scrape()
    assert any('job_name="nightly"' in series for series in dropped)

    absences = (dropped, without_jobs, down)
    tests = [case([healthy] * 2 + [it] * 5, fires=ALERTS) for it in absences]
    tests += [case([healthy] * 4 + [it] + [healthy] * 4, fires=[]) for it in absences]
    check_rules(tests, tmp_path)


def test_an_observer_serves_only_the_rule_for_jobs(redis, tmp_path):
    place = Place(redis.url, "billing")
    with Site(redis.url, "billing") as site, sidecar(place, "--candidate=false") as observer:

        def scrape_with(*metrics):
            eventually(lambda: all(it in observer.ask("/metrics")[1] for it in metrics), LIMIT + 10)
            return samples(observer.ask("/metrics")[1])

        with site.lead("nightly", "kept", feeds=["orders"]):
            healthy = scrape_with('job_name="nightly"', "interrex_feed_failing")
        with site.lead("kept"):
            dropped = scrape_with("interrex_job_unscheduled")

    def of_feed(scraped):
        return {series: value for series, value in scraped.items() if ".feed.orders" in series}

    assert of_feed(dropped) == of_feed(healthy)  # so no rule could tell them apart
    tests = [case([healthy] * 5, fires=["OrdersFeedMissing"]), case([dropped] * 5, fires=ALERTS)]
    check_rules(tests, tmp_path)


def check_rules(tests, tmp_path):
    (rules,) = re.findall(r"(?s)```yaml\n(.*?)```", PAGE)
    (tmp_path / "rules.yml").write_text(rules)
    suite = {"rule_files": ["rules.yml"], "evaluation_interval": "15s", "tests": tests}
    (tmp_path / "test.yml").write_text(json.dumps(suite))  # JSON is YAML
    done = subprocess.run(
        ["promtool", "test", "rules", "test.yml"], cwd=tmp_path, capture_output=True, text=True
    )
    assert done.returncode == 0, done.stdout + done.stderr
