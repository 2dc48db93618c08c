#!/bin/bash
# The pause hook: keeps leases from expiring until the resume hook runs.
# shellcheck source=lib/common.sh
. "${0%/*}/lib/common.sh"
# shellcheck source=lib/control.sh
. "${0%/*}/lib/control.sh"
# shellcheck source=lib/leases.sh
. "${0%/*}/lib/leases.sh"

locate_versions
if is_supervised "$state"; then request "$state" hold-leases; fi
# Renewing an expired lease waits for its revocation, so none is revoked between the members' snapshots. A switch without a copy
# must work while the source is down, and the copy detects changes by itself.
renew_leases "$source_host" || echo "Cannot renew the leases of version $VM_MIGRATE_FROM."
