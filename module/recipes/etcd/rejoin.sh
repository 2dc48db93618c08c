#!/bin/bash
# Joins the cluster that the other members restored while this one was excluded.
. "${0%/*}/etcd.sh" rejoin "$@"
