"""The machine n1 of compose/vm, for tests and benchmarks that act while it boots."""

import contextlib
import os
import pathlib
import shlex
import subprocess

from nodes import until
from qemu_power_cuts import VM, sh, vm

__all__ = ["MACHINES", "console", "monitor", "powered_on", "sh"]

MACHINES = pathlib.Path(os.environ["MARTLET_VM"])


@contextlib.contextmanager
def powered_on(disk, *options, qemu=""):
    """Yields the time at which QEMU was started. Nothing logs in to the machine unless the caller does."""
    record = MACHINES / "n1" / "pid"
    environment = os.environ | {"MARTLET_VM_QEMU": "\n".join(shlex.split(qemu))}
    vm("down")
    try:
        with subprocess.Popen([VM, "up", "1", "--image", disk, *options], env=environment) as up:
            until("QEMU starts", lambda: up.poll() is not None or (MACHINES / "n1" / "control.lock").exists(), 600)
            up.terminate()
        yield record.stat().st_mtime
    finally:
        vm("down")


def console():
    assert vm("list").endswith("on\n"), (MACHINES / "n1" / "qemu.log").read_text()
    log = MACHINES / "n1" / "console.log"
    return log.read_text(errors="replace") if log.exists() else ""


def monitor(command):
    (MACHINES / "n1" / "monitor.in").write_text(f"{command}\n")
