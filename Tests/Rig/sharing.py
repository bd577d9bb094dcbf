"""How a test file gets a cluster from the file before it, and leaves it to the next.

groups.txt says which files follow each other. A file that runs alone boots its cluster, and takes it down.
"""

import dataclasses
import json
import os
import pathlib
import shutil
from collections.abc import Callable

# The stage names this folder. It exists only between two files, and only if the first has left a healthy cluster.
HANDOVER = os.environ.get("MARTLET_HANDOVER")


def destructive(test):
    """Marks a test after which the cluster is of no use to another file."""
    vars(test)["is_destructive"] = True
    return test


@dataclasses.dataclass(frozen=True)
class Cluster:
    name: str
    # Replaces the rig with the cluster.
    boot: Callable[[], object]
    # Runs the CLI with all rights, and fails if that fails.
    martlet: Callable
    # Starts the daemons that a test may leave stopped.
    resume: Callable[[], object] = lambda: None
    # The operator's files, if they are outside of the nodes.
    folder: pathlib.Path | None = None

    def take(self):
        left = HANDOVER and pathlib.Path(HANDOVER, self.name)
        is_left = left and left.exists()
        if is_left and self.folder:
            shutil.copytree(left, self.folder)
        refuse_handover()
        if not is_left:
            self.boot()

    def clean(self, cleanup):
        """Removes the units, secrets and cordons, calls the file's own `cleanup`, and requires health."""

        def listed(*words):
            return json.loads(self.martlet(*words, "--json", "--timeout", "2m").stdout)

        self.resume()
        if units := [row["unit"] for row in listed("unit", "list-files")]:
            self.martlet("unit", "destroy", "--yes", *units)
        for name in listed("secret", "list"):
            self.martlet("secret", "remove", "--yes", name)
        self.martlet("machine", "uncordon", *(row["machine"] for row in listed("machine", "list")))
        if cleanup:
            cleanup()
        self.martlet("health", "--wait", "--timeout", "100s")

    def hand_over(self):
        """Returns whether another file may follow."""
        if HANDOVER and self.folder:
            shutil.copytree(self.folder, pathlib.Path(HANDOVER, self.name))
        elif HANDOVER:
            pathlib.Path(HANDOVER, self.name).mkdir(parents=True)
        return bool(HANDOVER)


def refuse_handover():
    if HANDOVER:
        shutil.rmtree(HANDOVER, ignore_errors=True)
