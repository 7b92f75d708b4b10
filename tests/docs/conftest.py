"""The manual's programs run on the servers and fixtures of the Python tests."""

import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).parents[1]))

from python.conftest import *  # noqa: E402, F403
