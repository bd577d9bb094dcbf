"""Nodes that run the image without a cluster, for an operator who reaches them with the real ssh.

The operator's home is FOLDER, and the cluster's folder is that of releases.py.
"""

import os
import subprocess

import image_nodes
from image_nodes import rig, until
from releases import FOLDER, MARTLET, sh

KEY = FOLDER / "id_ed25519"
# Their cloud-config must outlast the join.
OWN_FILE = "/etc/own-setting"


def prepare_ssh():
    """ssh reads the files of the real home, so one before it in PATH names others."""
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", KEY], check=True)
    options = f"-F /dev/null -i {KEY} -o UserKnownHostsFile={FOLDER}/known_hosts -o StrictHostKeyChecking=accept-new"
    wrapper = FOLDER / "bin" / "ssh"
    wrapper.parent.mkdir()
    wrapper.write_text(f'#!/bin/sh\nexec /usr/bin/ssh {options} "$@"\n')
    wrapper.chmod(0o755)
    os.environ["PATH"] = f"{wrapper.parent}:{os.environ['PATH']}"


def own_config():
    key = KEY.with_suffix(".pub").read_text().strip()
    return f"#cloud-config\nssh_authorized_keys: [{key}]\nwrite_files: [{{path: {OWN_FILE}, content: kept}}]\n"


def boot(count, more=""):
    """`more` has further keys for their cloud-config."""
    prepare_ssh()
    image_nodes.up(count, own_config() + more)
    rig(
        "outside",
        "sysctl",
        "-qw",
        "net.ipv4.ip_forward=1",
        *(f"net.ipv4.conf.{link}.send_redirects=0" for link in ("all", "br0")),
    )


def move(name, network):
    """Puts a node on a /24 that only the bridge's router leads to, and returns its address there."""
    address, router = f"{network}.{name[1:]}", f"{network}.254"
    rig("outside", "ip", "address", "replace", f"{router}/24", "dev", "br0")
    until(f"{name} has booted", lambda: sh(name, "systemctl is-system-running || :") in ("running", "degraded"))
    sh(name, f"ip address flush eth0; ip address add {address}/24 dev eth0; ip route add default via {router}")
    return address


def command(*words, variables=()):
    """The CLI with the installed credentials."""
    return [image_nodes.ROOT / "compose/rig", "outside", "env", f"HOME={FOLDER}", *variables, MARTLET, *map(str, words)]


def operator(*words, code=0, variables=()):
    """`code` is the expected exit code; None for any."""
    done = rig(*command(*words, variables=variables)[1:], check=False)
    assert code in (None, done.returncode), f"{words}: code {done.returncode}: {done.stdout}{done.stderr}"
    return done


def create(*hosts):
    return operator("cluster", "create", *hosts, "--dir", FOLDER / "cluster", "--yes")
