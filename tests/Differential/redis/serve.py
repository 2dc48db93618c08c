"""Runs 'sample' and 'digest' for tests, which would otherwise spend most of their time starting Python.

Each line of input has one of these names and its arguments. An empty line ends the output of each.
"""

import gc
import sys

from cutover.redis import digest, sample


def main() -> None:
    for line in sys.stdin:
        match line.split():
            case ["sample", *arguments]:
                sample.main(*arguments)
            case ["digest", *arguments]:
                digest.main(*arguments)
            case _:
                sys.exit("A request must start with 'sample' or 'digest'.")
        # Closes the request's connections.
        gc.collect()
        print(flush=True)


if __name__ == "__main__":
    main()
