"""Grows the sample data. Usage: cutover.etcd.load ADDRESS MEGABYTES [CERTIFICATE_FOLDER]"""

import random
import sys

import etcd3

from clients.adapters.etcd import CHANNEL_OPTIONS, LEASE, tls_files

VALUE_BYTES = 1024
# etcd's default limit for a transaction.
BATCH_KEYS = 128
LEASE_SECONDS = 7 * 24 * 3600


def load(address: str, megabytes: int, certificates: str = "") -> None:
    with etcd3.client(address, timeout=60, grpc_options=CHANNEL_OPTIONS, **tls_files(certificates)) as etcd:
        if etcd.get_lease_info(LEASE).TTL < 0:
            etcd.put("sample/leased", b"binary \x00\xff\n", etcd.lease(LEASE_SECONDS, LEASE))
        steps = etcd.transactions
        for batch in range(megabytes * 2**20 // (VALUE_BYTES * BATCH_KEYS)):
            keys = [f"sample/{batch:06}/{index:03}" for index in range(BATCH_KEYS)]
            puts = [steps.put(key, random.randbytes(VALUE_BYTES)) for key in keys]
            etcd.transaction([steps.version(keys[0]) == 0], puts, [])


if __name__ == "__main__":
    load(sys.argv[1], int(sys.argv[2]), *sys.argv[3:])
