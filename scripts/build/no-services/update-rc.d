#!/bin/bash
# Registers init scripts as disabled. update-rc.d does not change a script that already has links.
set -eu
real=/usr/sbin/update-rc.d
arguments=("$@")
[ "${1:-}" != -f ] || shift
case ${2:-} in
    defaults | start | stop)
        [[ $VM_REMOVED_PACKAGES != *" $DPKG_MAINTSCRIPT_PACKAGE "* ]] || "$real" -f "$1" remove
        exec "$real" "$1" defaults-disabled
        ;;
    enable) ;;
    *) exec "$real" "${arguments[@]}" ;;
esac
