"""Boots one machine of a platform, and runs a shell or a command on its provider's network until that ends."""

import argparse
import os
import pathlib
import subprocess
import sys

from machine import Machine, new_cluster
from nodes import rig
from profiles import PROFILES
from provider_network import MACS, NAME_SERVER, PRIVATE, ROUTER
from releases import FOLDER, MARTLET

NETWORK = f"The machine is {PRIVATE}/24, its router {ROUTER} and its name server {NAME_SERVER}. Its cards are {MACS}."
HINTS = """\
  tail -f $MACHINE/console.log
  ssh -F $MACHINE/ssh-config machine
  socat - UNIX:$MACHINE/shell           # a root shell that needs no network
  socat - UNIX:$MACHINE/monitor         # QEMU's monitor
  martlet machine list"""


def parse_flags():
    parser = argparse.ArgumentParser(prog="Tests/Platforms/run up", description=__doc__, epilog=NETWORK)
    parser.add_argument("profile", choices=PROFILES)
    parser.add_argument("--user-data", type=argparse.FileType("rb"), metavar="FILE", help="default: a worker's")
    parser.add_argument("--network", type=argparse.FileType(), metavar="FILE", help="in the platform's own format")
    parser.add_argument("--command", help="a shell command to run in place of the interactive shell")
    flags = parser.parse_args()
    if flags.network and flags.profile in ("aws", "gce", "azure"):
        parser.error(f"'{flags.profile}' has no network settings: it uses DHCP")
    return flags


def visit(flags):
    worker = new_cluster().encode()
    user_data = flags.user_data.read() if flags.user_data else worker
    with Machine(flags.profile, user_data, flags.network and flags.network.read()) as machine:
        variables = {
            "MACHINE": str(machine.folder),
            "MARTLET_CONFIG": str(FOLDER / "cluster" / "config"),
            "PATH": f"{pathlib.Path(MARTLET).parent}:{os.environ['PATH']}",
        }
        print(f"The machine is booting in {machine.folder}, and is deleted when the shell ends.", file=sys.stderr)
        print(HINTS, file=sys.stderr)
        return subprocess.call(["bash", *(["-c", flags.command] if flags.command else [])], env=os.environ | variables)


arguments = parse_flags()
try:
    sys.exit(visit(arguments))
finally:
    rig("down")
