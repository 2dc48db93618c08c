#!/bin/bash
# The migrate and reverse hook.
. "${0%/*}/run.sh" copy "$@"
