"""This tree's image boots on the state partition that a release wrote, and is operated with that release's credentials.

Tests/Compatibility/record_machine.py made the fixtures. The tests run in order, and begin with f33bf01b.
"""

import subprocess

from image_nodes import add, main, reboot, slow, until, up, write
from released_disks import FIXTURES, replaced_state, unpack
from releases import FOLDER, history, martlet, query, sh

PKI = "/etc/martlet/pki"


def setup(commit="f33bf01b"):
    fixture = FIXTURES / commit / "machine.tar.xz"
    up(1)
    with replaced_state("n1") as disk:
        unpack(fixture, disk, "state")
    unpack(fixture, FOLDER, "--no-same-owner", "--exclude=state")
    until("the store answers", lambda: martlet("status", code=None).returncode == 0)


@slow
def test_its_unit_runs_again():
    until("the unit runs", lambda: sh("n1", "systemctl show -P ActiveState idle.service") == "active")


@slow
def test_provisioning_goes_back_to_an_earlier_generation():
    rows = until("provisioning answers", lambda: query("provision", "history", "--machines", "n1"))
    assert [(row["generation"], row["current"]) for row in rows] == [(1, False), (2, True)], rows
    assert sh("n1", "cat /etc/second") == "generation"
    sh("n1", "martlet provision rollback 1; test ! -e /etc/second")


@slow
def test_the_update_journal_keeps_the_failure_and_the_hold():
    assert history("n1")[:3] == ["received version 3 for a rollout", "installed version 3", "rebooting into version 3"]
    status = query("update", "status", "--machine", "n1")
    assert (status["failed_version"], status["hold"]) == ("3", "audit"), status


@slow
def test_the_records_of_the_rollout_the_update_server_and_the_timeline_are_read():
    rollout = query("status")["rollout"]
    assert (rollout["version"], rollout["phase"], rollout["rolling_back"]) == ("3", "finished", True), rollout
    server = query("update-server", "status")
    assert [(row["version"], row["stages"]) for row in server["groups"]] == [("3", "5%:3600s,25%:14400s,100%")], server
    assert [row["file"] for row in server["releases"]] == ["http://10.99.0.254/small-3.update"], server
    assert "the rollout of version 3 was rolled back" in martlet("events", "--lines", "1000").stdout


@slow
def test_a_bundle_passes_verification():
    assert query("release", "inspect", FOLDER / "release.update", "--trust", FOLDER / "release.pub")["version"] == "3"


@slow
def test_a_worker_joins_with_the_token_of_cluster_init():
    add("n2", (FOLDER / "cluster" / "worker.yaml").read_text())
    until("both machines are online", lambda: (query("status") or {}).get("machines") == 2)


@slow
def test_machines_that_boot_with_an_expired_certificate_take_updates():
    """The fixture's own certificate lasts 90 days, after which all tests here depend on this."""
    for name in ("n1", "n2"):
        (FOLDER / "machine.pem").write_text(sh(name, f"systemctl stop martlet-provision; cat {PKI}/machine.*"))
        resign = ["openssl", "x509", "-in", "machine.pem", "-key", "machine.pem", "-days", "1"]
        expired = subprocess.check_output(["faketime", "-f", "-2d", *resign], cwd=FOLDER, text=True)
        write(name, f"{PKI}/machine.crt", expired)
        reboot(name)
        until(f"{name}'s updater answers", lambda: query("update", "status", "--machine", name))


def repeat_for(commit):
    setup(commit)
    test_its_unit_runs_again()
    test_provisioning_goes_back_to_an_earlier_generation()
    test_the_update_journal_keeps_the_failure_and_the_hold()
    test_the_records_of_the_rollout_the_update_server_and_the_timeline_are_read()
    test_a_bundle_passes_verification()
    test_a_worker_joins_with_the_token_of_cluster_init()
    test_machines_that_boot_with_an_expired_certificate_take_updates()


@slow
def test_all_that_holds_for_3a990213():
    repeat_for("3a990213")


@slow
def test_all_that_holds_for_66f1161e():
    repeat_for("66f1161e")


main(__doc__, globals(), setup=setup)
