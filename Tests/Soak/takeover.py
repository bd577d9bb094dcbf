"""takeover.py KIT [--keep] [TEST …]: Debian machines in QEMU become a cluster, and serve the sample application.

n1 is Debian 13 by BIOS, with a static address and a gateway outside its prefix. n2 is Debian 12 by UEFI, with a
user who needs sudo. n3 is Debian 13 by UEFI, and refuses kexec. The tests run in order.
"""

import json
import os
import shutil
import signal
import subprocess
import sys
import time

import acme
from application import SOURCE
from compose_site import DOMAIN, SHOP
from nodes import collect, needs, run_tests, select, until
from rented_machines import HOME, MACHINES, SLOW_STORE, VM, WORKSTATION, command, martlet, rent, run, sh, vm

# isort: split
# nodes.py has put its folder on the path.
from manual_pages import Pending

HOSTS = ["root@10.99.0.1", "admin@10.99.0.2", "root@10.99.0.3"]
CREATE = ["cluster", "create", *HOSTS, *SLOW_STORE, "--yes"]
STATIC = """
ifdown eth0
cat >/etc/network/interfaces <<TEXT
auto lo eth0
iface lo inet loopback
iface eth0 inet static
    address 10.99.0.1/32
    post-up ip route add default via 10.98.0.254 dev eth0 onlink
    post-up ip route add 192.0.2.0/24 via 10.98.0.254 dev eth0 onlink metric 7
TEXT
rm /etc/resolv.conf; printf 'nameserver 10.98.0.254\\nsearch example.test\\n' >/etc/resolv.conf
ifup eth0
"""
ADMIN = """
useradd --create-home admin; echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin
install -d -o admin /home/admin/.ssh; tail -n 1 .ssh/authorized_keys >/home/admin/.ssh/authorized_keys
"""
SERVERS = []
# What the killed commands have printed. Only the first of them finds the old system on every machine.
SAID = []


def ssh(host, script):
    return run("ssh", "-o", "BatchMode=yes", host, script, code=None).stdout.strip()


def boots(name):
    """Counts the boots by UEFI. SSH cannot tell of a reboot: an attempt to connect may outlast it."""
    return (MACHINES / name / "console.log").read_bytes().count(b"BdsDxe: starting")


def setup(kit):
    rent(kit, ("trixie", "bios"), ("bookworm", "uefi"), ("trixie", "uefi"))
    vm("outside", "ip", "address", "add", "10.98.0.254/32", "dev", "br0")
    vm("outside", "sysctl", "-qw", "net.ipv4.ip_forward=1")
    sh("n1", "hostnamectl hostname alder.example.test")
    vm("exec", "n1", "systemd-run", "--wait", "sh", "-ec", STATIC)
    sh("n2", ADMIN)
    sh("n3", "echo kernel.kexec_load_disabled=1 >/etc/sysctl.d/kexec.conf; systemctl restart systemd-sysctl")


def interrupt(at, when=lambda: True):
    """Kills the command and its ssh when a machine has reached this step."""
    words = command("martlet", *CREATE)
    with subprocess.Popen(
        words, stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, start_new_session=True
    ) as cli:
        for line in cli.stderr:
            print(line, end="", flush=True)
            SAID.append(line)
            if f": {at}" in line:
                until("the step has had its effect", when, 300, pause=2)
                os.killpg(cli.pid, signal.SIGKILL)
                return
    raise AssertionError(f"it has ended before '{at}'")


def test_a_failed_check_changes_nothing_anywhere():
    sh("n3", "ip link add tunnel type dummy; ip address add 10.97.0.3/32 dev tunnel")
    vm("outside", "ip", "route", "add", "10.97.0.3", "via", "10.99.0.3")
    (HOME / ".ssh" / "config").write_text(
        (HOME / ".ssh" / "config").read_text() + "Host 10.97.0.3\n HostKeyAlias 10.99.0.3\n"
    )
    said = martlet("cluster", "create", *HOSTS[:2], "root@10.97.0.3", "root@10.99.0.9", "--yes", code=1).stderr
    assert "on a tunnel" in said and "No route to host" in said and "nothing was changed" in said, said
    assert not any(sh(name, "ls -d /var/lib/martlet* || :") for name in ("n1", "n2", "n3"))
    assert not (HOME / "martlet-cluster").exists()


def test_a_reboot_from_memory_returns_to_the_old_system():
    interrupt("copying the release")
    interrupt("starting Martlet from memory, by GRUB")
    before = boots("n3")
    interrupt("starting Martlet from memory, by GRUB", when=lambda: boots("n3") > before)
    until("n3 runs from memory", lambda: "martlet.takeover" in ssh(HOSTS[2], "cat /proc/cmdline"), 900, pause=5)
    vm("crash", "n3")
    vm("start", "n3")
    assert "Debian" in sh("n3", "grep PRETTY_NAME /etc/os-release")


def test_the_command_is_killed_at_each_step_and_run_again():
    for step in ("writing its disk", "booting from its disk", "joining"):
        interrupt(step)
    done = martlet(*CREATE)
    print(done.stderr + done.stdout, flush=True)
    assert "The cluster is healthy, with 3 machines" in done.stdout
    guide = Pending("debian").take("cluster", "create")
    assert guide.commands()[0].line == f"martlet cluster create {' '.join(HOSTS)}".replace("10.99.0.", "192.0.2.")
    guide.run(lambda *_: "".join([*SAID, done.stderr, done.stdout]).replace("10.99.0.", "192.0.2."))
    assert len(json.loads(martlet("store", "member", "list", "--json").stdout)["members"]) == 3


@needs(test_the_command_is_killed_at_each_step_and_run_again)
def test_the_machines_keep_their_names_keys_and_network():
    logins = ["root@10.99.0.1", "core@10.99.0.2", "core@10.99.0.3"]
    assert [ssh(host, "hostname") for host in logins] == ["alder.example.test", "debian", "debian-2"]
    assert [ssh(host, "ls -d /sys/firmware/efi") != "" for host in logins] == [False, True, True]
    network = ssh(logins[0], "ip -brief address; ip route; cat /etc/resolv.conf")
    kept = [
        "10.99.0.1/32",
        "default via 10.98.0.254",
        "192.0.2.0/24 via 10.98.0.254",
        "nameserver 10.98.0.254",
        "example.test",
    ]
    assert all(words in network for words in kept), network
    assert ssh(logins[0], "cat /proc/sys/net/ipv4/conf/martlet0/forwarding") == "1"


def outside(verb, *words, check=True):
    """The verbs of the rig that acme.py uses."""
    if verb == "spawn":
        return SERVERS.append(subprocess.Popen([VM, "outside", *words], stdout=subprocess.DEVNULL))
    return vm("outside", *words, check=check)


@needs(test_the_command_is_killed_at_each_step_and_run_again)
def test_it_serves_the_sample_application():
    project = HOME / "project"
    subprocess.run([SOURCE / "prepare", project], check=True)
    (project / ".env").write_text(f"DOMAIN={DOMAIN}\n")

    def configure(*words):
        shutil.copy(acme.SERVER, WORKSTATION / "tmp/ca.pem")
        martlet(*words[:-1], "/tmp/ca.pem", "--timeout", "60s")

    acme.rig, acme.martlet = outside, configure
    acme.start()
    began = time.monotonic()
    done = martlet("compose", "up", "--timeout", "30m")
    print(f"{done.stderr}{done.stdout}'compose up' took {time.monotonic() - began:.0f} s", flush=True)
    for number in (1, 2, 3):
        until(
            "it is served", lambda at=f"10.99.0.{number}": SHOP.greeting in acme.curl(f"https://{DOMAIN}/", at).stdout
        )


def main():
    names = [word for word in sys.argv[2:] if word != "--keep"]
    try:
        setup(sys.argv[1])
        sys.exit(run_tests(select(collect(globals()), names), on_failure=lambda: sys.exit(1)))
    finally:
        for server in SERVERS:
            server.terminate()
        if "--keep" not in sys.argv:
            vm("down")


if __name__ == "__main__":
    main()
