"""Packs the files of the rig's image nodes into a fixture, and starts nodes on them."""

import contextlib
import json
import os
import shutil
import subprocess

from image_nodes import node, rig, until, up
from nodes import ROOT, rig_folder
from releases import FOLDER

FIXTURES = ROOT / "Tests" / "Compatibility"
# Below a node's folder: its changes to /etc, and /var/lib/martlet.
STATE = ["state/.state/etc", "state/lib/martlet"]
PRELOAD = "state/.state/etc/ld.so.preload"
TWO_YEARS = 2 * 365 * 86400
# The backup target of a recorded cluster, on n1, and its place in the rig's folder.
TARGET = "/var/backups-of-shop"
TARGET_ON_DISK = TARGET.replace("/var", "n1/state")
# The operator's folder.
DIRECTORY = FOLDER / "cluster"


def pack(fixture, *selection):
    rig("outside", "tar", "--sparse", "--xattrs", "--numeric-owner", "-cJf", str(fixture), *map(str, selection))


def unpack(fixture, folder, *selection):
    options = ["--xattrs", "--xattrs-include=*", "--numeric-owner"]
    rig("outside", "tar", *options, "-xf", str(fixture), "-C", str(folder), *selection)


@contextlib.contextmanager
def replaced_state(name):
    """Yields the folder of the node, which is off and has lost its STATE. The node starts after the block."""
    disk = rig_folder() / name
    rig("crash", name)
    rig("outside", "rm", "-rf", *(str(disk / path) for path in STATE))
    yield disk
    rig("start", name)


def clock_library(age):
    """The programs that load it have a clock that is so many seconds behind."""
    library = FOLDER / f"past-{age}.so"
    if not library.exists():
        options = ["-shared", "-fPIC", "-Wall", "-Werror", f"-DAGE={age}L"]
        subprocess.run(["cc", *options, "-o", library, FIXTURES / "past.c"], check=True)
    return library


def set_clock_back(disk, age):
    shutil.copy(clock_library(age), disk / "state" / "past.so")
    (disk / PRELOAD).parent.mkdir(exist_ok=True)
    (disk / PRELOAD).write_text("/var/past.so\n")


def set_own_clock_back():
    """For the programs that this process starts."""
    os.environ["LD_PRELOAD"] = str(clock_library(TWO_YEARS))


def provision_in_the_past(name, config):
    """The node starts again as a blank machine with this cloud-config."""
    with replaced_state(name) as disk:
        set_clock_back(disk, TWO_YEARS)
        (disk / "state/lib/martlet/provision").mkdir(parents=True)
        (disk / "state/lib/martlet/provision/user-data").write_text(config)


class RecordedCluster:
    """A release's cluster.tar.xz: the disks of its machines, the backup target, and the operator's files."""

    def __init__(self, commit, *operators_files):
        self.path = FIXTURES / commit / "cluster.tar.xz"
        self.operators_files = [DIRECTORY.name, "seen.json", *operators_files]

    def pack(self, machines, folders, seen):
        """`folders` are those of a node besides STATE, of which a node need not have all."""
        (FOLDER / "seen.json").write_text(json.dumps(seen))
        paths = [f"{name}/{folder}" for name in machines for folder in (*STATE, *folders)]
        disks = [path for path in paths if (rig_folder() / path).exists()] + [TARGET_ON_DISK]
        pack(self.path, f"--exclude={PRELOAD}", "-C", rig_folder(), *disks, "-C", FOLDER, *self.operators_files)

    def unpack_operators_files(self):
        subprocess.run(["rm", "-rf", *self.operators_files], cwd=FOLDER, check=True)
        unpack(self.path, FOLDER, "--no-same-owner", *self.operators_files)

    @contextlib.contextmanager
    def disk(self, name):
        """Yields the folder of the node, which is off and has its recorded files. The node starts after the block."""
        with replaced_state(name) as disk:
            unpack(self.path, rig_folder(), name)
            # All backups are overdue, and new ones would take the place of those that are tested.
            (disk / "state/.state/etc/systemd/system/martlet-backup.timer").symlink_to("/dev/null")
            yield disk

    def boot(self, name):
        with self.disk(name):
            pass

    def recover_on_a_blank_machine(self):
        """The command runs on the member, because it needs the target at the same path."""
        self.unpack_operators_files()
        up(1, (DIRECTORY / "member.yaml").read_text())
        unpack(self.path, rig_folder(), TARGET_ON_DISK)
        unpack(self.path, rig_folder() / "n1" / "state", DIRECTORY.name)
        joined = ("grep", "-q", "state = joined", "/var/lib/martlet/provision/join")
        until("it has formed an empty cluster", lambda: node("n1", *joined, check=False).returncode == 0)
        node("n1", "martlet", "cluster", "recover", "/var/cluster", "--backup", "latest", "--yes")


def seen(subject):
    """What the release itself reported. The operator's files must be unpacked."""
    return json.loads((FOLDER / "seen.json").read_text())[subject]
