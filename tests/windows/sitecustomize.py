"""Wine lacks the TCP keep-alive options, which the Redis client sets."""

import os
import signal
import socket
import sys

_setsockopt = socket.socket.setsockopt


def setsockopt(self, level, option, *value):
    keep_alive = (socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL, socket.TCP_KEEPCNT)
    if level != socket.IPPROTO_TCP or option not in keep_alive:
        _setsockopt(self, level, option, *value)


if "WINEPREFIX" in os.environ:
    socket.socket.setsockopt = setsockopt

# A child of multiprocessing imports its test's module, without wine_hook.py.
if sys.platform == "win32" and "--multiprocessing-fork" in sys.orig_argv:
    signal.SIGKILL = 9
