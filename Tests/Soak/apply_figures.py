"""Time and memory of an installation on a rig node beside dd, and the store's write latency meanwhile."""

import json
import pathlib
import subprocess
import time

from image_nodes import image, main
from nodes import RIG
from releases import FOLDER, MARTLET, bundle, cluster, configure, delta, martlet, query, sh

N1 = ("--address", "10.99.0.1")
SLOT = "/dev/disk/by-partlabel/martlet-root-"


def timed(action):
    began = time.monotonic()
    action()
    return time.monotonic() - began


def peak_memory():
    status = sh("n1", "cat /proc/$(systemctl show -P MainPID martlet-update)/status")
    return next(int(line.split()[1]) for line in status.splitlines() if line.startswith("VmHWM")) / 1024


def start_load():
    pki = FOLDER / "cluster" / "pki"
    tls = ["--ca", pki / "ca.crt", "--cert", pki / "client-root.crt", "--key", pki / "client-root.key"]
    load = [pathlib.Path(MARTLET).with_name("martlet-load"), "put", "--host", "10.99.0.1:2390", *tls]
    return subprocess.Popen([RIG, "outside", *load, "--rate", "500", "--json"], stdout=subprocess.PIPE)


def p99(load):
    return json.loads(load.communicate()[0].splitlines()[-1])["p99_ms"]


def test_figures():
    cluster(1)
    image("2")
    mebibytes = (query("release", "inspect", bundle("2"))["parts"][0]["size"] >> 20) + 1
    copy = f"dd if={SLOT}a of={SLOT}b bs=1M count={mebibytes} conv=notrunc,fsync status=none"
    sh("n1", copy)
    print(f"dd of {mebibytes} MiB: {timed(lambda: sh('n1', copy)):.2f} s")
    for name, path in (("delta", delta()), ("full bundle", bundle("2"))):
        configure("n1", "")
        seconds = timed(lambda path=path: martlet("update", "install", path, *N1))
        print(f"{name}: {seconds:.2f} s, peak resident memory {peak_memory():.1f} MiB")
    idle, load = p99(start_load()), start_load()
    while load.poll() is None:
        martlet("update", "install", delta(), *N1)
    print(f"p99 of 500 puts a second: {idle} ms idle, {p99(load)} ms during installations without a pause")


main(__doc__, globals())
