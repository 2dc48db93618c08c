#!/bin/bash
# Makes an authority, a certificate for the client "root", and two for each member. As in a strict installation, a member's
# certificates name only its address, and that of its client port is not valid for clients.
# usage: make-certificates.sh FOLDER ADDRESS...
set -euo pipefail
mkdir -p "$1"
cd "$1"

# issue NAME [OPTION...]
issue() {
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj "/CN=$1" -keyout "$1.key" -out "$1.crt" \
        "${@:2}"
}

signed=(-CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE)
issue ca
issue root "${signed[@]}" -addext extendedKeyUsage=clientAuth
for address in "${@:2}"; do
    issue "server-$address" "${signed[@]}" -addext "subjectAltName=IP:$address" -addext extendedKeyUsage=serverAuth
    issue "peer-$address" "${signed[@]}" -addext "subjectAltName=IP:$address" -addext extendedKeyUsage=serverAuth,clientAuth
done
