"""Prometheus metrics, through the package prometheus_client.

    from prometheus_client import REGISTRY
    from interrex.metrics import Collector

    REGISTRY.register(Collector())

The core defines the metrics. A collection reads their current values; it never queries the backend,
and does not count as activity for ``stall_limit``.
"""

from __future__ import annotations

import os
from collections.abc import Iterable
from itertools import groupby

from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, Metric
from prometheus_client.registry import Collector as _Collector

from interrex import _interrex
from interrex._common.background import LOGGER

_Family = CounterMetricFamily | GaugeMetricFamily
_FAMILIES: dict[str, type[_Family]] = {
    "counter": CounterMetricFamily,
    "gauge": GaugeMetricFamily,
}


class Collector(_Collector):
    """Collects the metrics of all running elections in this process.

    One is enough for each registry, and it may be registered before the elections exist. After a
    fork, it reports the child's own elections. The multiprocess mode of prometheus_client
    (``PROMETHEUS_MULTIPROC_DIR``) takes no collectors: there each process has to serve a registry
    of its own, under an address of its own.
    """

    def __init__(self) -> None:
        if os.environ.get("PROMETHEUS_MULTIPROC_DIR"):
            LOGGER.warning(
                "PROMETHEUS_MULTIPROC_DIR is set: MultiProcessCollector omits election metrics, "
                "and a separate registry reports only the process that responds; "
                "serve each process's own registry at its own address"
            )

    def describe(self) -> Iterable[_Family]:
        """Name the metrics; a registry refuses a second collector by that."""
        for name, kind, labels, text in _interrex.metrics():
            yield _FAMILIES[kind](name, text, labels=["name", *filter(None, labels)])

    def collect(self) -> Iterable[Metric]:
        samples = {
            metric: list(found)
            for metric, found in groupby(_interrex.samples(), lambda sample: sample[0])
        }
        for family in self.describe():
            name = f"{family.name}_total" if family.type == "counter" else family.name
            for _, election, labels, value in samples.get(name, []):
                family.add_metric([election, *filter(None, labels)], value)
            yield family
