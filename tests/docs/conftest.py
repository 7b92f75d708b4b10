"""The manual's programs run on the servers and fixtures of the Python tests."""

import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).parents[1]))

from python.conftest import *  # noqa: E402, F403
from sharing import pytest_collection_modifyitems  # noqa: E402, F401 - pytest finds it here
