"""Without its compiled part the package imports, and test elections work."""

import itertools
import os
import pathlib
import shutil
import subprocess
import sys
import sysconfig

import pytest

import interrex
from interrex import _interrex
from interrex._absent import extension as _absent

HERE = pathlib.Path(__file__).parent
PACKAGE = pathlib.Path(interrex.__file__).parent


@pytest.fixture(scope="module")
def bare(tmp_path_factory):
    folder = tmp_path_factory.mktemp("bare")
    shutil.copytree(PACKAGE, folder / "interrex", ignore=shutil.ignore_patterns("*.so", "*.pyd"))
    return folder


def output(code, first_on_path):
    tests = [HERE.parent / it for it in ("testing", "partitions", "supervision", ".", "../support")]
    folders = (first_on_path, *tests, os.environ.get("PYTHONPATH", HERE))
    path = os.pathsep.join(map(str, folders))
    done = subprocess.run(
        [sys.executable, "-W", "error::ResourceWarning", "-c", code],
        env={**os.environ, "PYTHONPATH": path},
        capture_output=True,
        text=True,
    )
    assert done.returncode == 0, done.stderr
    assert "ResourceWarning" not in done.stderr
    return done.stdout.splitlines()


def test_every_module_imports_and_what_needs_the_core_says_why_it_is_missing(bare):
    lines = output(
        """if True:
        import importlib, pkgutil
        import interrex
        for module in pkgutil.walk_packages(interrex.__path__, "interrex."):
            importlib.import_module(module.name)
        print(interrex.versions["extension"])
        for call in (
            lambda: interrex.Election("billing", url="memory:", timeout=3),
            lambda: interrex.aio.Election("billing"),
            lambda: interrex.Partitions("billing", partitions=2),
            lambda: interrex._settings.refuse_unknown(["timeout"], "{}"),
            interrex.schema,
            lambda: interrex.fence.redis.lua,
            lambda: interrex.fence.redis.before("return 1"),
            lambda: interrex.fence.sql.postgres,
        ):
            try:
                print(call())
            except interrex.ConfigError as error:
                print(error.code, error)
        """,
        bare,
    )
    assert lines[0] == "None"
    assert len(lines) == 9
    for line in lines[1:]:
        assert line.startswith("UNSUPPORTED interrex cannot load its extension module for ")
        assert sysconfig.get_platform() in line
        assert "Reinstall interrex" in line


def test_a_test_election_gives_and_tells_the_same_as_with_it(bare):
    code = "import transcript, interrex; print(interrex.versions['extension'] is None)"
    *real, is_absent = output(code, PACKAGE.parent)
    assert is_absent == "False"
    assert real[-1] == "a tick of a standby ('ElectionTimeout', 'TIMEOUT') False"
    assert output(code, bare) == [*real, "True"]


def test_a_test_election_says_that_it_cannot_limit_or_abort_a_job(bare):
    code = """if True:
        import logging, sys, interrex.testing
        logging.basicConfig(stream=sys.stdout)
        with interrex.testing.TestElection() as election:
            election.elect()
            for job, options in {"a": {"attempts": 2}, "b": {"time_limit": 5}, "c": {}}.items():
                for tick in (1, 2):
                    election.run_once(job, tick, id, **options)
            try:
                election.abort_job("a")
            except interrex.InterrexError as error:
                print(error.code, error)
        """
    refusal, first, second = sorted(output(code, bare))
    assert refusal.startswith("UNSUPPORTED a job cannot be aborted")
    assert 'job "a": attempts only means retry' in first
    assert 'job "b"' in second


def test_the_runs_of_a_job_with_retry_do_not_overlap(bare):
    code = """if True:
        import asyncio, interrex.testing
        async def run(it):
            print("begin", it.tick)
            await asyncio.sleep(0.02)
            print("end", it.tick)
        async def main():
            async with interrex.testing.AioTestElection() as election:
                await election.elect()
                await asyncio.gather(*(election.run_once("a", n, run, retry=True) for n in (1, 2)))
        asyncio.run(main())
        """
    assert output(code, bare) == ["begin 1", "end 1", "begin 2", "end 2"]


def test_ticks_wait_for_a_slow_run_and_an_infinite_time_limit_gets_no_warning(bare):
    code = """if True:
        import logging, math, queue, sys, time, interrex.testing
        logging.basicConfig(stream=sys.stdout)
        steps = queue.SimpleQueue()
        def run(it):
            steps.put(it.tick)
            time.sleep(0.12)
            steps.put(it.tick)
        with interrex.testing.TestElection() as election:
            election.elect()
            election.every("job", 0.05, run, retry=False, time_limit=math.inf)
            ticks = [steps.get(timeout=20) for _ in range(6)]
        print(*(tick - ticks[0] for tick in ticks))
        """
    assert output(code, bare) == ["0 0 50 50 100 100"]


def test_each_test_election_fences_a_mock_queue_with_it_and_without(bare):
    code = """if True:
        import asyncio, unittest.mock
        from interrex import NotLeaderError, testing
        async def add(*elections):
            for election in elections:
                queue = unittest.mock.AsyncMock(**{"add.return_value": "added"})
                try:
                    print(await election.fence(queue).add("job", {}))
                except NotLeaderError as error:
                    print(error.code)
        with testing.TestElection() as one, testing.TestPartitions(partitions=2) as group:
            asyncio.run(add(one))
            one.elect()
            group.assign(0)
            asyncio.run(add(one, group.election(0), group.election(1)))
        async def main():
            async with testing.AioTestElection() as one:
                await add(one)
                await one.elect()
                await add(one)
        asyncio.run(main())
        """
    expected = ["NOT_LEADER", "added", "added", "NOT_LEADER", "NOT_LEADER", "added"]
    assert output(code, bare) == output(code, PACKAGE.parent) == expected


def test_the_tests_of_test_elections_pass(bare):
    code = """if True:
        import interrex, test_testing, test_testing_partitions
        found = vars(test_testing) | vars(test_testing_partitions)
        tests = [test for name, test in found.items() if name.startswith("test_")]
        for test in tests:
            test()
        print(interrex.versions["extension"], len(tests) > 0)
    """
    assert output(code, bare) == ["None True"]


def test_a_moved_partition_keeps_its_ticks(bare):
    code = """if True:
        import asyncio, test_partitions_once as it
        asyncio.run(it.test_a_tick_that_a_move_cut_short_is_retried_when_the_partition_returns())
    """
    output(code, bare)


def test_failed_work_spares_a_running_job(bare):
    output("import test_unrelated_work as it; it.test_a_test_election_does_the_same()", bare)


def test_the_constants_that_stand_in_for_the_core_are_the_same():
    assert {row[:3] for row in _absent.options()} < {row[:3] for row in _interrex.options()}
    assert _absent.FORKED == _interrex.FORKED
    for text in ("a", " a \r\n", '\ufeff"5"', "' true '", '"a', '\n"a" ', '""', "`a`", "'\"a\"'"):
        for is_name in (False, True):
            assert _absent.trim(text, is_name) == _interrex.trim(text, is_name)


def test_calls_are_admitted_in_a_drain_as_by_the_core():
    for facts in itertools.product(range(4), *[(False, True)] * 3):
        assert _absent.drain_admit(*facts) == _interrex.drain_admit(*facts), facts
