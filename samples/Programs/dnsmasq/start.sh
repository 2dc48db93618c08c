#!/bin/sh
# Runs the host's dnsmasq as a name server that knows one name: "release", with the version as its text.
exec /usr/sbin/dnsmasq --keep-in-foreground --log-facility=- --conf-file=/dev/null --no-resolv --no-hosts \
    --txt-record="release,$VM_VERSION"
