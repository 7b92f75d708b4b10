"""A cron whose night lasts a second, or longer if the night's runs do.

The page's schedule is far slower than any failover. To keep that true, a line's next tick waits
until the previous one is over on every machine. A tick is started once: a machine that is killed
does not ask for it again. A line with --overlap does not wait, unless three of its processes are
alive on this machine: an outage would otherwise flood the host.
"""

import itertools
import os
import pathlib
import signal
import subprocess
import time

MACHINE = os.environ["MACHINE"]


def read(name, default=0):
    try:
        return int(os.readlink(name))
    except FileNotFoundError:
        return default


def write(name, tick):
    os.symlink(str(tick), f"new-{os.getpid()}")
    os.replace(f"new-{os.getpid()}", name)


def is_running(run):
    if run is not None and run.poll() is not None:
        note_exit(run)
    return run is not None and run.returncode is None


def note_exit(run):
    job, tick = run.args[-1], run.args[run.args.index("--tick") + 1]
    with open("journal", "a") as journal:
        journal.write(f"exit {job} {tick} {MACHINE} {int(time.time() * 1000)}\n")


lines = dict(enumerate(pathlib.Path("crontab").read_text().splitlines()))
before = int(pathlib.Path("crontab").stat().st_mtime)
ticks = {number: read(f"started-{MACHINE}-{number}", before) for number in lines}
running, earlier, started, stopping = {}, {}, set(), []
signal.signal(signal.SIGTERM, lambda *_: stopping.append(True))
for number, tick in ticks.items():
    write(f"over-{MACHINE}-{number}", tick)
while not stopping:
    for number, line in lines.items():
        if number in running and not is_running(running[number]):
            del running[number]
            write(f"over-{MACHINE}-{number}", ticks[number])
        is_over = all(read(f"over-{machine}-{number}") >= ticks[number] for machine in range(3))
        if "--overlap" in line:
            runs = (*earlier.get(number, ()), running.pop(number, None))
            earlier[number] = [run for run in runs if is_running(run)]
            is_over = len(earlier[number]) < 3
        if is_over and ticks[number] + 1 <= time.time() and not stopping:
            ticks[number] += 1
            write(f"started-{MACHINE}-{number}", ticks[number])
            running[number] = subprocess.Popen(line.replace("TICK", f"{ticks[number]}000").split())
            started.add(number)
            if len(started) == len(lines):
                pathlib.Path(f"joined-{os.getpid()}").touch()
    time.sleep(0.05)
left = list(itertools.chain(running.values(), *earlier.values()))
while left := [run for run in left if is_running(run)]:
    time.sleep(0.05)
