"""The store's write latency during an automatic installation in QEMU, where cgroup weights apply."""

import subprocess

from automatic_installation import Machine
from image_nodes import image
from nodes import until
from qemu_power_cuts import VM, settled, vm
from releases import FOLDER, MARTLET, bundle


def is_healthy():
    status = [VM, "outside", MARTLET, "--config", FOLDER / "cluster" / "config", "status"]
    return subprocess.run(status, capture_output=True, check=False).returncode == 0


def member_config():
    init = [MARTLET, "cluster", "init", FOLDER / "cluster", "--member=n1=10.99.0.1", "--no-install"]
    subprocess.run(init, check=True, capture_output=True)
    return FOLDER / "cluster" / "member.yaml"


def main():
    update = bundle("2")
    vm("down")
    try:
        vm("up", "1", "--image", image("1"), "--config", member_config())
        until("the cluster is healthy", is_healthy, patience=900)
        settled()
        # An emulated processor does not keep up with the rig's rate.
        machine = Machine(VM, rate=100)
        machine.offer(update)
        machine.report_latency(rounds=1)
    finally:
        vm("down")


if __name__ == "__main__":
    main()
