"""The public signatures agree with the one definition of a lock's options."""

import inspect

from interrex import Election, aio
from interrex._locks.options import Arguments


def test_threads_and_asyncio_have_every_option():
    parameters = inspect.signature(Election.lock).parameters
    assert tuple(parameters) == ("self", *Arguments._fields)
    assert inspect.signature(aio.Election.lock).parameters == parameters
