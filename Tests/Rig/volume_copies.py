"""What the tests of moves, standby copies and backups ask about volumes."""

import subprocess

from nodes import until
from releases import FOLDER, martlet, query, sh

VOLUMES = "/var/lib/containers/storage/volumes"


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
            martlet(*problem["command"].split()[1:], "--yes", code=None)


def kept_copies(machine, name):
    """The directories of a podman volume's complete copies, oldest first."""
    return sh(machine, f"ls -d {VOLUMES}/.martlet-copies/{name}/copy-*/data 2>/dev/null || true").split()


def open_backup(folder, name):
    """The tar archive of a backup, by the commands of docs/volume-backups.md."""
    script = """
        key=$({ echo "Martlet backup key 1"; cat "$1"/pki/ca.key; } | sha256sum | cut -c -64)
        for part in part."$2".0.*; do openssl cms -decrypt -inform DER -secretkey "$key" -in "$part"; done | zstd -d
    """
    words = ["bash", "-eo", "pipefail", "-c", script, "bash", FOLDER / "cluster", name]
    return subprocess.run(words, cwd=folder, check=True, stdout=subprocess.PIPE).stdout
