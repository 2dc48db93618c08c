#!/bin/sh
# A web application that keeps each note as a file.
set -eu
case $1 in
    start)
        mkdir -p /var/lib/notes/written
        echo $$ >/tmp/httpd.pid
        exec busybox httpd -f -p 7080 -h www
        ;;
    health) busybox wget -q -O /dev/null http://127.0.0.1:7080/cgi-bin/notes.sh ;;
    migrate)
        busybox wget -q -O /tmp/written "http://$VM_PREDECESSOR_ADDRESS:7080/cgi-bin/notes.sh"
        cd /var/lib/notes/written
        xargs -r touch </tmp/written
        ;;
    stop)
        touch /var/lib/notes/stop-hook-ran
        kill "$(cat /tmp/httpd.pid)"
        ;;
esac
