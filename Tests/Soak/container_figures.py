"""Benchmarks of containers and of the dashboard on the rig; see docs/reference/benchmarks.md."""

import json
import statistics

from browser import curl
from container_images import PROBE, install, save, start
from image_nodes import node, rig, until, write
from releases import MARTLET, bundle, martlet, query, sh

ROUNDS = 20
# Runs in a unit, where the output goes to the journal.
TIMER = f"""
for round in $(seq {ROUNDS}); do for tool in docker podman; do
    began=$(date +%s%N); $tool run --rm {PROBE} true; echo $tool $(($(date +%s%N) - began)) >>/run/times
done; done
"""
ROUTES = ["overview", "machines", "clients", "clients?search=load-99", "units", "releases", "events"]


def start_times():
    write("n1", "/run/timer", TIMER)
    node("n1", "systemd-run", "--wait", "sh", "/run/timer")
    rows = [line.split() for line in sh("n1", "cat /run/times").splitlines()]
    docker, podman = (statistics.median(int(n) / 1e6 for t, n in rows if t == tool) for tool in ("docker", "podman"))
    print(f"run --rm true, median of {ROUNDS}: docker {docker:.0f} ms, podman {podman:.0f} ms: {docker / podman:.2f}x")


def confined_start_times():
    """Both have a volume, and take turns."""
    martlet("compose", "confine", "confined")
    units = {project: f"{project}:idle.service" for project in ("confined", "ordinary")}
    for project in units:
        text = f"[Container]\nImage={PROBE}\nExec=sleep 999\nStopSignal=SIGKILL\nVolume={project}_data:/data\n"
        martlet("unit", "start", "--namespace", project, save("idle.container", text))
    script = f"""for round in $(seq {ROUNDS}); do for unit in {" ".join(units.values())}; do
        systemctl stop $unit; systemctl reset-failed $unit || :
        began=$(date +%s%N); systemctl start $unit; echo $unit $(($(date +%s%N) - began)); done; done"""
    rows = [line.split() for line in sh("n1", script).splitlines()]
    confined, ordinary = (statistics.median(int(n) / 1e6 for u, n in rows if u == unit) for unit in units.values())
    times = f"confined {confined:.0f} ms, ordinary {ordinary:.0f} ms"
    print(f"start of a unit, median of {ROUNDS}: {times}: {confined / ordinary:.2f}x")
    martlet("unit", "destroy", "--yes", *units.values())


def resident_memory():
    for tool in ("docker", "podman"):
        install("n1", f"{tool}-idle.service", f"[Service]\nExecStart={tool} run --rm --name {tool} {PROBE} sleep 999\n")
        node("n1", "systemctl", "start", f"{tool}-idle")
        until("it runs", lambda tool=tool: node("n1", "podman", "exec", tool, "true", check=False).returncode == 0)
        script = f"""for pid in $(cat /sys/fs/cgroup/system.slice/{tool}-idle.service/cgroup.procs); do
            echo $(cat /proc/$pid/comm) $(awk '/^Pss:/ {{print $2}}' /proc/$pid/smaps_rollup); done"""
        rows = [line.split() for line in sh("n1", script).splitlines() if not line.startswith("sleep")]
        print(f"beside a container of {tool} run: {sum(int(size) for _, size in rows) / 1024:.1f} MiB PSS {rows}")


def dashboard():
    settings = save("open.yaml", "#cloud-config\nmartlet: {firewall: {open: [2388, 2389]}}\n")
    martlet("provision", "apply", settings, "--machines", "all", "--soak", "1s")
    write("n1", "/etc/martlet/update-server.conf", "dashboard = 10.99.0.1\n")
    node("n1", "systemctl", "start", "martlet-update-server")
    martlet("update-server", "add-release", bundle("1"), "--url", "http://10.99.0.254/")
    martlet("update-server", "set-channel", "stable", "1")
    martlet("update-server", "set-group", "stable", "--channel", "stable")
    rig("outside", f"{MARTLET}-load", "omaha", "--host", "10.99.0.1", "--machines", "10000")
    base, ticket = query("dashboard", "--no-browser")["url"].split("#ticket=")
    token = json.loads(curl(f"{base}api/session", "-k", "--json", json.dumps({"ticket": ticket}))[1])["token"]
    options = ["-fsk", "-H", f"Authorization: Bearer {token}"]
    assert json.loads(curl(f"{base}api/clients", *options)[1])["total"] == 10_000
    for route in ROUTES:
        words = ("outside", "curl", *options, "-o", "/dev/null", "-w", "%{time_total}", f"{base}api/{route}")
        slowest = max(float(rig(*words).stdout) for _ in range(10))
        print(f"{route}: slowest of 10 with 10,000 machines: {slowest * 1e3:.0f} ms")


try:
    start(1)
    node("n1", "podman", "pull", PROBE)
    start_times()
    confined_start_times()
    resident_memory()
    dashboard()
finally:
    rig("down")
