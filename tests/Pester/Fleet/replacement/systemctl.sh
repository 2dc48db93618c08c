#!/bin/sh
# Stands in for systemctl on a testbed node, which has no systemd. It runs the unit as of the last daemon-reload.
set -eu
pid_file=/run/vmproxy/vmproxy.pid
active() { grep -qs . "/proc/$(cat $pid_file)/cmdline"; }
case $1 in
    --version) echo 'systemd 252' ;;
    daemon-reload) sed -n 's/^ExecStart=/exec /p' /etc/systemd/system/vmproxy.service >/run/systemd/system/loaded ;;
    enable | reset-failed) ;;
    is-active) active ;;
    show) if active; then echo 0; else echo 5; fi ;;
    start)
        setsid sh /run/systemd/system/loaded </dev/null >>/var/log/vmproxy.log 2>&1 &
        echo $! >$pid_file
        ;;
    stop)
        if active; then kill "$(cat $pid_file)"; fi
        while active; do sleep 0.05; done
        ;;
    *) exit 64 ;;
esac
