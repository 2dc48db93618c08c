#!/bin/bash
# The resume hook: lets leases expire again.
# shellcheck source=lib/common.sh
. "${0%/*}/lib/common.sh"
# shellcheck source=lib/control.sh
. "${0%/*}/lib/control.sh"

if is_supervised "$state"; then request "$state" release-leases; fi
