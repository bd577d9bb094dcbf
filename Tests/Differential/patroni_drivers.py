#!/usr/bin/env python3
"""Runs Patroni's two etcd drivers, unchanged, against martlet-discovery with its default settings: first without
authentication, then as a user who may access only Patroni's keys.

usage: patroni_drivers.py BINARIES
"""

import json
import logging
import multiprocessing
import sys

from patroni.dcs.etcd import Etcd
from patroni.dcs.etcd3 import Etcd3
from patroni.postgresql.mpp import get_mpp
from servers import PATIENCE, Martlet, running, until

LONG_TTL = 600


def connect(driver, name, port, credentials):
    config = {"scope": "shop", "namespace": "/service/", "name": name, "host": f"127.0.0.1:{port}", "ttl": LONG_TTL,
              "loop_wait": 10, "retry_timeout": PATIENCE, **credentials}
    return driver(config, get_mpp({}))


def sees(node, what, condition):
    """The etcd3 driver reads from a cache, which a watch updates."""
    return until(what, lambda: (cluster := node.get_cluster()) is not None and condition(cluster) and [cluster])[0]


def leader_is(name):
    return lambda cluster: (cluster.leader and cluster.leader.name) == name


def bootstrap(first, second):
    assert first.get_cluster().initialize is None
    assert first.initialize(sysid="7")
    assert not first.initialize(sysid="8")
    for node, address in [(first, "a"), (second, "b")]:
        assert node.touch_member({"conn_url": f"postgres://{address}/postgres", "state": "running"})
    assert first.set_config_value(json.dumps({"loop_wait": 10}))
    cluster = sees(second, "the members and the config are there", lambda seen: len(seen.members) == 2 and seen.config)
    assert (cluster.initialize, cluster.config.data) == ("7", {"loop_wait": 10})
    assert second.set_config_value(json.dumps({"loop_wait": 5}), cluster.config.version)
    assert not first.set_config_value(json.dumps({"loop_wait": 1}), cluster.config.version)


def hand_over(first, second):
    assert first.attempt_to_acquire_leader()
    assert first.update_leader(sees(first, "the first node leads", leader_is("first")), 42)
    cluster = sees(second, "the leader's position is there", lambda seen: seen.status.last_lsn == 42)
    second.event.clear()
    assert first.delete_leader(cluster.leader)
    assert second.watch(cluster.leader.version, PATIENCE), "the watch did not report the change"
    sees(second, "nobody leads", leader_is(None))
    assert second.attempt_to_acquire_leader()
    assert not first.attempt_to_acquire_leader()
    assert second.delete_leader(sees(second, "the second node leads", leader_is("second")).leader)


def lose_the_key(first, second):
    first.set_ttl(1)
    until("the first node takes the key for a second", first.attempt_to_acquire_leader)
    until("the key expires", second.attempt_to_acquire_leader)
    first.set_ttl(LONG_TTL)
    cluster = sees(first, "the second node leads", leader_is("second"))
    assert not first.update_leader(cluster, 43)


def scenario(driver, port, credentials):
    logging.disable(logging.CRITICAL)
    first, second = (connect(driver, name, port, credentials) for name in ("first", "second"))
    bootstrap(first, second)
    hand_over(first, second)
    lose_the_key(first, second)
    assert second.delete_cluster()
    sees(first, "the cluster is gone", lambda seen: seen.initialize is None and not seen.members)


def run_drivers(server, credentials):
    """Each runs in a process of its own: a driver retries for ever if it cannot connect, and leaves threads behind."""
    processes = {driver: multiprocessing.Process(target=scenario, args=(driver, server.port, credentials), daemon=True)
                 for driver in (Etcd, Etcd3)}
    for process in processes.values():
        process.start()
    for driver, process in processes.items():
        process.join(3 * PATIENCE)
        name = f"Patroni's {driver.__name__} driver {'with' if credentials else 'without'} authentication"
        assert process.exitcode == 0, f"{name} failed"
        print(f"ok {name}", flush=True)


def main():
    with running(Martlet, sys.argv[1]) as server:
        run_drivers(server, {})
        for command in ["user add root:r", "user grant-role root root", "user add patroni:p", "role add patroni",
                        "role grant patroni readwrite /service/ --prefix",
                        "role grant patroni readwrite /service/ --prefix --tree",
                        "user grant-role patroni patroni", "auth enable"]:
            server.cli("store", *command.split())
        run_drivers(server, {"username": "patroni", "password": "p"})


if __name__ == "__main__":
    main()
