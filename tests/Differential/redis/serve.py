"""Runs 'sample' and 'digest' for tests, which would otherwise spend most of their time starting Python.

A request (see session.py) has one of these names and its arguments, and returns the lines of its output.
"""

import io
from contextlib import redirect_stdout

from cutover.redis import digest, sample
from tests.Differential.redis.session import serve


def handle(words: list[str]) -> list[str]:
    with redirect_stdout(io.StringIO()) as output:
        match words:
            case ["sample", *arguments]:
                sample.main(*arguments)
            case ["digest", *arguments]:
                digest.main(*arguments)
            case _:
                raise ValueError(f"Unknown request: {words}")
    return output.getvalue().splitlines()


if __name__ == "__main__":
    serve(handle)
