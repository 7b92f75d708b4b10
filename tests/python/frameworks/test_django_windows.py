"""run_if_leader refuses Windows by name, before it joins the election."""

import sys

import pytest
from django.core.management.base import CommandError

from interrex.django.management.commands.run_if_leader import Command


def test_it_is_refused_on_windows(monkeypatch):
    command = Command()
    with monkeypatch.context() as patch, pytest.raises(CommandError) as refused:
        patch.setattr(sys, "platform", "win32")
        command.handle(command=["report"], name=None)
    assert "run_if_leader does not run on Windows" in str(refused.value)
