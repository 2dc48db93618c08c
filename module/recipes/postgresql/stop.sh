#!/bin/bash
# Requests a fast shutdown.
. "${0%/*}/run.sh" stop "$@"
