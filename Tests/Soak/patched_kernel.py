"""A machine with 2 GiB in QEMU builds a release with another kernel and boots it, beside the sample application.

It prints the job's costs, and the latency of the application's requests in each phase.
"""

import json
import os
import signal
import statistics
import subprocess
import sys
import time

from application import SOURCE, Ledger
from compose_site import FILE, SHOP
from debian_archive import BRIDGE, Archive
from image_nodes import image, until
from patching import ALWAYS, builder, closed_window
from qemu_power_cuts import VM, settled, sh, vm
from releases import FOLDER, MARTLET

CLUSTER = FOLDER / "cluster"
LEDGER = Ledger(FOLDER / "ledger.jsonl")
# Seconds. An emulated CPU builds about 15 times more slowly.
PATIENCE = 7200
IDLE = 120
TIMINGS = ["--store-option=election-ms=2000", "--store-option=heartbeat-ms=200"]
CLI = ["outside", "env", f"MARTLET_CONFIG={CLUSTER}/config", MARTLET]
background = []


def query(*words):
    return json.loads(vm(*CLI, *words, "--json", check=False) or "{}")


def spawn(*words):
    command = [VM, "outside", sys.executable, *map(str, words)]
    background.append(subprocess.Popen(command, stderr=subprocess.DEVNULL, start_new_session=True))


def report(phase, began, ended):
    entries = [entry for entry in LEDGER.entries(began) if entry.time < ended]
    times = [entry.seconds * 1000 for entry in entries if entry.error is None]
    figures = f"median {statistics.median(times):.0f} ms, p99 {statistics.quantiles(times, n=100)[-1]:.0f} ms"
    print(f"{phase}, {ended - began:.0f} s: {len(entries)} requests, {len(entries) - len(times)} failed, {figures}")
    sys.stdout.flush()


def deploy():
    SHOP.prepare()
    (FILE.parent / ".env").unlink()
    FILE.write_text(FILE.read_text().replace("replicas: 3", "replicas: 1").replace("interval: 5s", "interval: 60s"))
    subprocess.check_output([MARTLET, "cluster", "init", CLUSTER, "--member=n1=10.99.0.1", "--no-install", *TIMINGS])
    vm("up", "1", "--image", image(), "--config", CLUSTER / "member.yaml", "--memory", "2048")
    settled()
    until("the machine is online", lambda: query("status").get("machines"), 900, pause=2)
    vm(*CLI, "compose", "-f", FILE, "up", "web", "--timeout", "30m")
    spawn(SOURCE / "client.py", "--domain", "shop.localhost", LEDGER.path, "10.99.0.1")
    LEDGER.path.with_suffix(".jsonl.light").touch()
    until("a row is acknowledged", lambda: any(entry.error is None for entry in LEDGER.entries()), 600, pause=5)


def build(archive):
    mirror = ["--mirror", f"http://{BRIDGE}:8070/debian", "--archive-key", archive.key]
    vm(*CLI, "update", "patches", "on", "--builder", builder(), "--window", closed_window(), *mirror)
    until("it builds", lambda: sh("journalctl -qu martlet-patch -g building", check=False), PATIENCE, pause=20)
    began = time.monotonic()
    sh("while systemctl --quiet is-active martlet-patch; do sleep 20; done")
    report("a build", began, time.monotonic())
    print(sh("journalctl -u martlet-patch -o short-monotonic; ls -l /var/lib/martlet/update/bundles"), flush=True)
    assert query("update", "patches")["next_version"] == "1-0.1"


def install():
    began = time.monotonic()
    vm(*CLI, "update", "patches", "on", "--window", ALWAYS)
    sh("until test -e /efi/loader/entries/martlet-b+3.conf; do sleep 1; done", check=False)
    report("the installation", began, time.monotonic())

    def ended():
        rollout = query("status").get("rollout") or {}
        return rollout.get("phase", "running") != "running" and rollout

    rollout = until("the rollout has ended", ended, PATIENCE, pause=10)
    assert (rollout["phase"], rollout["rolling_back"]) == ("finished", False), rollout


def main():
    archive = Archive(FOLDER / "archive", image())
    kernel = archive.update_kernel()
    deploy()
    spawn("-m", "http.server", "--bind", BRIDGE, "--directory", archive.folder, 8070)
    assert sh("uname -r").strip() != kernel
    began = time.monotonic()
    until("the idle time is measured", lambda: time.monotonic() > began + IDLE, 2 * IDLE, pause=5)
    report("idle", began, time.monotonic())
    build(archive)
    install()
    assert sh("uname -r; . /etc/os-release; echo $VERSION_ID").split() == [kernel, "1-0.1"]
    site = ["--insecure", "--connect-to", "::10.99.0.1:", "https://shop.localhost/rows"]
    LEDGER.compare(lambda: json.loads(vm("outside", "curl", "-fsS", "--noproxy", "*", *site))).check()
    print(f"ok the machine runs the kernel {kernel} of a release that it has built, and has every row", flush=True)


try:
    main()
finally:
    for process in background:
        os.killpg(process.pid, signal.SIGKILL)
    vm("down")
