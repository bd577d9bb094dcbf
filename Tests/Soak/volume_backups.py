"""Backups of a volume through faults of the target, a rotation of the CA and a recovery. The tests run in order."""

import json
import os
import tarfile

import bucket
import disasters
from container_images import save
from image_nodes import main, node, rig, until
from releases import FOLDER, cluster, command, martlet, problem_kinds, query, sh
from volume_copies import open_backup, rows

TARGET = "/var/backups-of-tests"
DATA = "/var/lib/ledger"
POLICY = "daily keep=1 keep_days=0 pause=1m"
LEDGER = f"[Service]\nStateDirectory=ledger\nExecStart=sleep 9999\n[X-Martlet]\nBackup={POLICY}\n"


def setup():
    cluster(1)
    martlet("unit", "start", save("ledger.service", LEDGER))
    sh("n1", f"systemctl stop martlet-backup.timer; mkdir {TARGET}; head -c 20000000 /dev/urandom >{DATA}/big")
    martlet("backup", "target", "set", TARGET)
    until("the volume is listed", lambda: rows("ledger", "current"))
    martlet("volume", "backup", "ledger")


def backups():
    return json.loads(sh("n1", "martlet volume restore ledger --json"))


def run_schedule():
    sh("n1", "systemctl start --wait martlet-backup-volumes")


def test_an_index_that_cannot_be_read_is_not_a_missing_backup():
    index = f"{TARGET}/{backups()[0]['name']}"
    sh("n1", f"cp {index} /run/index; chmod 0 {index}")
    unprivileged = ("setpriv", "--bounding-set=-dac_override,-dac_read_search", "martlet", "volume", "restore")
    for words in (["ledger"], ["ledger", "latest", "--yes"], ["--lost", "--yes"]):
        done = node("n1", *unprivileged, *words, check=False)
        assert done.returncode == 1 and "cannot read" in done.stderr and "no backup" not in done.stdout, done
    sh("n1", f"chmod 644 {index}; echo damaged >{index}")
    assert "cannot be read" in sh("n1", "martlet volume restore ledger")
    sh("n1", f"cp /run/index {index}")


def test_a_killed_backup_is_not_listed():
    before = backups()
    wait = "timeout 60 sh -c 'until pgrep -f \"^restic .*--stdin\"; do sleep 0.05; done'"
    sh("n1", f"martlet backup run --volumes --now & {wait}; kill -KILL $!")
    until("restic has ended", lambda: not sh("n1", "pgrep -x restic || :"))
    assert backups() == before


def test_a_failed_deletion_stays_a_problem_until_it_succeeds():
    index = f"{TARGET}/{backups()[0]['name']}"
    sh("n1", f"mount --bind {index} {index}")
    assert "cannot delete old backups" in martlet("volume", "backup", "ledger").stderr
    run_schedule()
    assert problem_kinds() == {"backup-not-deleted"} and len(backups()) == 2
    sh("n1", f"umount {index}")
    martlet("volume", "backup", "ledger")
    assert problem_kinds() == set() and len(backups()) == 1
    assert sh("n1", f"ls {TARGET}/restic-*/snapshots | wc -l") == "1"


def test_a_backup_in_parts_is_listed_and_ages_out():
    old = backups()[0]["name"].replace("snapshot.", "volume.")
    sh("n1", f"cd {TARGET}; touch {old} part.{old}.0.0000000")
    assert old in [row["name"] for row in backups()]
    martlet("volume", "backup", "ledger")
    assert old not in sh("n1", f"ls {TARGET}")


def test_the_backups_from_before_a_second_volume_age_out():
    text = LEDGER.replace("StateDirectory=ledger", "StateDirectory=ledger more")
    martlet("unit", "update", "ledger", "--file", save("ledger.service", text))
    until("the volume is listed", lambda: rows("more", "current"))
    martlet("volume", "backup", "ledger")
    assert [row["volumes"] for row in backups()] == [["ledger", "more"]]
    assert sh("n1", f"ls {TARGET}/restic-*/snapshots | wc -l") == "2"


def test_damaged_data_is_a_problem_and_holds_the_old_backups():
    pack = sh("n1", f"ls -S {TARGET}/restic-*/data/*/*").split()[0]
    sh("n1", f"cp {pack} /var/tmp/pack; echo damaged 1<>{pack}")
    assert "failed their check" in martlet("volume", "backup", code=1).stderr
    assert problem_kinds() == {"backup-damaged"} and len(backups()) == 2
    sh("n1", f"cp /var/tmp/pack {pack}")
    martlet("volume", "backup")
    assert problem_kinds() == set() and len(backups()) == 1


def test_a_computer_without_restic_gets_an_archive():
    martlet("backup", "target", "set", bucket.start())
    sh("n1", f"echo intact >{DATA}/note")
    martlet("volume", "backup", "ledger")
    archive = FOLDER / "ledger.tar"
    rig("outside", "env", f"PATH={os.devnull}", *command("volume", "restore", "ledger", "latest", "-o", archive)[2:])
    with tarfile.open(archive) as tar:
        assert tar.getmember("./big").size == 20_000_000 and tar.extractfile("./note").read() == b"intact\n"


def test_a_recovery_does_not_choose_the_backup_of_an_emptied_volume():
    martlet("backup", "create")
    sh("n1", f"rm {DATA}/*; echo blank >{DATA}/new")
    martlet("volume", "backup", "ledger")
    emptied, intact = query("volume", "restore", "ledger")
    assert intact["began_again_after"] and not emptied["began_again_after"]
    advice = f"martlet volume restore ledger {intact['time']}"
    assert advice in martlet("volume", "restore", "ledger", "latest", "--yes", code=1).stderr
    disasters.replace(["n1"])
    disasters.await_blank(["n1"])
    assert advice in martlet("cluster", "recover", FOLDER / "cluster", "--backup", "latest", "--yes", code=1).stderr
    martlet(*advice.split()[1:], "--yes")
    assert sh("n1", f"cat {DATA}/note") == "intact"
    until("a new backup has been taken", lambda: run_schedule() or backups()[0]["time"] > emptied["time"])
    assert backups()[0]["bytes"] == intact["bytes"]


def test_the_repository_in_a_bucket_goes_on_after_a_rotation():
    sh("n1", "systemctl stop martlet-backup.timer")
    first = bucket.state()["received"]
    martlet("cluster", "rotate-ca", FOLDER / "cluster", "--yes", "--wait", "3m")
    assert "ledger" in backups()[0]["volumes"]
    sh("n1", f"echo rotated >{DATA}/note")
    run_schedule()
    assert bucket.state()["received"] - first < first / 2
    (name,) = {key.partition("/")[0] for key in bucket.state()["objects"] if "/" in key}
    with open_backup(f"s3:{bucket.ENDPOINT}/{bucket.BUCKET}/{name}", "ledger") as tar:
        assert tar.extractfile("./note").read() == b"rotated\n"


if __name__ == "__main__":
    main(__doc__, globals(), setup)
