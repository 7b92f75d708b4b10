"""What is done to a trial. The seed decides the order, the moments and the durations."""

import contextlib
import signal
import time

from fleet import BYSTANDER, MACHINES


def _start(trial, machine: int) -> None:
    trial.fleet.start(machine)
    trial.wait("a started machine joins", trial.fleet.has_joined, every_s=0.25)


def _replace(trial, machine: int, number: int) -> None:
    trial.fleet.end(machine, number, trial.limit_s)
    _start(trial, machine)


def _freeze(trial, machine: int) -> None:
    trial.fleet.signal(machine, signal.SIGSTOP)
    trial.wait("every thread stops", lambda: trial.fleet.is_frozen(machine), every_s=0.01)
    trial.journal.note("frozen", machine)


def _thaw(trial, machine: int) -> None:
    trial.fleet.signal(machine, signal.SIGCONT)
    trial.journal.note("thawed", machine)


@contextlib.contextmanager
def _cut_off(trial):
    trial.journal.note("cut", *MACHINES)
    yield
    trial.journal.note("restored", *MACHINES)


def _standby(trial, leader: int) -> int:
    return trial.random.choice([machine for machine in MACHINES if machine != leader])


def _elect(trial, machine: int) -> None:
    label = trial.fleet.label(machine)

    def leads() -> bool:
        return trial.fleet.ask("transfer", label).startswith(f"{label} ")

    trial.wait(f"machine {machine} is elected", leads)


def sigkill(trial) -> None:
    _replace(trial, trial.aim(), signal.SIGKILL)


def sigterm(trial) -> None:
    _replace(trial, trial.aim(), signal.SIGTERM)


def sigstop(trial) -> None:
    machine = trial.aim()
    _freeze(trial, machine)
    # A paused process may hold a lock of its application's database, so it is not left for good.
    mark, until = trial.journal.mark(), time.monotonic() + 10
    trial.wait("a takeover", lambda: trial.has_worked(mark) or time.monotonic() > until)
    _thaw(trial, machine)


def rolling_deploy(trial) -> None:
    trial.aim()
    for machine in trial.random.sample(MACHINES, len(MACHINES)):
        _replace(trial, machine, signal.SIGTERM)


def dropped_connections(trial) -> None:
    trial.aim()
    with _cut_off(trial):
        trial.store.drop_connections()


def refused_writes(trial) -> None:
    trial.aim()
    with _cut_off(trial):
        trial.store.refuse_writes(True)
        time.sleep(trial.random.uniform(0.3, 3))
        trial.store.refuse_writes(False)


def _restart_store(trial) -> None:
    with _cut_off(trial):
        trial.store.stop()
        time.sleep(trial.random.uniform(0, 2))
        trial.store.server.restart()


def store_restart(trial) -> None:
    trial.aim()
    _restart_store(trial)


def script_flush(trial) -> None:
    trial.aim()
    trial.store.flush_scripts()


def skewed_clocks(trial) -> None:
    """One standby comes back fast and one slow, and the leader leaves. The clocks stay so."""
    leader = trial.aim()
    standbys = [machine for machine in MACHINES if machine != leader]
    trial.random.shuffle(standbys)
    for machine, sign in zip([*standbys, leader], (1, -1, 0), strict=True):
        trial.fleet.offsets_s[machine] = sign * trial.recipe.skew_s * trial.random.uniform(0.5, 1)
        _replace(trial, machine, signal.SIGTERM)


def throwing_job(trial) -> None:
    before = len(trial.journal.ticks("threw"))
    (trial.folder / "throw").touch()
    trial.wait("a job throws", lambda: len(trial.journal.ticks("threw")) > before)
    (trial.folder / "throw").unlink()


def jobless_leader(trial) -> None:
    """The candidate stays until the work goes on in spite of it."""
    _start(trial, BYSTANDER)
    trial.aim()
    _elect(trial, BYSTANDER)
    trial.work_goes_on("a candidate without the jobs was elected")
    trial.fleet.end(BYSTANDER, signal.SIGTERM, trial.limit_s)


def late_schedule(trial) -> None:
    """A new instance is elected, and makes its schedule before or after a standby steps in."""
    machine = _standby(trial, trial.aim())
    (trial.folder / f"late-{machine}").touch()
    _replace(trial, machine, signal.SIGTERM)
    _elect(trial, machine)
    time.sleep(trial.random.uniform(1, 4))
    (trial.folder / f"late-{machine}").unlink()


def handover(trial) -> None:
    """Long runs outlast the `drainLimit` of their recipes, and so their leadership."""
    _elect(trial, _standby(trial, trial.aim()))


def stays_frozen(trial) -> None:
    machine = trial.aim()
    _freeze(trial, machine)
    trial.fleet.abandon(machine)
    _start(trial, machine)


def two_at_once(trial) -> None:
    """The leader is killed or frozen, and with it a standby or the store goes."""
    leader, is_frozen = trial.aim(), trial.random.random() < 0.5
    standby = trial.random.choice([None, _standby(trial, leader)])
    if standby is not None and not is_frozen:
        # Otherwise it could take over first, and be killed before it logs the interrupted run.
        trial.fleet.signal(standby, signal.SIGKILL)
    if is_frozen:
        _freeze(trial, leader)
    else:
        trial.fleet.end(leader, signal.SIGKILL, trial.limit_s)
    if standby is None:
        _restart_store(trial)
    else:
        trial.fleet.end(standby, signal.SIGKILL, trial.limit_s)
        trial.fleet.start(standby)
    if not is_frozen:
        trial.fleet.start(leader)
    trial.work_goes_on("two faults")
    _thaw(trial, leader)
    trial.wait("all machines join", trial.fleet.has_joined, every_s=0.25)


def distant_store(trial) -> None:
    """A round trip to the store takes 50 ms, and meanwhile the leader is replaced."""
    trial.relay.delay_s = 0.025
    trial.work_goes_on("the store has moved")
    trial.random.choice([sigkill, sigterm])(trial)
    trial.work_goes_on("a failover with a distant store")
    trial.relay.delay_s = 0


def distant_deploy(trial) -> None:
    trial.relay.delay_s = 0.025
    rolling_deploy(trial)
    trial.relay.delay_s = 0


def long_absence(trial) -> None:
    """Only a candidate without the jobs is left, so the election is healthy while nothing runs."""

    def are_checked() -> bool:
        due = {it.job for it in trial.pauses.ongoing if any(c.is_due_in(it) for c in trial.checks)}
        return due == set(trial.site.jobs)

    _start(trial, BYSTANDER)
    for machine in MACHINES:
        trial.fleet.end(machine, signal.SIGTERM, trial.limit_s)
    trial.wait("the documented time passes", lambda: trial.pauses.ongoing)
    trial.wait("every stalled job is checked", are_checked)
    trial.fleet.end(BYSTANDER, signal.SIGTERM, trial.limit_s)
    for machine in MACHINES:
        _start(trial, machine)


FAULTS = [sigkill, sigterm, sigstop, rolling_deploy, dropped_connections, refused_writes]
FAULTS += [store_restart, script_flush, skewed_clocks, throwing_job]
# These leave a standby that has asked for every tick, so they may cost none that no runner had.
LOSSLESS = [jobless_leader, late_schedule, handover, stays_frozen, two_at_once, distant_store]


def possible_on(recipe, store) -> list:
    """PostgreSQL keeps its prepared statements in the connections, which are dropped."""
    faults = [*FAULTS, *recipe.lossless]
    return [each for each in faults if each is not script_flush or hasattr(store, "flush_scripts")]
