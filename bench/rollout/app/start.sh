#!/bin/sh
exec /usr/sbin/nginx -e stderr -c "$(dirname "$(readlink -f "$0")")/nginx.conf" -g 'daemon off;'
