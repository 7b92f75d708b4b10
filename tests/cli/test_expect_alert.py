"""The monitoring page's alerts for expected work fire on what real instances export."""

import json
import re
import subprocess

from private_servers import LIMIT, eventually
from prometheus_client import CollectorRegistry, generate_latest

from interrex.metrics import Collector

from .command import ROOT
from .test_expect import Site

PAGE = (ROOT / "docs/operating/monitoring.md").read_text()
ALERTS = ["NightlyJobMissing", "OrdersFeedMissing"]


def scrape():
    registry = CollectorRegistry()
    registry.register(Collector())
    lines = generate_latest(registry).decode().splitlines()
    return dict(line.rsplit(" ", 1) for line in lines if not line.startswith("#"))


def history(*scrapes):
    """One scrape for each minute."""
    return [
        {"series": series, "values": " ".join(it.get(series, "stale") for it in scrapes)}
        for series in {series for it in scrapes for series in it}
    ]


def case(scrapes, fires):
    """The alerts fire at the end, or else at no time."""
    query = 'count by (alertname) (ALERTS{alertstate="firing"})'
    firing = [{"labels": f'{{alertname="{it}"}}', "value": 1} for it in ALERTS if fires]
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
    tests = [case([healthy] * 2 + [it] * 5, fires=True) for it in absences]
    tests += [case([healthy] * 4 + [it] + [healthy] * 4, fires=False) for it in absences]
    (rules,) = re.findall(r"(?s)```yaml\n(.*?)```", PAGE)
    (tmp_path / "rules.yml").write_text(rules)
    suite = {"rule_files": ["rules.yml"], "evaluation_interval": "15s", "tests": tests}
    (tmp_path / "test.yml").write_text(json.dumps(suite))  # JSON is YAML
    done = subprocess.run(
        ["promtool", "test", "rules", "test.yml"], cwd=tmp_path, capture_output=True, text=True
    )
    assert done.returncode == 0, done.stdout + done.stderr
