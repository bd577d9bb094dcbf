"""The data of released commits opens whole: a killed member's directory, a scheduler's state, and backups.

Tests/Compatibility/record_data.py made the fixtures. The tests run in order, and begin with c6cba22.
"""

import base64

import sample_data
from image_nodes import main, slow
from nodes import ROOT, needs, node, rig, until, write
from sample_data import RUNNING, await_secret, check_store, is_active, martlet

FILES = "/var/lib/martlet"
DATA = f"{FILES}/store/n1"
STORE = ["martlet-store.socket", "martlet-store@n1.service"]

# This host's clock may be behind the time in the fixture.
ACCEPT_CLOCK = f"""\
[Service]
ExecStart=
ExecStart=/usr/bin/martlet-store --name n1 --data {DATA} --accept-clock
"""


def setup(commit="c6cba22"):
    fixture = ROOT / "Tests" / "Compatibility" / commit / "data.tar.xz"
    rig("down")
    rig("up", "1")
    unpack = f"mkdir -p {FILES} && base64 -d | tar -xJ --no-same-owner -C {FILES}"
    node("n1", "sh", "-c", unpack, stdin=base64.b64encode(fixture.read_bytes()).decode())
    write("n1", "/etc/martlet/store/n1.conf", "")
    write("n1", "/etc/systemd/system/martlet-store@n1.service.d/clock.conf", ACCEPT_CLOCK)
    node("n1", "systemctl", "daemon-reload")


def start_store():
    node("n1", "chown", "-R", "martlet:martlet", DATA)
    node("n1", "systemctl", "start", *STORE)
    martlet("n1", "status", "--wait")


def restore(*words):
    node("n1", "systemctl", "stop", "martlet-scheduler.service", *STORE)
    node("n1", "sh", "-c", f"rm -rf {FILES}/store/* /run/reader.secret")
    martlet("n1", "store", "restore", "--name", "n1", "--data-dir", DATA, *words)
    start_store()
    check_store("n1")
    assert martlet("n1", "store", "get", "late").stdout == "in the incremental backup\n"


def test_the_files_pass_verification():
    martlet("n1", "store", "verify", "--data-dir", DATA)
    martlet("n1", "store", "verify", f"{FILES}/backups/full")


def test_a_scheduler_starts_its_units_without_the_store():
    node("n1", "systemctl", "mask", "--runtime", *STORE)
    node("n1", "systemctl", "start", "--no-block", "martlet-scheduler.service")
    until("the units run", lambda: all(is_active("n1", unit) for unit in RUNNING[1:]))
    node("n1", "systemctl", "unmask", "--runtime", *STORE)


def test_a_killed_member_has_all_its_data():
    start_store()
    check_store("n1")
    assert martlet("n1", "store", "get", "last").stdout == "acknowledged just before the kill\n"
    node("n1", "systemctl", "start", "martlet-scheduler.service")
    await_secret("n1")
    until("the units run", lambda: all(is_active("n1", unit) for unit in RUNNING))
    assert not is_active("n1", "idle.service")


def test_a_full_and_an_incremental_backup_are_restored():
    restore(f"{FILES}/backups/full", f"{FILES}/backups/incremental")
    node("n1", "systemctl", "start", "martlet-scheduler.service")
    write("n1", "/run/again.service", sample_data.READER.format(machine="n1"))
    martlet("n1", "unit", "start", "--no-block", "/run/again.service")
    await_secret("n1", "again")


def test_an_encrypted_backup_is_restored():
    restore(f"{FILES}/backups/encrypted", "--decrypt", f"{FILES}/backups/key")


def open_with_secrets_key_and_ledger(commit):
    setup(commit)
    node("n1", "chown", "-R", "martlet:martlet", f"{FILES}/keys")
    test_the_files_pass_verification()
    test_a_killed_member_has_all_its_data()
    until("the volume is recorded", lambda: sample_data.ledger_machines("n1") == ["n1"])


def test_f33bf01b_keeps_its_secrets_and_its_unit_with_data_is_adopted():
    open_with_secrets_key_and_ledger("f33bf01b")


@slow
@needs(test_f33bf01b_keeps_its_secrets_and_its_unit_with_data_is_adopted)
def test_the_backups_of_f33bf01b_are_restored():
    test_a_full_and_an_incremental_backup_are_restored()
    test_an_encrypted_backup_is_restored()


def test_3a990213_keeps_its_secrets_and_its_unit_with_data():
    open_with_secrets_key_and_ledger("3a990213")


@slow
@needs(test_3a990213_keeps_its_secrets_and_its_unit_with_data)
def test_the_backups_of_3a990213_are_restored():
    test_a_full_and_an_incremental_backup_are_restored()
    test_an_encrypted_backup_is_restored()


@slow
def test_66f1161e_keeps_its_secrets_and_its_unit_with_data_and_its_backups_are_restored():
    """In the check, released_created_cluster.py opens a killed member of this release."""
    open_with_secrets_key_and_ledger("66f1161e")
    test_a_full_and_an_incremental_backup_are_restored()
    test_an_encrypted_backup_is_restored()


main(__doc__, globals(), setup=setup)
