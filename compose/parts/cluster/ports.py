"""Prints a port P such that those from P-10 (peers) to P+12 (metrics) are free on loopback."""

import random
import socket
import sys

ATTEMPTS = 100


def is_free(port):
    with socket.socket() as probe:
        try:
            probe.bind(("127.0.0.1", port))
            return True
        except OSError:
            return False


# Below the range from which the kernel takes ports for outgoing connections.
for _ in range(ATTEMPTS):
    base = random.randrange(20_010, 32_000)
    if all(is_free(base + offset) for offset in range(-10, 13)):
        print(base)
        sys.exit(0)
sys.exit(f"ports: none of {ATTEMPTS} attempts found 23 free ports on 127.0.0.1")
