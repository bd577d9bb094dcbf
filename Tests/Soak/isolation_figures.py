"""Measures what isolation costs between two containers, among many projects; see docs/reference/benchmarks.md.

usage: isolation_figures.py PROJECTS
"""

import contextlib
import statistics
import subprocess
import sys
from collections.abc import Iterator

from container_images import REGISTRIES, push, serve_registry
from image_nodes import rig, until
from network_checks import DAEMON, await_page, get, server
from network_figures import PATIENCE, ROUNDS, enter, iperf
from releases import cluster, martlet, query, sh

LISTENER = """
import socket
listener = socket.create_server(("", 5202), backlog=1024)
print("listening", flush=True)
while True:
    listener.accept()[0].close()
"""
# A reset leaves no socket in TIME_WAIT, so the ports do not run out.
CLIENT = """
import socket, struct, sys, time
count, end = 0, time.monotonic() + 3
while time.monotonic() < end:
    with socket.socket() as link:
        link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        link.connect((sys.argv[1], 5202))
        link.recv(1)
    count += 1
print(count / 3)
"""


def connections(client: list[str], listener: list[str], address: str) -> float:
    """In a second, one after another."""
    with subprocess.Popen([*listener, sys.executable, "-c", LISTENER], stdout=subprocess.PIPE, text=True) as process:
        try:
            assert process.stdout and process.stdout.readline()
            return float(subprocess.check_output([*client, sys.executable, "-c", CLIENT, address]))
        finally:
            process.kill()


def deploy(projects: int) -> None:
    """The measured project has a client and a server on n1, and a server on n2. Each other has one container."""
    units = [server(name, name, machine) for name, machine in (("app", "n1"), ("near", "n1"), ("far", "n2"))]
    martlet("unit", "start", "--namespace=p0", *units)
    for number in range(1, projects):
        unit = server("web", "web", f"n{number % 2 + 1}")
        martlet("unit", "start", f"--namespace=p{number}", unit, "--timeout", f"{PATIENCE}s")
    for name in ("near", "far"):
        await_page("n1", "p0_app", name, name)


@contextlib.contextmanager
def without_rules() -> Iterator[None]:
    """With the setting off, the rules would still run, to note what they would refuse."""
    for name in ("n1", "n2"):
        sh(name, f"systemctl stop {DAEMON}")
        sh(name, "for family in inet bridge; do nft delete table $family martlet-isolation; done")
    await_page("n1", "p0_app", "web.p1", "web")
    yield
    for name in ("n1", "n2"):
        sh(name, f"systemctl start {DAEMON}")
    until("the projects are separate again", lambda: get("n1", "p0_app", "web.p1") == "")


def measure() -> None:
    client, near, far = enter("n1", "p0_app"), enter("n1", "p0_near"), enter("n2", "p0_far")
    paths = {
        "one bridge, the container's address": (near, sh("n1", "podman exec p0_near hostname -i")),
        "one machine, the service's address": (near, query("service", "show", "p0:near")["address"]),
        "two machines, the service's address": (far, query("service", "show", "p0:far")["address"]),
    }
    tools = {"Mbit/s": iperf, "connections/s": connections}
    cases = [(title, unit, tool) for title in paths for unit, tool in tools.items()]

    def sample() -> list[float]:
        return [tool(client, *paths[title]) for title, _, tool in cases]

    isolated, bare = [], []
    for _ in range(ROUNDS):
        isolated.append(sample())
        with without_rules():
            bare.append(sample())
    for index, (title, unit, _) in enumerate(cases):
        on, off = (statistics.median(row[index] for row in rows) for rows in (isolated, bare))
        print(f"{title}: {on:.0f} {unit} with isolation, {off:.0f} without: {on / off:.2f}", flush=True)


def main(projects: int) -> None:
    try:
        cluster(1, workers=1, settings=[REGISTRIES])
        serve_registry()
        push("cases/probe:1")
        deploy(projects)
        measure()
    finally:
        rig("down")


if __name__ == "__main__":
    main(int(sys.argv[1]))
