"""Wine lacks these TCP options, and the Redis client sets all that Python names."""

import os
import socket

if "WINEPREFIX" in os.environ:
    for name in ("TCP_KEEPIDLE", "TCP_KEEPINTVL", "TCP_KEEPCNT"):
        vars(socket).pop(name, None)
