"""Stock Debian machines of compose/vm, and a workstation that has only the kit, ssh and a builder."""

import functools
import os
import pathlib
import shlex
import subprocess

from nodes import ROOT, cached, until

VM = str(ROOT / "compose" / "vm")
MACHINES = pathlib.Path(os.environ["MARTLET_VM"])
WORKSTATION = MACHINES / ".workstation"
HOME = WORKSTATION / "root"
# Emulated CPUs are too slow for the usual timing.
SLOW_STORE = ["--store-option", "election-ms=4000", "--store-option", "heartbeat-ms=400"]
ENTER = """
mount --rbind "$0" "$0" && mount -t proc proc "$0/proc" && mount --rbind /dev "$0/dev" && mount --rbind /sys "$0/sys"
cd "$0" && mount --move . / && exec chroot . env -i HOME=/root \\
    PATH=/usr/local/bin:/usr/sbin:/usr/bin BUILDAH_ISOLATION=chroot sh -c 'cd ~/project && exec "$@"' sh "$@"
"""


def vm(*words, check=True, stdin=None):
    done = subprocess.run([VM, *map(str, words)], input=stdin or "", capture_output=True, text=True)
    assert done.returncode == 0 or not check, f"vm {words}: code {done.returncode}: {done.stderr}"
    return done


def sh(name, script, check=True):
    """As root, with the key of compose/vm."""
    return vm("exec", name, "sh", "-ec", script, check=check).stdout.strip()


def command(*words):
    """A command on the workstation."""
    return [VM, "outside", "unshare", "--mount", "sh", "-c", ENTER, str(WORKSTATION), *map(str, words)]


def run(*words, code=0):
    """`code` is the expected exit code; None for any."""
    done = subprocess.run(command(*words), input="", capture_output=True, text=True)
    assert code in (None, done.returncode), f"{words}: code {done.returncode}: {done.stdout}{done.stderr}"
    return done


martlet = functools.partial(run, "martlet")


def install_kit(kit):
    folder, name = os.path.split(kit)
    subprocess.run(["sha256sum", "--quiet", "--check", f"{name}.sha256"], cwd=folder, check=True)
    subprocess.run(["tar", "-x", "-f", kit, "-C", WORKSTATION / "opt"], check=True)
    program = f"/opt/{name.removesuffix('.tar.gz')}/martlet"
    subprocess.run(["ln", "-sf", program, WORKSTATION / "usr/local/bin"], check=True)


def make_workstation(kit):
    subprocess.run(["cp", "-a", f"{cached('workstation')}/root", WORKSTATION], check=True)
    for folder in (".ssh", "project"):
        (HOME / folder).mkdir()
    install_kit(kit)
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", "../.ssh/id_ed25519")
    # The default key exchange takes an emulated CPU seconds.
    (HOME / ".ssh" / "config").write_text("KexAlgorithms curve25519-sha256\n")


def rent(kit, *machines):
    """Boots n1, n2, … from pairs of a Debian release and a firmware. Root has the workstation's key."""
    vm("down")
    options = [
        ["--image", f"{cached(f'stock_debian {suite}')}/disk.raw", "--firmware", firmware, "--memory", "1536"]
        for suite, firmware in machines
    ]
    boots = [subprocess.Popen([VM, "up", "1", *options[0]])]
    for number, own in enumerate(options[1:], 2):
        until("the machine before it exists", lambda: (MACHINES / f"n{len(boots)}" / "pid").exists(), 120)
        boots.append(subprocess.Popen([VM, "add", f"n{number}", *own]))
    assert [boot.wait() for boot in boots] == [0] * len(boots)
    make_workstation(kit)
    key = shlex.quote((HOME / ".ssh" / "id_ed25519.pub").read_text().strip())
    with open(HOME / ".ssh" / "known_hosts", "w") as known:
        for number in range(1, len(machines) + 1):
            # Each host is known by another kind of key.
            host_key = f"/etc/ssh/ssh_host_{('ecdsa', 'ed25519')[number % 2]}_key.pub"
            print(
                f"10.99.0.{number}", sh(f"n{number}", f"echo {key} >>.ssh/authorized_keys; cat {host_key}"), file=known
            )


def cpu_seconds():
    """What the machines have used so far."""
    ticks = 0
    for record in MACHINES.glob("n*/pid"):
        fields = pathlib.Path("/proc", record.read_text().split()[0], "stat").read_text().rsplit(")", 1)[1].split()
        ticks += int(fields[11]) + int(fields[12])
    return ticks / os.sysconf("SC_CLK_TCK")
