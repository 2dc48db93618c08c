#!/bin/bash
# Makes the server read-only, and ends its sessions.
. "${0%/*}/run.sh" deactivate "$@"
