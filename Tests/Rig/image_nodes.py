"""Helpers for tests on nodes that boot the image.

A test file defines functions named test_*, and ends with `main(__doc__, globals())`. The tests run
in the order of the file. They call `up` themselves, or share a rig that `main(..., setup=...)` starts,
or name one of clusters.py, which other files use too.
"""

import functools
import subprocess
import tempfile
from contextlib import contextmanager

from nodes import ROOT, destructive, needs, node, rig, slow, until, write
from nodes import run_file as main

__all__ = ["add", "boot_id", "image", "main", "node", "reboot", "rig", "slot", "slow", "until", "up", "write"]
__all__ += ["destructive", "needs"]


@functools.cache
def image(version="1", *options):
    """The path of a test image's .raw file; `options` go to compose/image."""
    command = [ROOT / "compose" / "parts" / "images" / "test-image", version, *options]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()


@contextmanager
def config_option(text):
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        file.write(text or "")
        file.flush()
        yield [] if text is None else ["--config", file.name]


def up(count=1, config=None):
    """Replaces the rig with new nodes n1, n2, ...; `config` is the text of their cloud-config."""
    raw = image()
    rig("down")
    with config_option(config) as option:
        rig("up", str(count), "--image", raw, *option)


def add(name, config=None):
    with config_option(config) as option:
        rig("add", name, *option)


def boot_id(name):
    """Empty when the node went down during the question."""
    return node(name, "cat", "/proc/sys/kernel/random/boot_id", check=False).stdout.strip()


def slot(name):
    return node(name, "cat", "/run/martlet-boot/slot").stdout.strip()


def reboot(name, *command):
    """Runs a command that reboots the node, and waits until its systemd has prepared the file systems again."""
    before = until(f"'{name}' is up", lambda: boot_id(name))
    node(name, *(command or ("systemctl", "reboot")), check=False)
    until(f"'{name}' has rebooted", lambda: boot_id(name) not in ("", before))
    # Until then, systemd-tmpfiles may delete what a command puts in /tmp and /var/tmp.
    is_initialised = ("systemctl", "is-active", "sysinit.target")
    until(f"'{name}' is initialised", lambda: node(name, *is_initialised, check=False).returncode == 0)
