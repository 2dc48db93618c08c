#!/bin/bash
# Makes the server reject writes by any route, also from open connections and scripts.
. "${0%/*}/redis.sh" deactivate "$@"
