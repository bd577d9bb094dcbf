"""What the tests of moves, standby copies and backups ask about volumes."""

import re
import tarfile
from pathlib import Path

from nodes import rig, until
from releases import FOLDER, martlet, query, sh

VOLUMES = "/var/lib/containers/storage/volumes"
MANUAL = Path(__file__).resolve().parents[2] / "docs/reference/backups.md"


def rows(name, state=None):
    listed = query("volume", "list") or []
    return [row for row in listed if row["name"] == name and state in (None, row["state"])]


def states(name):
    return sorted((row["machine"], row["state"]) for row in rows(name))


def home(name):
    (current,) = until(f"'{name}' is listed", lambda: rows(name, "current"))
    return current["machine"]


def next_standby(name, after=0):
    """The row of a standby copy that was made after this time."""
    found = until(
        "there is a new standby copy", lambda: [row for row in rows(name, "standby") if row["copied"] > after]
    )
    return found[0]


def prune_diverged():
    """Ends the warnings about the copies that a restore has replaced."""
    for problem in until("it answers", lambda: query("health"))["problems"]:
        if problem["kind"] == "volume-diverged":
            martlet(*problem["cause"].split("'")[-2].split()[1:], "--yes", code=None)


def follow_export(problem):
    """Runs the command of a problem about lost data, and opens the archive that it writes."""
    *words, file = problem["command"].split()[1:]
    assert words[:2] == ["volume", "export"] and words[-1] == "--output", problem
    martlet(*words, FOLDER / file)
    return tarfile.open(FOLDER / file)


def kept_copies(machine, name):
    """The directories of a podman volume's complete copies, oldest first."""
    return sh(machine, f"ls -d {VOLUMES}/.martlet-copies/{name}/copy-*/data 2>/dev/null || true").split()


def follow_manual(word, *variables):
    """Runs the manual's commands that have this word beside the cluster's directory, and opens their archive."""
    (script,) = [block for block in re.findall(r"```sh\n(.*?)```", MANUAL.read_text(), re.DOTALL) if word in block]
    rig("outside", "env", f"--chdir={FOLDER}", *variables, "bash", "-eo", "pipefail", "-c", script)
    return tarfile.open(FOLDER / "volume.tar")


def open_backup(repository, name):
    """The archive of a volume's newest backup, from plain restic."""
    cache = f"RESTIC_CACHE_DIR={FOLDER}/restic-cache"
    return follow_manual("restic dump", f"RESTIC_REPOSITORY={repository}", f"VOLUME={name}", cache)
