"""Runs examples/tenant-events/worker.py unchanged, with the timing and the orders of tenants.js."""

import asyncio
import os
import runpy
import signal
import sys

from interrex import aio

orders = set()
for number in (signal.SIGHUP, signal.SIGUSR2):
    signal.signal(number, lambda number, _: orders.add(number))

plain_writelines, plain_publish = asyncio.StreamWriter.writelines, aio.Election.publish


def writelines(self, data):
    if signal.SIGHUP in orders and any(b'"tenant"' in bytes(part) for part in data):
        orders.clear()
        os.kill(os.getpid(), signal.SIGSTOP)
    plain_writelines(self, data)


async def publish(self, value):
    if signal.SIGUSR2 in orders:
        os.kill(os.getpid(), signal.SIGKILL)
    return await plain_publish(self, value)


class Partitions(aio.Partitions):
    def __init__(self, name, **options):
        timeout = int(os.environ["TIMEOUT_MS"]) / 1000
        super().__init__(
            name, **options, profile="fast", links="off", heartbeat=timeout / 5, timeout=timeout
        )

        def report():
            print("members", self.members())
            for partition in range(options["partitions"]):
                print("history", partition, self.election(partition).history())

        asyncio.get_running_loop().add_signal_handler(signal.SIGQUIT, report)


asyncio.StreamWriter.writelines, aio.Election.publish = writelines, publish
aio.Partitions = Partitions
runpy.run_path(sys.argv[1], run_name="__main__")
