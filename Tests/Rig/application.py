"""The sample application of Tests/Application on a cluster from `releases.cluster`, with its client.

    python3 Tests/Rig/application.py up        start three members, a worker, the application and its client
    python3 Tests/Rig/application.py verify    compare the client's ledger with the database

The registry and the client run until `compose/rig down`.
"""

import argparse
import contextlib
import dataclasses
import json
import secrets
import subprocess
import sys
import time
from collections.abc import Callable

from container_images import REGISTRY, save, serve_registry
from nodes import ROOT, rig, rig_folder, until
from releases import FOLDER, MARTLET, cluster, martlet, query
from web_traffic import conditions

SOURCE = ROOT / "Tests" / "Application"
sys.path.insert(0, str(SOURCE))
from ledger import ONE_OFF, SINGLETON, Ledger  # noqa: E402

LEDGER = Ledger(rig_folder() / "ledger.jsonl")
SETTINGS = [f'registries: [{{host: "{REGISTRY}", insecure: true}}]']
# Seconds. A failed unit is tried again at most a minute later, and must then start and pass its checks.
RECOVERY_LIMIT = 150
# At the first start, all machines pull their images at once, on the cores of one host.
START_LIMIT = 600


def machines():
    """The address of each node, by its name."""
    return dict(line.split()[:2] for line in rig("list").stdout.splitlines())


def machine_of(unit):
    """None while the unit is on no machine, or the cluster does not answer."""
    return next((place["machine"] for row in query("unit", "list", unit) or [] for place in row["machines"]), None)


def fetch(path):
    """The application's answer to a GET, through any machine."""

    def answer(address):
        return rig("outside", "curl", "-fsm", "5", "--noproxy", "*", f"http://{address}{path}", check=False).stdout

    addresses = machines().values()
    return json.loads(until(f"'{path}' is answered", lambda: next(filter(None, map(answer, addresses)), None)))


def start(units=SOURCE / "units"):
    """Starts the application and its client on a cluster that has SETTINGS, and waits until rows are acknowledged."""
    layers = subprocess.check_output([SOURCE / "layers"], text=True).strip()
    serve_registry()
    rig("outside", sys.executable, SOURCE / "push.py", REGISTRY, layers)
    martlet("secret", "put", "db-password", save("db-password", secrets.token_hex()))
    martlet("unit", "start", "--no-block", *sorted(units.iterdir()))
    await_services(START_LIMIT)
    rig("spawn", sys.executable, SOURCE / "client.py", LEDGER.path, *machines().values())
    await_progress()


def up():
    """Replaces the rig with three members and a worker that run the application."""
    cluster(3, workers=1, settings=SETTINGS)
    start()


def await_services(patience=RECOVERY_LIMIT):
    for service, count in {"db": 1, "cache": 1, "web": 3, "proxy": len(machines())}.items():
        until(f"'{service}' has {count} healthy", lambda: conditions(service) == ["well"] * count, patience)


@dataclasses.dataclass(frozen=True)
class Deployment:
    """What differs between the application as unit files and as a Compose project."""

    # What the names of its units begin with.
    prefix: str
    volume: str
    web_image: str
    # The units that run on every machine.
    global_units: list[str]
    fetch: Callable[[str], object]
    await_services: Callable[[], object]

    def unit(self, name):
        return f"{self.prefix}{name}.service"


UNITS = Deployment("", "pgdata", f"{REGISTRY}/shop/web:1", ["proxy"], fetch, await_services)


def await_progress():
    """Waits until a new row has gone through each machine, and has reached the cache and the database."""
    since, addresses = time.monotonic(), set(machines().values())

    def working():
        return {entry.address for entry in LEDGER.entries(since) if entry.used_cache}

    until("rows are acknowledged through every machine", lambda: working() == addresses)


def await_runs():
    """Waits until the one-off has run, and the singleton is heard from. Returns the singleton's run."""
    now = time.time()
    until("the one-off has run", lambda: LEDGER.runs.of(ONE_OFF))
    return until("the singleton runs", lambda: [run for run in LEDGER.runs.of(SINGLETON) if run.seen > now])[-1]


def verify(title="in all", since=None, shop=UNITS):
    """Prints and returns what the client has seen since then. Fails if a row is missing, or something ran twice."""
    summary = LEDGER.compare(lambda: shop.fetch("/rows"), since)
    print(f"{title}: {summary}", flush=True)
    summary.check()
    return summary


def await_spread():
    """Replicas that are about to move would surprise the next step."""

    def is_spread():
        done = martlet("health", code=None)
        return done.stdout and "could take one" not in done.stdout

    until("the replicas are spread", is_spread, RECOVERY_LIMIT)


@contextlib.contextmanager
def surviving(title, shop=UNITS):
    """After the block, the whole application must come back without a command, and with every acknowledged row."""
    began = time.monotonic()
    yield
    shop.await_services()
    await_spread()
    await_progress()
    verify(title, began, shop)


def run_report(shop=UNITS):
    """Runs the nightly job now. It must count at least the rows that were acknowledged before."""
    runs, rows = len(shop.fetch("/reports")), sum(entry.error is None for entry in LEDGER.entries())
    martlet("unit", "restart", shop.unit("report"))
    counts = until("the report is stored", lambda: shop.fetch("/reports")[runs:])
    assert counts[-1] >= rows, f"the report counts {counts[-1]} of {rows} rows"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("verb", choices=["up", "verify"])
    if parser.parse_args().verb == "verify":
        verify()
        return
    up()
    rig("outside", "cp", "--archive", FOLDER / "cluster", rig_folder())
    print(f"The application is on port 80 of {', '.join(machines().values())}. Its client writes '{LEDGER.path}'.")
    print(f"    compose/rig outside {MARTLET} --config {rig_folder()}/cluster/config unit list")


if __name__ == "__main__":
    try:
        main()
    except AssertionError as error:
        sys.exit(f"application: {error}")
