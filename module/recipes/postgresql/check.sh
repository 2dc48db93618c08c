#!/bin/bash
# Names everything that cannot be copied, or else what will differ and what will lengthen the pause.
. "${0%/*}/run.sh" check "$@"
