import unittest

from web.checker import find_violations
from web.history import Order, Stage

STABLE = Stage("after upgrade", version="2.0")
STOP = Stage("stop", tolerate="disconnect")
CRASH = Stage("crash", tolerate="errors")


def served(item: str, version: str = "2.0", is_stream: bool = False) -> Order:
    return Order(item, "client", is_stream, STABLE, STABLE, "", 1, version, None)


def failed(item: str, stage: Stage, is_stream: bool = False) -> Order:
    return Order(item, "client", is_stream, stage, stage, "", 1, None, "reset")


class CheckerTests(unittest.TestCase):
    def check(self, orders: list[Order], stored: list[str], *kinds: str) -> None:
        self.assertEqual(tuple(find_violations(orders, stored)), kinds)

    def test_acknowledged_order_is_stored_exactly_once(self) -> None:
        self.check([served("a")], ["a"])
        self.check([served("a")], [], "lost write")
        self.check([served("a")], ["a", "a"], "duplicate row")
        self.check([served("a")], ["a", "b"], "unknown row")

    def test_order_that_fails_in_a_crash_is_stored_at_most_once(self) -> None:
        self.check([failed("a", CRASH)], [])
        self.check([failed("a", CRASH)], ["a"])
        self.check([failed("a", CRASH)], ["a", "a"], "duplicate row")

    def test_only_a_stop_may_disconnect_a_stream_and_only_once(self) -> None:
        self.check([failed("a", STOP, is_stream=True)], [])
        self.check([failed("a", STOP, is_stream=True), failed("b", STOP, is_stream=True)], [], "failed request")
        self.check([failed("a", STABLE, is_stream=True)], [], "failed request")
        self.check([failed("a", STOP)], [], "failed request")

    def test_only_a_stream_may_stay_with_the_old_version(self) -> None:
        self.check([served("a", "1.0", is_stream=True)], ["a"])
        self.check([served("a", "1.0")], ["a"], "wrong version")
