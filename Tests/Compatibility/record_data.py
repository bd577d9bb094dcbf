"""Records the data that a release writes, as the fixture that Tests/Rig/released_data.py opens.

    PYTHONPATH=Tests/Rig python3 Tests/Compatibility/record_data.py COMMIT BINARIES

BINARIES holds the programs built from COMMIT. The fixture goes to Tests/Compatibility/COMMIT/data.tar.xz.
"""

import subprocess
import sys
from pathlib import Path

import sample_data
from nodes import RIG, node, rig, until, write
from sample_data import martlet

FILES = "/var/lib/martlet"


def record(commit, binaries):
    folders = ["store", "scheduler", "backups"]
    rig("up", "1", *(str(binaries / program) for program in ("martlet", "martlet-store", "martlet-scheduler")))
    write("n1", "/etc/martlet/store/n1.conf", "")
    write("n1", "/etc/systemd/system/martlet-scheduler.service.d/released.conf",
          "[Service]\nExecStart=\nExecStart=/usr/bin/martlet-scheduler\n")
    node("n1", "systemctl", "daemon-reload")
    node("n1", "systemctl", "start", "martlet-store.socket", "martlet-store@n1", "martlet-scheduler")
    until("n1 takes units", lambda: "n1" in martlet("n1", "machine", "list", check=False).stdout)
    sample_data.fill("n1")
    sample_data.await_secret("n1")
    if commit != "c6cba22":
        sample_data.start_ledger("n1")
        folders.append("keys")
    write("n1", f"{FILES}/backups/key", "the key of a test fixture, of no other use\n")
    martlet("n1", "store", "backup", f"{FILES}/backups/full")
    martlet("n1", "store", "put", "late", "in the incremental backup")
    martlet("n1", "store", "backup", f"{FILES}/backups/incremental", "--since", f"{FILES}/backups/full")
    martlet("n1", "store", "backup", f"{FILES}/backups/encrypted", "--encrypt", f"{FILES}/backups/key")
    sample_data.check_store("n1")
    martlet("n1", "store", "put", "last", "acknowledged just before the kill")
    # Stopped processes leave the files as a kill does, and systemd does not restart them.
    node("n1", "systemctl", "kill", "--signal=STOP", "martlet-store@n1", "martlet-scheduler")
    node("n1", "tar", "--sparse", "-C", FILES, "-cf", "/var/data.tar", *folders)
    return subprocess.run([RIG, "exec", "n1", "xz", "-c", "/var/data.tar"], stdout=subprocess.PIPE, check=True).stdout


if __name__ == "__main__":
    rig("down")
    try:
        data = record(sys.argv[1], Path(sys.argv[2]).resolve())
        (Path(__file__).parent / sys.argv[1] / "data.tar.xz").write_bytes(data)
    finally:
        rig("down")
