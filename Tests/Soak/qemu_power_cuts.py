"""Kills QEMU at random moments of updates between versions 1 and 2, and then lets a trial boot hang.

usage: qemu_power_cuts.py SEED KILLS

A kill loses the guest's caches, but not the host's. The simulator covers torn and reordered writes.
"""

import collections
import json
import random
import subprocess
import sys
import threading
import time

from image_nodes import image
from nodes import ROOT, until
from releases import FOLDER, KEY, bundle, release

VM = str(ROOT / "compose" / "vm")
INSTALL = '. /usr/lib/os-release; martlet update install "/var/lib/from-$IMAGE_VERSION" --allow-downgrade'
# In its trial boot, PID 1 crashes and freezes. Only the watchdog can end that.
HANG = """
mkdir -p /etc/systemd/system.conf.d /etc/systemd/system/sysinit.target.wants
printf '[Manager]\\nRuntimeWatchdogSec=30s\\n' >/etc/systemd/system.conf.d/60-short.conf
cat >/etc/systemd/system/hang.service <<UNIT
[Unit]
DefaultDependencies=no
Before=sysinit.target
ConditionPathExists=/efi/loader/entries/martlet-b+0-1.conf
[Service]
Type=oneshot
ExecStart=/bin/sh -c 'grep -qx a /run/martlet-boot/slot || kill -SEGV 1'
UNIT
ln -s ../hang.service /etc/systemd/system/sysinit.target.wants/
"""


def vm(*words, check=True, stdin=subprocess.DEVNULL):
    return subprocess.run([VM, *map(str, words)], stdin=stdin, stdout=subprocess.PIPE, text=True, check=check).stdout


def sh(script, check=True):
    return vm("exec", "n1", "sh", "-ec", script, check=check)


def settled():
    """The status, once the boot is confirmed."""

    def question():
        status = json.loads(sh("martlet update status --json", check=False) or "{}")
        return any(slot["running"] and slot["state"] == "good" for slot in status.get("slots", [])) and status

    return until("the boot is confirmed", question, patience=900)


def passive(status):
    return next(slot["state"] for slot in status["slots"] if not slot["running"])


def hang():
    """Returns how long the installation took."""
    began = time.monotonic()
    sh(INSTALL)
    seconds = time.monotonic() - began
    sh(f"{HANG}\ncd /efi/loader/entries; mv martlet-b+3.conf martlet-b+1.conf")
    boot = settled()["boot"]
    sh("martlet update reboot --yes", check=False)
    status = until("it is back", lambda: (now := settled())["boot"] != boot and now, patience=900)
    assert (status["version"], passive(status)) == ("1", "bad") and "Freezing execution" in vm("console", "n1"), status
    sh("rm /etc/systemd/system/sysinit.target.wants/hang.service /etc/systemd/system.conf.d/60-short.conf; sync")
    print("ok the watchdog ends a trial boot that hangs, and the machine falls back", flush=True)
    return seconds


def kill_during_update(delay):
    """Returns what the kill has left."""
    before = settled()
    script = f"{INSTALL}; martlet update reboot --yes"
    vm("exec", "n1", "systemd-run", "--quiet", "--no-block", "sh", "-ec", script.replace("$", "$$"))
    threading.Event().wait(delay)
    vm("crash", "n1")
    vm("start", "n1", check=False)
    after = settled()
    console = vm("console", "n1")
    assert "martlet-initrd:" not in console and "device-mapper: verity" not in console, console[-3000:]
    assert passive(after) != "bad" or passive(before) == "bad", after
    return "new version" if after["version"] != before["version"] else f"old version, other slot {passive(after)}"


def main(seed, kills):
    generator, outcomes = random.Random(seed), collections.Counter()
    vm("down")
    try:
        for old, new in ("12", "21"):
            release("delta", bundle(old), bundle(new), "--key", KEY, "--level", "1", "--output", FOLDER / old)
        (FOLDER / "config").write_text("#cloud-config\nhostname: n1\n")
        vm("up", "1", "--image", image("1"), "--config", FOLDER / "config")
        for old in "12":
            with open(FOLDER / old, "rb") as file:
                vm("exec", "n1", "sh", "-c", f"cat >/var/lib/from-{old}; sync", stdin=file)
        settled()
        # Half of the kills fall into the installation, the others into the reboot and the trial.
        installation = hang()
        for number in range(1, kills + 1):
            delay = generator.uniform(0, installation) if number % 2 else installation + generator.uniform(0, 45)
            outcome = kill_during_update(delay)
            outcomes[outcome] += 1
            print(f"ok kill {number} after {delay:.1f} s: {outcome}", flush=True)
        print(dict(outcomes))
    finally:
        vm("down")


if __name__ == "__main__":
    main(int(sys.argv[1]), int(sys.argv[2]))
