"""A machine in QEMU falls back, changes its kernel arguments and updates. Then it is killed during further updates.

usage: qemu_power_cuts.py SEED KILLS uefi|bios

After one more kill, the disk boots by the other firmware.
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
from releases import FOLDER, KEY, bundle, release, small_bundle

VM = str(ROOT / "compose" / "vm")
INSTALL = '. /usr/lib/os-release; martlet update install "/var/lib/from-$IMAGE_VERSION" --allow-downgrade'
ARGUMENT, ARGUMENTS_FILE = "soak.url=http://host/a?b;c", "/etc/martlet/kernel-arguments"
# In its trial boot, PID 1 crashes and freezes. Only the watchdog can end that.
HANG = """
mkdir -p /etc/systemd/system.conf.d /etc/systemd/system/sysinit.target.wants
printf '[Manager]\\nRuntimeWatchdogSec=30s\\n' >/etc/systemd/system.conf.d/60-short.conf
cat >/etc/systemd/system/hang.service <<UNIT
[Unit]
DefaultDependencies=no
Before=sysinit.target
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
        is_good = any(slot["running"] and slot["state"] == "good" for slot in status.get("slots", []))
        return is_good and status["activity"] != "verifying-boot" and status

    return until("the boot is confirmed", question, patience=900)


def passive(status):
    return next(slot["state"] for slot in status["slots"] if not slot["running"])


def reboot():
    """Returns the status after the next confirmed boot."""
    boot = settled()["boot"]
    sh("martlet update reboot --yes", check=False)
    return until("it is back", lambda: (now := settled())["boot"] != boot and now, patience=1800)


def hang():
    """Returns how long the installation took."""
    began = time.monotonic()
    sh(INSTALL)
    seconds = time.monotonic() - began
    sh(f"{HANG}\ncd /efi/loader/entries; mv martlet-b+3.conf martlet-b+1.conf")
    status = reboot()
    assert (status["version"], passive(status)) == ("1", "bad") and "Freezing execution" in vm("console", "n1"), status
    sh("rm /etc/systemd/system/sysinit.target.wants/hang.service /etc/systemd/system.conf.d/60-short.conf; sync")
    print("ok the watchdog ends a trial boot that hangs, and the machine falls back", flush=True)
    return seconds


def change_arguments():
    """The kernel panics with the second change."""
    sh(f"echo '{ARGUMENT}' >{ARGUMENTS_FILE}")
    reboot()
    sh(f"echo rdinit=/missing >{ARGUMENTS_FILE}")
    status = reboot()
    assert "kernel arguments (rdinit)" in status["failure"] and has_argument(), status
    sh(f"rm {ARGUMENTS_FILE}; sync")
    print("ok a kernel argument is kept, and a wrong one is undone", flush=True)


def has_argument():
    return ARGUMENT in sh("cat /proc/cmdline").split()


def refuse_a_release_that_needs_uefi():
    with open(small_bundle("3"), "rb") as file:
        vm("exec", "n1", "sh", "-c", "cat >/var/lib/uefi-only", stdin=file)
    assert "boots only by UEFI" in sh("! martlet update install /var/lib/uefi-only 2>&1")
    print("ok a release that boots only by UEFI is refused", flush=True)


def update():
    sh(INSTALL)
    status = reboot()
    assert (status["version"], passive(status)) == ("2", "good") and has_argument(), status
    print("ok the machine updates, and keeps its kernel argument", flush=True)


def kill_during_update(delay, firmware):
    """Returns what the kill has left."""
    before = settled()
    script = f"{INSTALL}; martlet update reboot --yes"
    vm("exec", "n1", "systemd-run", "--quiet", "--no-block", "sh", "-ec", script.replace("$", "$$"))
    threading.Event().wait(delay)
    vm("crash", "n1")
    vm("start", "n1", "--firmware", firmware, check=False)
    after = settled()
    assert has_argument() and ("efi" in sh("ls /sys/firmware").split()) == (firmware == "uefi")
    console = vm("console", "n1")
    assert "martlet-initrd:" not in console and "device-mapper: verity" not in console, console[-3000:]
    assert passive(after) != "bad" or passive(before) == "bad", after
    return "new version" if after["version"] != before["version"] else f"old version, other slot {passive(after)}"


def main(seed, kills, firmware):
    generator, outcomes = random.Random(seed), collections.Counter()
    vm("down")
    try:
        for old, new in ("12", "21"):
            release("delta", bundle(old), bundle(new), "--key", KEY, "--level", "1", "--output", FOLDER / old)
        (FOLDER / "config").write_text("#cloud-config\nhostname: n1\n")
        vm("up", "1", "--image", image("1"), "--config", FOLDER / "config", "--firmware", firmware)
        for old in "12":
            with open(FOLDER / old, "rb") as file:
                vm("exec", "n1", "sh", "-c", f"cat >/var/lib/from-{old}; sync", stdin=file)
        settled()
        assert int(sh("df --output=size --block-size=1G /var").split()[1]) > 5, "the state partition has not grown"
        if firmware == "bios":
            refuse_a_release_that_needs_uefi()
        installation = hang()
        change_arguments()
        update()
        # Half of the kills fall into the installation, the others into the reboot and the trial.
        for number in range(1, kills + 1):
            delay = generator.uniform(0, installation) if number % 2 else installation + generator.uniform(0, 45)
            outcome = kill_during_update(delay, firmware)
            outcomes[outcome] += 1
            print(f"ok kill {number} after {delay:.1f} s: {outcome}", flush=True)
        print(dict(outcomes))
        other = "uefi" if firmware == "bios" else "bios"
        print(f"ok a kill, then a boot by {other}: {kill_during_update(installation / 2, other)}", flush=True)
    finally:
        vm("down")


if __name__ == "__main__":
    main(int(sys.argv[1]), int(sys.argv[2]), sys.argv[3])
