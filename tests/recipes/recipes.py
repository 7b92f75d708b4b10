"""Every scheduling recipe of the docs, made ready to run.

A recipe keeps the page's text but for the URL, the links, the period and the job's body, and its
job is repeated under several names. A variant adds the options that its page describes in prose.
Where runs outlast their period, a short `drainLimit` makes them outlast a handover too.
"""

import dataclasses
import functools
import pathlib
import re
import shlex
import subprocess
import sys
import textwrap
from collections.abc import Callable, Sequence

import counts
from faults import LOSSLESS, distant_store, late_schedule, stays_frozen, two_at_once
from pages import ROOT
from printed import Printed

from interrex import fence

PROBES = pathlib.Path(__file__).parent / "probes"
LOCAL = "redis://localhost"
NODE_PROBE = "import * as probe from './probe.mjs';"
# The recipes choose the fast profile, because a short freeze must cause a failover.
NODE_FAST = ("url: ", "profile: 'fast', url: ")
PYTHON_FAST = (", url=", ', profile="fast", url=')
NODE_DRAIN = ("url: ", "drainLimit: 300, url: ")
WITHOUT_LINKS = {
    r"(new Election|LeaderElectionModule\.forRoot)\(\{": r"\g<0> links: 'off',",
    r'\bElection\("\w+"': r'\g<0>, links="off"',
    r"app\.conf\.interrex_url =": r'app.conf.interrex_links = "off"\n\g<0>',
    r"/interrex run ": r"\g<0>--links off ",
}


@dataclasses.dataclass(frozen=True)
class Site:
    url: str  # of the store that suffers the faults
    broker: str  # a Redis that suffers none, so that the tasks in it can be counted
    jobs: list[str]


@dataclasses.dataclass(frozen=True)
class Program:
    files: dict[str, str]
    command: list[str]
    election: str | None  # None: each run is an election of its own
    prepare: list[str] | None = None


@dataclasses.dataclass(frozen=True)
class Recipe:
    name: str
    make: Callable[[Site], Program]
    count: Callable[..., object] = counts.journal
    retry: bool = False
    jobs: int = 10
    skew_s: float = 2.5
    skips: bool = False  # the ticks that fall due during a run
    drops: bool = False  # by its page, the ticks that fall due while an earlier one waits
    has_jitter: bool = False  # its logs name ticks with their offset, and its journal without
    alone: bool = False  # it starts processes for each tick, and would starve other recipes
    lossless: Sequence[Callable[..., None]] = ()  # further faults, which may cost it no tick


def _election_in(text: str) -> str:
    (name,) = re.findall(r"(?:Election|ElectionModule\.forRoot)\(\{\s*name: '([\w-]+)'", text)
    return name


def _node(text: str) -> Program:
    return Program({"main.mjs": text}, ["node", "main.mjs"], _election_in(text))


def _python(file: str, page: Printed, election: str) -> Program:
    return Program({file: page.probed("import probe")}, [sys.executable, file], election)


def once_node(site: Site, retry: bool = False, naive: bool = False, overlap: str = "") -> Program:
    page = Printed("guides/schedules.md", "Any other", "js").swap(LOCAL, site.url)
    page.swap(*NODE_FAST)
    page.swap(page.part("console.log('report for'", ";"), "await probe.work(job, tick);")
    page.swap("'report'", "job").swap("hour + 3_600_000", "hour + 1000" + ", retry: true" * retry)
    if overlap:
        page.swap("probe.work", "probe.long").swap("+ 1000", f"+ 1000, overlap: '{overlap}'")
        page.swap(*NODE_DRAIN)
    call = page.part("const ran = ", "elsewhere');\n")
    if naive:
        page.swap(call, "if (election.isLeader()) await probe.work(job, hour);\n")
    page.swap(page.part("const hour = ", "\n"), "await probe.everySecond(async (job, hour) => {\n")
    page.swap("await election.stop();", "});\nawait election.stop();")
    return _node(page.probed(NODE_PROBE))


def once_python(site: Site, retry: bool = False, overlap: str = "") -> Program:
    page = Printed("guides/schedules.md", "Any other", "python").swap(LOCAL, site.url)
    page.swap(*PYTHON_FAST)
    page.swap('print("invoices for", run.tick)', "probe.work(job, run.tick)")
    page.swap('"invoices"', "job").swap("hour + 3_600_000", "hour + 1000" + ", retry=True" * retry)
    call = page.part("    ran = ", 'elsewhere")\n')
    page.swap(call, textwrap.indent(call, "    "))
    page.swap(page.part("hour = ", "\n"), "@probe.every_second\n    def _(job, hour):\n")
    if overlap:
        page.swap("job, run.tick", "job, run.tick, probe.steps")
        page.swap("+ 1000", f'+ 1000, overlap="{overlap}"').swap(
            '"hourly"', '"hourly", drain_limit=0.3'
        )
        page.swap("@probe.every_second", "@lambda call: probe.every_second(call, in_threads=True)")
    return _python("main.py", page, "hourly")


def every_node(site: Site, retry: bool = False) -> Program:
    page = (
        Printed("guides/schedules.md", "Once per period", "js")
        .swap(LOCAL, site.url)
        .swap(*NODE_FAST)
    )
    page.swap("await election.start();", "await election.start();\nawait probe.prepare();")
    page.swap(page.part("console.log(", ";"), "await probe.work(job, tick);")
    page.swap("{ tick }", "{ job, tick }").swap("retry: true", f"retry: {str(retry).lower()}")
    page.repeat(page.part("election.every(", "\n"), "cleanup", site.jobs)
    return _node(page.probed(NODE_PROBE))


def every_python(site: Site, retry: bool = False) -> Program:
    page = Printed("guides/schedules.md", "Once per period", "python").swap(LOCAL, site.url)
    page.swap(*PYTHON_FAST).swap(") as election:", ") as election:\n    probe.prepare()")
    page.swap(page.part("print(", ")"), 'probe.work("cleanup", run.tick)')
    page.swap("retry=True", f"retry={retry}")
    page.repeat(page.part("    election.every(", "\n"), "cleanup", site.jobs)
    return _python("main.py", page, "cleanup")


def _nest(files: dict[str, str]) -> Program:
    main = Printed("guides/bull.md", "In NestJS", "ts", "main.ts")
    main.swap(".create(", ".createApplicationContext(").swap(main.part("await app.listen", ";"), "")
    main.swap("void bootstrap", "process.env.INTERREX_CANDIDATE = 'true';\nvoid bootstrap")
    files = {**files, "main.ts": main.text, "package.json": '{ "type": "module" }'}
    election = _election_in(files["app.module.ts"])
    return Program(files, ["node", "main.js"], election, ["node", "transpile.mjs"])


def leader_cron(site: Site, option: str | None = None, is_long: bool = False) -> Program:
    page = Printed("guides/jobs.md", "Cron in NestJS", "ts", "reports.ts")
    plain = page.part("  @LeaderCron('*/5 * * * *'", "  }\n")
    nightly = page.part("  @LeaderCron('0 3 * * *'", "  }\n")
    name, period = ("nightly", "0 3 * * *") if option else ("refresh", "*/5 * * * *")
    page.swap(plain if option else nightly, "").swap(period, "* * * * * *")
    page.swap(page.part("console.log(", ";"), f"await probe.work('{name}', probe.askedTick());")
    if option:
        page.swap("retry: true", option if "retry" in option else f"retry: false, {option}")
    if is_long:
        page.swap("probe.work", "probe.long")
    page.repeat(page.part("  @LeaderCron(", "  }\n"), name, site.jobs)
    return _nest_jobs(site, page, is_long)


def leader_interval(site: Site, is_cron: bool = False) -> Program:
    page = Printed("guides/jobs.md", "Periods in NestJS", "ts", "trash.ts").swap("Trash", "Reports")
    page.swap("3_600_000", "'* * * * * *'" if is_cron else "1000").swap("60_000", "200")
    page.swap("retry: true", "retry: false")
    second = "Math.floor(probe.askedTick() / 1000) * 1000"  # the journal counts without jitter
    page.swap(page.part("console.log(", ";"), f"await probe.work('empty', {second});")
    page.repeat(page.part("  @LeaderInterval(", "  }\n"), "empty", site.jobs)
    if is_cron:
        page.swap("LeaderInterval", "LeaderCron", len(site.jobs) + 1)
        page.swap("@interrex/nestjs", "@interrex/nestjs/schedule")
    return _nest_jobs(site, page)


def _nest_jobs(site: Site, page: Printed, is_long: bool = False) -> Program:
    module = Printed("languages/nestjs.md", "NestJS", "ts", "app.module.ts")
    module.swap("Billing", "Reports", 2).swap("./billing.js", "./reports.js")
    module.swap("process.env.REDIS_URL ?? ''", repr(site.url)).swap(*NODE_FAST)
    if is_long:
        module.swap(*NODE_DRAIN)
    return _nest({"reports.ts": page.probed(NODE_PROBE), "app.module.ts": module.text})


def producer(site: Site, is_loop: bool = False) -> Program:
    module = Printed("guides/bull.md", "In NestJS", "ts", "app.module.ts")
    module.swap("url })", "url, profile: 'fast' })")
    is_redis = site.url.startswith("redis:")
    module.swap("process.env.REDIS_URL ?? ''", repr(site.url if is_redis else site.broker))
    if not is_redis:
        module.swap("'mailer', url", f"'mailer', url: {site.url!r}")
    # The trial counts adds, so one row is always due. tests/docs polls the real table.
    always_due = "{ on() {}, query: async () => ({ rows: [{ customer: 'ada' }] }) }"
    module.swap(module.part("new Pool(", ")"), always_due)
    page = Printed("guides/bull.md", "In NestJS", "ts", "reminders.ts").swap("1000", "50")
    page.swap("poll() {", "poll({ term }: any) {")
    add = "this.emails.add('remind', { customer }"
    printed = add + ", { jobId: `remind-${id}-${due}` })"
    page.swap(printed, f"probe.add(term, (jobId) => {add}, {{ jobId }}))")
    if is_loop:
        _as_supervised_loop(page)
    return _nest({"reminders.ts": page.probed(NODE_PROBE), "app.module.ts": module.text})


def _as_supervised_loop(page: Printed) -> None:
    """The alternative that the guide names: @WhileLeader."""
    page.swap("LeaderPoll }", "WhileLeader }")
    page.swap(
        "  @LeaderPoll(50)\n",
        """  @WhileLeader()
  async produce(leadership: any) {
    while (leadership.check() && !leadership.draining.aborted) {
      await this.poll(leadership);
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }

""",
    )


def node_cron(site: Site, is_long: bool = False) -> Program:
    page = Printed("guides/schedules.md", "node-cron", "js").swap(LOCAL, site.url).swap(*NODE_FAST)
    body = "({ date }) => probe.work('invoices', date.getTime())"
    page.swap("() => console.log('sending invoices')", body)
    page.swap("await election.start();", "await election.start();\nawait probe.prepare();")
    if is_long:
        page.swap("probe.work", "probe.long").swap(*NODE_DRAIN)
        page.swap("distributed: true,", "noOverlap: true, distributed: true,")
    page.repeat(page.part("cron.schedule('* * * * * *'", "\n});\n"), "invoices", site.jobs)
    return _node(page.probed(NODE_PROBE))


def celery(site: Site, django: bool = False) -> Program:
    page = Printed("languages/celery.md", "One beat", "python", "shop.py")
    page.text += 'app.conf.interrex_profile = "fast"\n'
    page.swap(f"{LOCAL}/0", site.broker).swap("60.0}", '1.0, "args": ["report"]}')
    page.repeat(
        page.part('    "report": {', "\n"), '"report"', [f'"{job}"' for job in site.jobs]
    ).swap("@app.task", "@app.task(base=probe.celery_task())")
    page.swap("def report():", "def report(*_):")
    page.text += f"app.conf.interrex_url = {site.url!r}\n"
    line = Printed("languages/celery.md", "One beat", "sh").text
    command, prepare = [sys.executable, "-m", *shlex.split(line)], None
    if django:
        page.text += (
            'app.conf.interrex_scheduler = "django_celery_beat.schedulers:DatabaseScheduler"\n'
        )
        page.text = "import django_site\n" + page.text
        prepare = [sys.executable, "django_site.py"]
    return Program({"shop.py": page.probed("import probe")}, command, "shop-beat", prepare)


def apscheduler(
    site: Site, shared: bool = False, is_long: bool = False, option: str = ""
) -> Program:
    page = Printed("languages/apscheduler.md", "APScheduler", "python").swap(LOCAL, site.url)
    page.swap(*PYTHON_FAST)
    page.swap('lambda: print("in one process alone")', 'probe.job("JOB")')
    page.swap("    scheduler = ", "    probe.prepare()\n    scheduler = ")
    if option:  # beside a local job, whose id differs in each process and must move no leadership
        local = 'scheduler.add_job(int, "interval", id=f"cache-{election.id}", jobstore="own")'
        page.swap("), election)", f'), election, local=["cache-*"], {option})')
        page.swap(
            "    while True:",
            f"    scheduler.add_jobstore('memory', 'own')\n    {local}\n    while True:",
        )
    if is_long:  # max_instances is 1 by default
        page.swap('"JOB")', '"JOB", probe.steps)').swap(
            'Election("jobs"', 'Election("jobs", drain_limit=0.3'
        )
    add = page.part("    scheduler.add_job(", "seconds=1)\n")
    if not shared:
        return _python("jobs.py", page.repeat(add, "JOB", site.jobs), "jobs")
    store = f'jobstores={{"default": probe.job_store({site.broker!r})}}'
    page.swap("job_defaults=", f"{store}, job_defaults=")
    # Added after the start, a job that the store has already is refused at once, and left as it is.
    once = add.replace('probe.job("JOB")', "probe.scheduled").replace(
        "seconds=1", 'seconds=1, id="JOB", args=["JOB"], start_date="2020-01-01"'
    )
    once = f"    with probe.unless_stored():\n    {once}"
    page.swap(add, "").swap("    scheduler.start()\n", f"    scheduler.start()\n{once}")
    return _python("jobs.py", page.repeat(once, "JOB", site.jobs), "jobs")


def rq(site: Site) -> Program:
    page = Printed("languages/apscheduler.md", "RQ", "python").swap(*PYTHON_FAST)
    page.swap(f'url="{LOCAL}"', f'url="{site.url}"').swap(LOCAL, site.broker)
    page.swap('"* * * * *"', '"* * * * * *"').swap("os.getcwd", "probe.rq_function()")
    page.repeat(page.part("cron.register(", "\n"), "report", site.jobs)
    return _python("cron.py", page, "cron")


def dramatiq(site: Site) -> Program:
    page = Printed("languages/apscheduler.md", "Dramatiq", "python").swap(*PYTHON_FAST)
    page.swap(f'RedisBroker(url="{LOCAL}")', f'RedisBroker(url="{site.broker}")')
    page.swap(LOCAL, site.url).swap("def report():", "def report(*_):")
    page.swap("report.send", 'probe.job("JOB", report.send)')
    page.repeat(page.part("        scheduler.add_job(", "seconds=1)\n"), "JOB", site.jobs)
    return _python("schedule.py", page, "schedule")


def crontab(site: Site, option: str = "") -> Program:
    page = Printed("languages/command.md", "In a crontab", "text").swap("redis://db", site.url)
    page.swap("0 3 * * *  interrex", str(ROOT / "build/interrex"))
    page.swap("--tick minute", f"--profile wide --tick TICK {option}")
    script = "./long.sh" if "--overlap" in option else "./job.sh"
    page.swap("./nightly.sh", f"{script} nightly").repeat(page.text, "nightly", site.jobs)
    write = fence.redis.before("return redis.call('RPUSH', KEYS[1], ARGV[1])")
    return Program({"crontab": page.text, "write.lua": write}, [sys.executable, "crond.py"], None)


def without_links(program: Program) -> Program:
    """The machines share a kernel, which would report each death. In production they do not."""
    files, found = dict(program.files), 0
    for name in files:
        for pattern, replacement in WITHOUT_LINKS.items():
            files[name], count = re.subn(pattern, replacement, files[name])
            found += count
    assert found or not files, f"none of {list(files)} opens an election in a known way"
    return dataclasses.replace(program, files=files)


def install(program: Program, folder: pathlib.Path) -> None:
    for probe in PROBES.glob("*.*"):
        (folder / probe.name).write_bytes(probe.read_bytes())
        (folder / probe.name).chmod(probe.stat().st_mode)
    (folder / "node_modules").symlink_to(ROOT / "node_modules")
    for name, text in program.files.items():
        (folder / name).write_text(text, "utf-8")
    if program.prepare:
        subprocess.run(program.prepare, cwd=folder, check=True)


_with = functools.partial
# The page asks of a crontab's machines that their clocks agree within half a period.
_CRONTAB = {"jobs": 6, "skew_s": 0.2, "alone": True}
# Every instance of these asks for every tick. A decorator's schedule cannot be late.
_ASKS = {"lossless": LOSSLESS}
_NEST = {"lossless": [fault for fault in LOSSLESS if fault is not late_schedule]}
_WAITS = {"count": counts.long_runs, "jobs": 5}
_SKIPS = {**_WAITS, "skips": True}
RECIPES = [
    Recipe("runOnce, Node.js", once_node, **_ASKS),
    Recipe("runOnce, Node.js, retry", _with(once_node, retry=True), retry=True, **_ASKS),
    Recipe("run_once, Python", once_python, **_ASKS),
    Recipe("run_once, Python, retry", _with(once_python, retry=True), retry=True, **_ASKS),
    Recipe("@LeaderCron", leader_cron, **_NEST),
    Recipe("@LeaderCron, catchUp", _with(leader_cron, option="catchUp: true"), **_NEST),
    Recipe("@LeaderCron, retry", _with(leader_cron, option="retry: true"), retry=True, **_NEST),
    Recipe("node-cron", node_cron, **_ASKS),
    Recipe("Celery beat", celery, counts.celery),
    Recipe("django-celery-beat", _with(celery, django=True), counts.celery),
    Recipe("APScheduler, memory", apscheduler, skips=True, **_ASKS),
    Recipe("APScheduler, shared store", _with(apscheduler, shared=True), skips=True),
    Recipe("RQ", rq, counts.rq),
    Recipe("Dramatiq", dramatiq, counts.dramatiq, skips=True),
    Recipe("run --tick", crontab, **_CRONTAB),
    Recipe("run --tick --retry", _with(crontab, option="--retry"), retry=True, **_CRONTAB),
    Recipe("@LeaderPoll, fenced view", producer, counts.producer, jobs=1),
    Recipe("@WhileLeader, fenced queue", _with(producer, is_loop=True), counts.producer, jobs=1),
]
# Only in the full run.
PERIOD_RECIPES = [
    Recipe("every, Node.js", every_node, **_ASKS),
    Recipe("every, Node.js, retry", _with(every_node, retry=True), retry=True, **_ASKS),
    Recipe("every, Python", every_python, **_ASKS),
    Recipe("every, Python, retry", _with(every_python, retry=True), retry=True, **_ASKS),
    Recipe("@LeaderInterval, jitter", leader_interval, has_jitter=True, **_NEST),
    Recipe("@LeaderCron, jitter", _with(leader_interval, is_cron=True), has_jitter=True, **_NEST),
]
_long_cron = _with(leader_cron, is_long=True)
LONG_RECIPES = [
    Recipe("long runOnce, skip", _with(once_node, overlap="skip"), **_SKIPS, **_ASKS),
    Recipe("long runOnce, wait", _with(once_node, overlap="wait"), **_WAITS, **_ASKS),
    Recipe("long run_once, skip", _with(once_python, overlap="skip"), **_SKIPS, **_ASKS),
    Recipe("long run_once, wait", _with(once_python, overlap="wait"), **_WAITS, **_ASKS),
    Recipe(
        "long @LeaderCron, skip", _with(_long_cron, option="overlap: 'skip'"), **_SKIPS, **_NEST
    ),
    Recipe(
        "long @LeaderCron, wait", _with(_long_cron, option="overlap: 'wait'"), **_WAITS, **_NEST
    ),
    Recipe(
        "long @LeaderCron, waitForCompletion",
        _with(_long_cron, option="waitForCompletion: true"),
        **_SKIPS,
        **_NEST,
    ),
    Recipe(
        "long node-cron, noOverlap", _with(node_cron, is_long=True), drops=True, **_SKIPS, **_ASKS
    ),
    Recipe(
        "long APScheduler, max_instances=1", _with(apscheduler, is_long=True), **_SKIPS, **_ASKS
    ),
    Recipe(
        "long run --tick --overlap skip",
        _with(crontab, option="--overlap skip"),
        **_SKIPS | _CRONTAB | {"jobs": 2},
        lossless=[stays_frozen, two_at_once, distant_store],
    ),
]
_gate_retry = _with(apscheduler, option="retry=True")
GATE_RECIPES = [  # only in the full run
    Recipe(
        "APScheduler, catch_up", _with(apscheduler, option="catch_up=True"), skips=True, **_ASKS
    ),
    Recipe("APScheduler, retry", _gate_retry, retry=True, skips=True, **_ASKS),
    Recipe(
        "APScheduler, shared store, retry", _with(_gate_retry, shared=True), retry=True, skips=True
    ),
]
NAIVE = Recipe("naive isLeader()", _with(once_node, naive=True))
OVERLAPPING = Recipe("overlap: 'allow'", _with(once_node, overlap="allow"), **_WAITS)
