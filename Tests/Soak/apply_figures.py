"""Time and memory of installations on a rig node beside dd, and the store's write latency during automatic ones."""

import time

from automatic_installation import RESET, Machine
from image_nodes import main
from nodes import RIG
from releases import bundle, cluster, delta, martlet, query

N1 = ("--address", "10.99.0.1")
SLOT = "/dev/disk/by-partlabel/martlet-root-"


def timed(action):
    began = time.monotonic()
    action()
    return time.monotonic() - began


def test_figures():
    cluster(1)
    machine = Machine(RIG, rate=500)
    mebibytes = (query("release", "inspect", bundle("2"))["parts"][0]["size"] >> 20) + 1
    copy = f"dd if={SLOT}a of={SLOT}b bs=1M count={mebibytes} conv=notrunc,fsync status=none"
    machine.sh(copy)
    print(f"dd of {mebibytes} MiB: {timed(lambda: machine.sh(copy)):.2f} s")
    for name, path in (("delta", delta()), ("full bundle", bundle("2"))):
        machine.sh(RESET)
        seconds = timed(lambda path=path: martlet("update", "install", path, *N1))
        print(f"update install, {name}: {seconds:.2f} s, peak resident memory {machine.peak_memory():.1f} MiB")
    machine.offer(bundle("2"))
    machine.report_time("full bundle")
    machine.report_latency(rounds=3)
    machine.offer(delta(), ".from-1")
    machine.report_time("delta")


main(__doc__, globals())
