"""Records what a release's image writes, as the fixture that Tests/Rig/released_machine.py opens.

    MARTLET_BINARIES=FOLDER MARTLET_TEST_IMAGE=RAW PYTHONPATH=Tests/Rig \\
        python3 Tests/Compatibility/record_machine.py COMMIT

FOLDER holds the programs of COMMIT, and RAW is its image, as version 1. The fixture goes to
Tests/Compatibility/COMMIT/machine.tar.xz. Its keys and tokens belong to no other cluster.
"""

import shutil
import subprocess
import sys

from image_nodes import node, rig, write
from nodes import rig_folder
from released_disks import FIXTURES, STATE, pack
from releases import FOLDER, KEY, cluster, martlet, sh, small_bundle


def fill():
    (FOLDER / "idle.service").write_text("[Service]\nExecStart=/bin/sleep infinity\n")
    martlet("unit", "start", FOLDER / "idle.service")
    bundle = small_bundle("3", mebibytes=0)
    martlet("update", "rollout", bundle, "--drain-timeout", "1s", "--yes", "--timeout", "5m", code=1)
    sh("n1", "systemctl enable --now martlet-update-server")
    martlet("update-server", "add-release", bundle, "--url", "http://10.99.0.254/")
    martlet("update-server", "set-channel", "stable", "3")
    martlet("update-server", "set-group", "stable", "--stages", "5%:1h,25%:4h")
    martlet("cluster", "token", "create", "--ttl", "1h", "--note", "lapsed")
    config = (FOLDER / "cluster" / "member.yaml").read_text()
    write("n1", "/run/second.yaml", config + "write_files: [{path: /etc/second, content: generation}]\n")
    node("n1", "martlet", "provision", "apply", "/run/second.yaml")
    martlet("update", "hold", "--machine", "n1", "--reason", "audit")
    subprocess.run(["openssl", "pkey", "-in", KEY, "-pubout", "-out", FOLDER / "release.pub"], check=True)
    shutil.move(bundle, FOLDER / "release.update")


def record(path):
    cluster(1)
    fill()
    rig("poweroff", "n1")
    pack(path, "-C", rig_folder() / "n1", *STATE, "-C", FOLDER, "cluster", "release.update", "release.pub")


if __name__ == "__main__":
    try:
        record(FIXTURES / sys.argv[1] / "machine.tar.xz")
    finally:
        rig("down")
