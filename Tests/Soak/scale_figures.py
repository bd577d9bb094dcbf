"""Times a large cluster on the rig: joining, starting ten units for each machine, and an OS rollout under load.

usage: scale_figures.py MACHINES [--start-only]

The rollout of all machines goes from version 1 to 2. Eight machines then return to version 1 with `--parallel 1`, which
is the same work for each: it fetches a delta, installs it, is drained and reboots.
"""

import collections
import dataclasses
import json
import shutil
import subprocess
import sys
import time

from image_nodes import add, rig, until
from network_figures import measure_latency
from nodes import rig_folder
from releases import FOLDER, MARTLET, bundle, cluster, command, delta, martlet, query, sh
from web_traffic import conditions, requests_from, start_service

MEMBERS = 3
# One more worker, whose route the load uses. It is cordoned, and no rollout includes it.
CLIENT = "client"
UNITS_PER_MACHINE = 10
REQUESTS_PER_SECOND = 100
# The machines of the rollout with `--parallel 1`. The first two are its canaries.
SAMPLE, CANARIES = 8, 2
# In bytes: a node's journal and other state, and what a member's store needs beyond that.
NODE_STATE, STORE_STATE = 48 << 20, 512 << 20
# In seconds.
PATIENCE, ROLLOUT_LIMIT, POLL_INTERVAL = 600, 3600, 2
BEGAN = time.monotonic()


@dataclasses.dataclass
class Rollout:
    seconds: float
    # When each wave was first seen, in seconds since the start, by its number.
    waves: dict[int, float]
    requests: int
    failures: list[str]

    def __str__(self) -> str:
        load = f"{len(self.failures)} of {self.requests} requests failed"
        causes = "".join(f"\n    {count} × {error}" for error, count in collections.Counter(self.failures).items())
        return f"{self.seconds:.0f} s, {max(self.waves)} waves, {load}{causes}"

    def extrapolated(self, machines: int) -> float:
        """For a rollout of SAMPLE machines, one at a time. The upload, the canaries and their soak count once."""
        canaries = min(began for wave, began in self.waves.items() if wave > CANARIES)
        return canaries + (self.seconds - canaries) / (SAMPLE - CANARIES) * (machines - CANARIES)


def progress(text: str) -> None:
    minutes, seconds = divmod(int(time.monotonic() - BEGAN), 60)
    print(f"[{minutes}:{seconds:02}] {text}", file=sys.stderr, flush=True)


def require_space(nodes: int) -> None:
    """Each node fills both slots and keeps the deltas. Only the machines that get an upload keep a full bundle."""
    inspected = subprocess.check_output([MARTLET, "release", "inspect", bundle("2"), "--json"])
    slot = sum(part["size"] for part in json.loads(inspected)["parts"])
    deltas = delta("1", "2").stat().st_size + delta("2", "1").stat().st_size
    shared = slot + MEMBERS * STORE_STATE + 2 * bundle("2").stat().st_size
    needed = nodes * (2 * slot + deltas + NODE_STATE) + shared
    free = shutil.disk_usage(rig_folder().parent).free
    sizes = f"{nodes} nodes need {needed / 1e9:.1f} GB in '{rig_folder()}', and {free / 1e9:.1f} GB are free"
    if free < needed:
        sys.exit(f"scale: {sizes}. Free some space, or lower --machines.")
    progress(sizes)


def await_machines(count: int) -> None:
    def have_reported() -> bool:
        return (query("status") or {}).get("versions") == {"1": count}

    until(f"{count} machines have reported their version", have_reported, PATIENCE)


def join(names: list[str], has_network: bool) -> float:
    """Returns the time from the creation of the first worker until the last has reported its version."""
    shutil.rmtree(FOLDER / "cluster", ignore_errors=True)
    cluster(MEMBERS, settings=[] if has_network else ["network: false", "firewall: false"])
    config = (FOLDER / "cluster" / "worker.yaml").read_text()
    if not has_network:
        config = config.replace("  network: true\n  firewall: true\n", "")
    began = time.monotonic()
    for count, name in enumerate(names[MEMBERS:], MEMBERS + 1):
        add(name, config)
        if count % 8 == 0:
            progress(f"{count} of {len(names)} machines have booted")
    await_machines(len(names))
    seconds = time.monotonic() - began
    add(CLIENT, config)
    await_machines(len(names) + 1)
    martlet("machine", "cordon", CLIENT)
    if has_network:
        until("all have tunnels", lambda: len(sh("n1", "wg show martlet0 peers").split()) == len(names), PATIENCE)
        martlet("isolation", "on", "--timeout", f"{PATIENCE}s")
    return seconds


def start_units(count: int) -> float:
    """`unit start` returns when every instance is active. Every machine has to learn of each."""
    path = FOLDER / "idle@.service"
    service = "[X-Service]\nPort=auto\nCheck=none\nDrain=0"
    path.write_text(f"[Service]\nExecStart=/bin/sleep infinity\n{service}\n[X-Martlet]\nCount={count}\n")
    began = time.monotonic()
    martlet("unit", "start", path, "--timeout", f"{PATIENCE}s")
    return time.monotonic() - began


def start_web(names: list[str]) -> None:
    progress("starting the web service")
    # The unit's port is 808%i, which allows nine instances.
    count = min(9, len(names) // 2)
    start_service(names)
    martlet("unit", "scale", "web@.service", count)
    until("web is healthy", lambda: conditions("web") == ["well"] * count)


def choose_sample(names: list[str]) -> list[str]:
    """A follower, and the workers whose number of units is nearest to the average, which a rollout leaves uneven."""
    units = collections.Counter(place["machine"] for row in query("unit", "list") for place in row["machines"])
    workers = sorted(names[MEMBERS:], key=lambda name: abs(units[name] - UNITS_PER_MACHINE))
    leader = until("the store has a leader", lambda: (query("status") or {}).get("leader_name"))
    sample = [next(name for name in names[:MEMBERS] if name != leader), *workers[: SAMPLE - 1]]
    progress("the sample, with each machine's units: " + ", ".join(f"{name} ({units[name]})" for name in sample))
    return sample


def roll_out(old: str, new: str, names: list[str], *options: str) -> Rollout:
    """Updates these machines under load. The time includes the upload of the bundle and the delta."""
    others = [name for line in rig("list").stdout.splitlines() if (name := line.split()[0]) not in names]
    flags = [*options, *(f"--skip={name}" for name in others)]
    plan = query("update", "plan", bundle(new), *flags)
    progress(f"version {new} for {len(names)} machines: {plan['waves']} waves, about {plan['estimated_seconds']} s")
    waves: dict[int, float] = {}

    def has_ended() -> bool:
        status = query("status") or {}
        rollout = status.get("rollout") or {}
        if rollout.get("version") == new and (wave := rollout["wave"]) and wave not in waves:
            waves[wave] = time.monotonic() - began
            progress(f"wave {wave} has begun; machines by version: {status['versions']}")
        return cli.poll() is not None

    start = command("update", "rollout", bundle(new), delta(old, new), *flags, "--yes", f"--timeout={ROLLOUT_LIMIT}s")
    log = rig_folder().with_name(f"scale-rollout-{new}.log")
    with log.open("w") as output, requests_from(CLIENT, REQUESTS_PER_SECOND) as traffic:
        began = time.monotonic()
        cli = subprocess.Popen(start, stdout=output, stderr=subprocess.STDOUT)
        until("the rollout has ended", has_ended, ROLLOUT_LIMIT + PATIENCE, pause=POLL_INTERVAL)
        seconds = time.monotonic() - began
    assert cli.returncode == 0, f"the rollout failed; '{log}' ends with:\n{log.read_text()[-2000:]}"
    versions = {row["machine"]: row["version"] for row in query("machine", "list")}
    assert all(versions[name] == new for name in names), versions
    return Rollout(seconds, waves, traffic["requests"], traffic["failures"])


def measure_start(names: list[str], has_network: bool) -> float:
    units = len(names) * UNITS_PER_MACHINE
    title = "with the network and isolation" if has_network else "without the network"
    print(f"{title}: {len(names) - MEMBERS} workers joined in {join(names, has_network):.0f} s", flush=True)
    seconds = start_units(units)
    print(f"{title}: {units} units started in {seconds:.1f} s", flush=True)
    return seconds


def measure(machines: int, has_rollouts: bool) -> None:
    names = [f"n{number}" for number in range(1, machines + 1)]
    without = measure_start(names, has_network=False)
    rig("down")
    print(f"the start takes {measure_start(names, has_network=True) / without:.2f} of the time without", flush=True)
    measure_latency(names[MEMBERS:][::-1])
    if not has_rollouts:
        return
    start_web(names)
    whole = roll_out("1", "2", names)
    print(f"OS rollout of {machines} machines: {whole}", flush=True)
    sample = roll_out("2", "1", choose_sample(names), "--parallel=1", "--allow-downgrade")
    print(f"OS rollout of {SAMPLE} machines with --parallel 1: {sample}")
    serial = sample.extrapolated(machines)
    print(f"--parallel 1, extrapolated to {machines} machines: {serial:.0f} s")
    print(f"the default takes {whole.seconds / serial:.2f} of that time", flush=True)


def main(machines: int, has_rollouts: bool) -> None:
    # A rig that an interrupted run has left would count against the free space.
    rig("down")
    if has_rollouts:
        progress("building the images and their deltas")
        require_space(machines + 1)
    try:
        measure(machines, has_rollouts)
    finally:
        progress("taking the rig down")
        rig("down")


if __name__ == "__main__":
    main(int(sys.argv[1]), "--start-only" not in sys.argv)
