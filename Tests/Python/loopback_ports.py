"""Ports on 127.0.0.1 for a program that binds them later.

They lie below the range from which the kernel takes ports for outgoing connections, and below that of
compose/parts/cluster/ports.py. A process gets each port only once.
"""

import random
import socket

CANDIDATES = iter(random.sample(range(10_000, 20_000), 10_000))


def is_free(port):
    try:
        for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
            with socket.socket(type=kind) as probe:
                probe.bind(("127.0.0.1", port))
    except OSError:
        return False
    return True


def free_port():
    return next(port for port in CANDIDATES if is_free(port))


def free_ports(count):
    return [free_port() for _ in range(count)]
