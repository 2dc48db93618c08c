#!/bin/sh
# Runs the host's RabbitMQ as a member of the cluster on the hosts that the file "hosts" lists, one address a line. The members
# know each other by the secret in the file "cookie".
set -eu
export HOME="$VM_STATE" RABBITMQ_USE_LONGNAME=true RABBITMQ_NODENAME="rabbit@$VM_ADDRESS" RABBITMQ_LOGS=- \
    RABBITMQ_LOG_BASE="$VM_STATE/log" \
    RABBITMQ_MNESIA_BASE="$VM_STATE/mnesia" RABBITMQ_CONFIG_FILE="$VM_STATE/rabbitmq.conf" RABBITMQ_ENABLED_PLUGINS_FILE=/dev/null
install -m 400 cookie "$HOME/.erlang.cookie"
{
    echo 'cluster_formation.peer_discovery_backend = classic_config'
    awk '{ print "cluster_formation.classic_config.nodes." NR " = rabbit@" $1 }' hosts
} >"$RABBITMQ_CONFIG_FILE"
exec /usr/lib/rabbitmq/bin/rabbitmq-server
