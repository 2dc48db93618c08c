# shellcheck shell=bash disable=SC2154
request v2/keys/legacy --request DELETE
