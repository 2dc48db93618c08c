#!/bin/bash
# Reports a service's status, but starts and stops nothing.
[ "${*: -1}" != status ] || exec /usr/sbin/invoke-rc.d "$@"
