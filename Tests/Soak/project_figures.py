"""Measures searches in logs, and what idle daemons cost beside 20 containers. See docs/reference/benchmarks.md.

usage: project_figures.py MACHINES [idle | logs]
"""

import statistics
import subprocess
import sys
import time

from compose_units import SERVE, compose, create
from container_images import start_plain
from image_nodes import add, node, rig, until
from network_figures import measure_idle_cost
from releases import FOLDER, command, martlet, query, sh, signal_cli

ROUNDS = 5
# Every 10,000th line has the word. 100 MB of journal hold about so many lines.
LINES = 130_000
TALKER = (
    f"awk 'BEGIN {{ for (n = 1; n <= {LINES}; n++) "
    'print n, (n % 10000 ? "GET /products/42 HTTP/1.1 200 in 3 ms" : "Traceback"), "x" n * 7919 }\'; '
    "trap exit TERM; sleep 9999 & wait"
)


def median_seconds(action) -> float:
    times = []
    for _ in range(ROUNDS):
        began = time.monotonic()
        action()
        times.append(time.monotonic() - began)
    return statistics.median(times)


def revision() -> int:
    return query("status")["revision"]


def measure_idle() -> None:
    place = {"replicas": 20, "placement": {"constraints": ["node.hostname == n2"]}}
    folder = create("idle", {"app": {"command": SERVE, "expose": [80], "deploy": place}})
    compose(folder, "up")
    began = time.monotonic()
    until("it has settled", lambda: time.monotonic() - began > 60, pause=1)
    before = revision()
    measure_idle_cost(["n2"])
    print(f"writes to the store meanwhile: {revision() - before}", flush=True)
    compose(folder, "down")


def first_line() -> float:
    began = time.monotonic()
    with subprocess.Popen(command("logs", "-f", "talk:app"), stdout=subprocess.PIPE) as reader:
        reader.stdout.readline()
        seconds = time.monotonic() - began
        signal_cli(reader, "INT")
        reader.communicate()
    return seconds


def measure_logs(machines: int) -> None:
    for number in range(3, machines + 1):
        add(f"n{number}", (FOLDER / "cluster" / "worker.yaml").read_text())
    until("all take units", lambda: sum(row["there"] for row in query("machine", "list")) == machines, 600)
    compose(create("talk", {"app": {"command": ["sh", "-c", TALKER], "deploy": {"mode": "global"}}}), "up")
    search = ("logs", "talk:app", "--since", "1h", "--grep", "Traceback")
    wanted = machines * LINES // 10_000
    until("all is written", lambda: len(martlet(*search).stdout.splitlines()) == wanted, 900, pause=10)
    print(sh("n1", "journalctl --disk-usage"))
    own = ("journalctl", "--unit=talk:app.service", "--since=-1h", "--grep=Traceback")
    print(f"journalctl on one machine: {median_seconds(lambda: node('n1', *own)):.2f} s")
    print(f"logs on one machine: {median_seconds(lambda: martlet(*search, '--machine', 'n1')):.2f} s")
    print(f"logs on {machines} machines: {median_seconds(lambda: martlet(*search)):.2f} s")
    print(f"the first line of logs -f: {statistics.median(first_line() for _ in range(ROUNDS)):.2f} s", flush=True)


def main(machines: int, parts: list[str]) -> None:
    try:
        start_plain(1, workers=1)
        if "idle" in parts:
            measure_idle()
        if "logs" in parts:
            measure_logs(machines)
    finally:
        rig("down")


if __name__ == "__main__":
    main(int(sys.argv[1]), sys.argv[2:] or ["idle", "logs"])
