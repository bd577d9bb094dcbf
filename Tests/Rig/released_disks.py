"""Packs the files of the rig's image nodes into a fixture, and starts nodes on them."""

import contextlib

from nodes import ROOT, rig, rig_folder

FIXTURES = ROOT / "Tests" / "Compatibility"
# Below a node's folder: its changes to /etc, and /var/lib/martlet.
STATE = ["state/.state/etc", "state/lib/martlet"]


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
