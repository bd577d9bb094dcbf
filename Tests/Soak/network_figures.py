"""Measures the container network on the rig; see docs/reference/benchmarks.md.

usage: network_figures.py MACHINES
"""

import json
import pathlib
import statistics
import subprocess
import sys
import time

import application
from container_images import push, save, serve_registry
from image_nodes import add, rig, until
from network_checks import DAEMON, await_page, server
from nodes import rig_folder
from releases import FOLDER, cluster, martlet, problem_kinds, query, sh
from web_traffic import conditions

PATIENCE, IDLE_SECONDS, ROUNDS = 600, 60, 5
DAEMONS = ["martlet-discovery", "martlet-scheduler", "martlet-update", "martlet-provision", DAEMON]
IDLE = "[Service]\nExecStart=sleep infinity\n[X-Service]\nPort=90%i\nCheck=none\nDrain=0\n[X-Martlet]\nCount=10\n"
LATE = """\
[Service]
ExecStart=ncat -kl 7000
[X-Service]
Port=7000
Check=ttl
CheckInterval=1h
[X-Fleet]
MachineID=n2
"""


def enter(name: str, container: str | None = None) -> list[str]:
    """What a command of this host begins with to run in the network of a node or of its container."""
    systemd = (rig_folder() / name / "pid").read_text().split()[0]
    process = sh(name, f"podman inspect --format {{{{.State.Pid}}}} {container}") if container else "1"
    return ["nsenter", f"--net={pathlib.Path('/proc', systemd, 'root', 'proc', process, 'ns', 'net')}"]


def iperf(client: list[str], listener: list[str], address: str) -> float:
    """In Mbit/s."""
    with subprocess.Popen([*listener, "iperf3", "-s1", "--forceflush"], stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout and any("listening" in line for line in process.stdout)
        result = json.loads(subprocess.check_output([*client, "iperf3", "-c", address, "-t3", "--json"]))
    return float(result["end"]["sum_received"]["bits_per_second"]) / 1e6


def measure_throughput() -> None:
    serve_registry()
    push("cases/probe:1")
    martlet("unit", "start", server("app", "app", "n1"), server("db", "db", "n2"))
    await_page("n1", "app", "db", "db")
    gateway = sh("n2", "ip -4 -brief address show martlet0").split()[2].removesuffix("/32")
    paths = [
        (enter("n1", "app"), enter("n2", "db"), query("service", "show", "db")["address"]),
        (enter("n1", "app"), enter("n2", "db"), sh("n2", "podman exec db hostname -i")),
        (enter("n1"), enter("n2"), gateway),
    ]
    rounds = [[iperf(*path) for path in paths] for _ in range(ROUNDS)]
    service, direct, tunnel = (statistics.median(column) for column in zip(*rounds, strict=True))
    print(f"iperf3: service address {service:.0f} Mbit/s, bare tunnel {tunnel:.0f}: {service / tunnel:.2f}", flush=True)
    print(f"iperf3: the container's own address {direct:.0f} Mbit/s", flush=True)
    martlet("unit", "destroy", "--yes", "app", "db")


def grow(machines: int) -> None:
    names = [f"n{number}" for number in range(1, machines + 1)]
    config = (FOLDER / "cluster" / "worker.yaml").read_text()
    for name in names[3:]:
        add(name, config)
    until("all have tunnels", lambda: len(sh("n1", "wg show martlet0 peers").split()) == machines - 1, PATIENCE)
    files = [save(f"idle{number}@.service", IDLE) for number in range(machines)]
    for first in range(0, machines, 4):
        martlet("unit", "start", *files[first : first + 4], "--timeout", f"{PATIENCE}s")
    until("it is healthy", lambda: problem_kinds() == set(), PATIENCE, pause=5)


def measure_idle_cost(workers: list[str]) -> None:
    """A unit's cgroup also counts the programs that its daemon runs."""
    files = " ".join(f"$(find /sys/fs/cgroup/system.slice -name {unit}.service)/cpu.stat" for unit in DAEMONS)

    def sample() -> list[int]:
        rows = [sh(name, f"grep -h usage_usec {files}").split()[1::2] for name in workers]
        return [sum(map(int, column)) for column in zip(*rows, strict=True)]

    began, before = time.monotonic(), sample()
    until("the time has passed", lambda: time.monotonic() - began > IDLE_SECONDS, PATIENCE, pause=1)
    seconds, after = time.monotonic() - began, sample()
    shares = [(new - old) / 1e4 / seconds / len(workers) for old, new in zip(before, after, strict=True)]
    memory = sh(workers[0], f"grep RssAnon /proc/$(systemctl show -P MainPID {DAEMON})/status").split()[1]
    print(f"idle CPU of a worker: the network's daemon {shares[-1]:.2f} %, the others {sum(shares[:-1]):.2f} %")
    print(f"anonymous memory of the network's daemon: {int(memory) / 1024:.1f} MiB", flush=True)


def measure_latency(workers: list[str]) -> None:
    times = []
    for number, name in enumerate(workers[:ROUNDS]):
        service = f"late{number}"
        martlet("unit", "start", "--no-block", save(f"{service}.service", LATE.replace("7000", f"700{number}")))
        until("it is starting", lambda s=service: conditions(s) == ["starting"], pause=5)
        address = query("service", "show", service)["address"]
        connect = [*enter(name), "timeout", "5", "bash", "-c", f": >/dev/tcp/{address}/700{number}"]
        began = time.monotonic()
        sh("n2", f"curl -fsS --unix-socket /run/martlet/discovery.sock -XPUT localhost/units/{service}.service/healthy")
        until("it connects", lambda c=connect: subprocess.call(c, stderr=subprocess.DEVNULL) == 0, pause=0.02)
        times.append(time.monotonic() - began)
    print(f"from healthy to a connection: median {statistics.median(times):.2f} s, at most {max(times):.2f} s")


def main(machines: int) -> None:
    workers = [f"n{number}" for number in range(machines, 3, -1)][:8]
    try:
        cluster(3, settings=application.SETTINGS)
        measure_throughput()
        grow(machines)
        measure_idle_cost(workers)
        measure_latency(workers)
    finally:
        rig("down")


if __name__ == "__main__":
    main(int(sys.argv[1]))
