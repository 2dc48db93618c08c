#!/bin/bash
# Makes the server reject writes by any route, also from open connections and scripts.
# shellcheck source=redis.sh
. "${0%/*}/redis.sh" deactivate "$@"
