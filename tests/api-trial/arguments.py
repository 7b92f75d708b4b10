"""The arguments of one call: mostly right ones, and a share of mistakes."""

import datetime
import decimal
import functools
import math
import random
import time

SHORT_NUMBERS = [0, -1, 0.5, 1e-9, -math.inf, "5", True, decimal.Decimal(1), datetime.timedelta(1)]
LONG_NUMBERS = [None, 2**31, 2**53, 2**63, 2**64, 1e10, 1e300, 10**400, math.inf]
TEXTS = [
    *("", " ", "ü日本😀", "😀" * 33, "\ud800", "a\udc80b", "a\0b", "a\nb"),
    *("{a}", "a:b/../c", "%s%n", "\"'\\", 7, None, b"k"),
    *("x" * length for length in (64, 128, 129, 256, 1024, 70_000)),
]
VALUES = [
    *(math.nan, 2**80, "\ud800", "a\0b", b"a", {1: 2}, {1}, object()),
    *("x" * length for length in (4094, 4095, 5900, 65_534, 65_535, 10**6)),
    *(functools.reduce(lambda inner, _: [inner], range(depth), 1) for depth in (50, 300, 2000)),
]


class Arguments(random.Random):
    """Each method returns one of the right values that it is given, or else a mistake."""

    def __init__(self, seed: float, mistake_rate: float) -> None:
        super().__init__(seed)
        self.mistake_rate = mistake_rate
        self.has_mistake = False
        self.has_nan_time = False

    def chance(self, probability: float) -> bool:
        return self.random() < probability

    def one_of(self, *choices):
        return self.choice(choices)

    def some(self, **makers):
        """Some of these keywords. Only their values are made, so that every mistake is passed."""
        return {name: make() for name, make in makers.items() if self.chance(0.4)}

    def number(self, *right):
        return self._pick(right, [math.nan, *SHORT_NUMBERS, *LONG_NUMBERS])

    def time(self, *right, may_be_long=True):
        if self.chance(self.mistake_rate / 3):
            self.has_mistake = self.has_nan_time = True
            return math.nan
        return self._pick(right, SHORT_NUMBERS + LONG_NUMBERS if may_be_long else SHORT_NUMBERS)

    def timeout(self):
        return self.time(None, None, 0.05, 1)

    def unix_ms(self, *offsets):
        return self.time(*(int(time.time() * 1000) + offset for offset in offsets))

    def text(self, *right):
        return self._pick(right, TEXTS)

    def job(self):
        return self.text("j1", "j2", "j3")

    def key(self):
        return self.text("k1", "k2", "k3", f"k{self.randrange(500)}")

    def handler_name(self):
        return self.text("h1", "h2")

    def value(self):
        return self._pick([1, "a", {"n": 1}, None, [1, 2]], VALUES)

    def _pick(self, right, mistakes):
        if self.chance(self.mistake_rate):
            self.has_mistake = True
            return self.choice(mistakes)
        return self.choice(right)
