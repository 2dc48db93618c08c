#!/bin/sh
# Lints, type-checks and tests the Python code with Debian's tools.
set -eu
cd "$(dirname "$0")/.."
generator=../tests/ProxyService.Tests/Guests/Parity/generate_image.py
/usr/bin/python3 -m flake8 --config cutover/setup.cfg --jobs 1 clients cutover faults web shop ../samples/Django \
    ../tests/Pester/DataSafety "$generator"
/usr/bin/python3 -m mypy --config-file cutover/setup.cfg clients cutover faults web "$generator"
MYPYPATH=shop/app /usr/bin/python3 -m mypy --config-file cutover/setup.cfg shop/app
/usr/bin/python3 -B -m unittest clients.checker.test_checks faults.handover.test_tracing
