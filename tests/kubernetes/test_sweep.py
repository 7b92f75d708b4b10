"""The Leases of a lock whose holder was killed are deleted, under the documented Role."""

import sys

from private_servers import eventually

KEY = "Invoice 7"
HOLDER = """
import sys
from interrex import Election

with Election("billing", url=sys.argv[1], timeout=3, start_timeout=60) as member:
    with member.lock(sys.argv[2], timeout=None) as lock:
        print(lock.term, flush=True)
        input()
"""


def test_a_killed_holders_lock_is_deleted_and_its_next_token_is_higher(place):
    def leases():
        return [name for name in place.names() if name.startswith("billing-lock-")]

    holder = place.process(sys.executable, "-c", HOLDER, place.url, KEY)
    eventually(lambda: holder.lines and len(leases()) == 2, 60)
    holder.kill()
    member = place.member("sweeper")
    with member.lock("held", timeout=None, lease=300):
        eventually(lambda: not leases(), 180)
        assert "billing.lock.held" in place.names()
    with member.lock(KEY, timeout=None) as lock:
        assert lock.term > int(holder.lines[0])
