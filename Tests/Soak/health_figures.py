"""Times `martlet health` for 300 machines and 10,000 units of synthetic records; see docs/reference/benchmarks.md.

It runs under compose/parts/cluster/with-cluster.
"""

import json
import os
import statistics
import subprocess
import time

from martlet_client import Client, catalog, scheduler, store

MACHINES, UNITS, RUNS = 300, 10_000, 21
TEXT = "[Container]\nImage=shop/app{}:1\nEnvironment=MODE=production\nPublishPort=8080\n[X-Service]\nPort=8080\n"


def records(instances, broken):
    """Every application has this many instances, and `broken` units are in a crash loop."""
    since = time.time_ns() - 10**12
    for number in range(MACHINES):
        record = scheduler.MachineRecord(id=f"{number}", boot=f"{number}", address=f"10.0.{number >> 8}.{number & 255}")
        for daemon in ("discovery", "provision", "update"):
            record.health.daemons.add(unit=f"martlet-{daemon}.service")
        record.health.disks.add(path="/var", used_percent=40, free_bytes=1 << 36)
        yield f"machines/m{number}", record
    for number in range(UNITS):
        service, machine = f"app{number // instances}", f"m{number % MACHINES}"
        unit = f"{service}@{number % instances + 1}.service" if instances > 1 else f"{service}.service"
        text = TEXT.format(number // instances)
        if number % instances == 0:
            owner, count = (f"{service}@.service", instances) if instances > 1 else (unit, 0)
            yield f"units/{owner}", scheduler.UnitWish(text=text, target=scheduler.LAUNCHED, count=count)
        yield f"work/{machine}/{unit}", scheduler.Assignment(text=text, target=scheduler.RUNNING)
        loop = {"crash_loop_since": since, "automatic_restarts": 9} if number < broken else {}
        yield f"reports/{unit}/{machine}", scheduler.UnitReport(active="active", sub="running", since=since, **loop)
        instance = catalog.Instance(service=service, machine=machine, unit=unit, address="10.0.0.1", port=8080)
        yield f"services/{service}/{machine}/{unit}/8080", instance


def measure(client, title, instances, broken):
    for prefix in ("units", "work", "reports", "services"):
        client.delete(f"\0{prefix}/".encode(), f"\0{prefix}0".encode())
    puts = [
        store.Operation(put=store.PutRequest(key=f"\0{key}".encode(), value=record.SerializeToString()))
        for key, record in records(instances, broken)
    ]
    for start in range(0, len(puts), 100):
        client.txn(success=puts[start : start + 100])
    times = []
    for _ in range(RUNS):
        began = time.monotonic()
        done = subprocess.run([os.environ["MARTLET"], "health", "--json"], capture_output=True, check=False)
        times.append(1000 * (time.monotonic() - began))
        assert len(json.loads(done.stdout)["problems"]) == broken, done.stdout[:1000]
    print(f"{title}: median {statistics.median(times):.0f} ms, slowest {max(times):.0f} ms of {RUNS} runs")


with Client(f"127.0.0.1:{os.environ['MARTLET_PORT']}") as connection:
    measure(connection, "100 templates of 100 instances", 100, 0)
    measure(connection, "the same, 100 units in a crash loop", 100, 100)
    measure(connection, "10,000 unit files", 1, 0)
