"""The adding methods of one view.

They sign each job, apply the view's options, and send through the gate that all views share.
Origins and the ids of slots are stored data that Node reads and writes too. They must never differ
from those of its fenced queues.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

from interrex._errors import ConfigError
from interrex._queue.bulk import Bulks
from interrex._queue.gate import Gate
from interrex._queue.outcomes import Jobs
from interrex._queue.register import encoded
from interrex._queue.schedule import kept_scheduler
from interrex._types import Token

Slot = Callable[[str, Any], object]
Options = Mapping[str, Any]


class Adding:
    """The class's methods are looked up for each call, because tracing may patch it later."""

    def __init__(self, view: Any, gate: Gate, chunk: int | None, slot: Slot | None) -> None:
        if slot is not None and not callable(slot):
            text = f"slot is {slot!r:.60}: it must be a function of name and data"
            raise ConfigError(text, "CONFIG")
        self.gate = gate
        self.election = gate.election  # the gate does not keep it alive
        self.bulks = Bulks(chunk, gate.warn_of_large_bulk)
        self.slot = slot
        self._view = view

    async def add(self, name: str, data: Any, opts: Options | None = None) -> Any:
        with self._jobs([{"opts": opts}]) as jobs:
            call = self.gate.begin()
            signed = self._signed(call.token, name, data, opts)
            jobs.entries = [{"opts": signed}]
            args = (self._view, name, data, signed)
            return await self.gate.add(call, type(self._view).add, args)

    async def add_bulk(self, jobs: Iterable[Options]) -> Any:
        return await self._bulk(jobs, are_flows=False)

    async def add_flow(self, flow: Options, opts: Options | None = None) -> Any:
        with self._jobs([flow]) as jobs:
            call = self.gate.begin()
            call.flows, jobs.entries = [flow], [self._signed_entry(call.token, flow)]
            args = (self._view, jobs.entries[0], opts or {})
            added = await self.gate.add(call, type(self._view).add, args)
            jobs.are_sent = bool(added)  # a closed flow producer adds nothing
            return added

    async def add_flows(self, flows: Iterable[Options]) -> Any:
        return await self._bulk(flows, are_flows=True)

    async def upsert(
        self,
        job_scheduler_id: str,
        repeat_opts: Options | None,
        job_name: str | None = None,
        job_data: Any = None,
        opts: Options | None = None,
        override: bool = True,
        producer_id: str | None = None,
    ) -> Any:
        gate, view = self.gate, self._view

        async def write() -> Any:
            if override:
                # A deposed leader is refused even if it would change nothing, and cannot change
                # what is read next.
                await gate.claim(call.token, view.toKey("meta"))
                if (job := await kept_scheduler(view, *schedule)) is not None:
                    return job
            args = (view, *schedule, override, producer_id)
            job = await gate.run(call, type(view).upsertJobScheduler, args)
            jobs.are_sent = bool(job)
            return job

        with self._jobs([{}]) as jobs:
            jobs.are_sent, call = False, gate.begin()
            stamped = self._stamped(call.token, opts)
            schedule = (job_scheduler_id, repeat_opts, job_name, job_data, stamped)
            async with gate.turn(job_scheduler_id):
                return await gate.observed(call.token, write())

    async def _bulk(self, entries: Iterable[Options], *, are_flows: bool) -> Any:
        token: Token | None = None  # all chunks belong to the leadership of the first

        async def send(part: Sequence[Options]) -> Any:
            nonlocal token
            with self._jobs(part) as jobs:
                call = self.gate.begin(token)
                token, call.flows = call.token, part if are_flows else ()
                jobs.entries = [self._signed_entry(token, it) for it in part]
                args = (self._view, jobs.entries)
                added = await self.gate.add(call, type(self._view).addBulk, args)
                jobs.are_sent = bool(added)
                return added

        return await self.bulks.add(list(entries), send)

    def _jobs(self, entries: Sequence[Any]) -> Jobs:
        return Jobs(self.election._life, self.gate.name_of_queue(entries), entries)

    def _stamped(self, token: Token, opts: Options | None) -> dict[str, Any]:
        """Return the options of a job with its origin."""
        origin = {"election": self.gate.name, "term": token.term, "incarnation": token.incarnation}
        return {**(opts or {}), "interrex": origin}

    def _signed(self, token: Token, name: Any, data: Any, opts: Options | None) -> dict[str, Any]:
        """Return the options of a job with its origin, and with the id of its slot."""
        signed = self._stamped(token, opts)
        slot = self.slot(name, data) if self.slot and signed.get("jobId") is None else None
        if slot is None:
            return signed
        # Other types print differently in Node, or alike for different things.
        if slot == "" or isinstance(slot, bool) or not isinstance(slot, str | int):
            raise TypeError(
                f"the slot of the job {name!r} is {slot!r:.60}: it must be an int or a "
                "non-empty str"
            )
        return {**signed, "jobId": f"{encoded(self.gate.name)}-{encoded(str(slot))}"}

    def _signed_entry(self, token: Token, entry: Options) -> dict[str, Any]:
        """Return a job of a bulk, or a flow with all its children, signed."""
        opts = self._signed(token, entry.get("name"), entry.get("data"), entry.get("opts"))
        signed = {**entry, "opts": opts}
        if entry.get("children"):
            signed["children"] = [self._signed_entry(token, child) for child in entry["children"]]
        return signed
