"""This tree's image boots on the disks of a cluster of 3a990213, and recovers that cluster from its backups.

Tests/Compatibility/record_cluster.py made the fixture, with the project of released_project.py. The member n1 and the
worker n2 lost their power in the middle of a rotation of the CA. The tests run in order, and begin with n1 alone.
"""

import json
import shutil

import acme
import released_project as project
from image_nodes import add, main, node, slow, until, up
from nodes import rig_folder
from released_disks import DIRECTORY, TARGET, TARGET_ON_DISK, RecordedCluster, seen
from released_project import await_file, await_health, await_service, copies, volume
from releases import FOLDER, martlet, query, sh, small_bundle
from volume_copies import follow_manual, kept_copies

FIXTURE = RecordedCluster("3a990213", "web.tar")
BLOBS = "/var/lib/martlet/scheduler/.blobs"
BOTH_ON_N1 = {"web": "n1", "db": "n1"}


def setup():
    up(1)
    FIXTURE.boot("n1")
    FIXTURE.unpack_operators_files()


def assert_domains_are_served(address="10.99.0.1"):
    for domain, recorded in seen("certificates").items():
        until(f"'{domain}' has its certificate", lambda: project.certificate(domain, address) == recorded)


def status_as(user):
    files = DIRECTORY / "pki" / f"client-{user}"
    return martlet("store", "user", "list", "--cert", f"{files}.crt", "--key", f"{files}.key", code=None)


def test_a_service_runs_on_its_volume_with_its_secret_and_its_file():
    await_service("web", "current")
    until("'compose ps' shows it", lambda: project.states(martlet)[1].get("web") == ["healthy", "n1"])


def test_the_domains_keep_their_certificates():
    assert_domains_are_served()
    assert acme.domain("ordered.test")["certificate_state"] == "valid"


def test_the_network_keeps_its_addresses():
    addresses, recorded = project.addresses(), seen("addresses")
    assert (addresses["web"], addresses["db"][0]) == (recorded["web"], recorded["db"][0]), addresses


def test_a_revoked_certificate_stays_refused():
    assert "revoked" in status_as("kept").stdout
    refusal = status_as("revoked")
    assert refusal.returncode == 1 and "certificate" in refusal.stderr, refusal


def test_the_tries_that_grub_has_counted_are_collected():
    status = until("the updater answers", lambda: query("update", "status", "--machine", "n1"))
    assert [(row["version"], row["state"]) for row in status["slots"]] == [("1", "good"), ("3", "bad")], status
    assert sh("n1", "ls /efi/loader/entries").split() == ["martlet-a.conf", "martlet-b+0-3.conf"]


def test_a_new_entry_has_what_the_released_grub_reads():
    """No update replaces GRUB's script, which takes the lines before the title for its variables."""
    recorded = sh("n1", "sed /^title/Q /efi/loader/entries/martlet-b+0-3.conf")
    martlet("update", "install", small_bundle("4", mebibytes=0), "--machine", "n1")
    written = sh("n1", "sed /^title/Q /efi/loader/entries/martlet-b+3.conf")
    assert written == recorded.replace("sequence=2", "sequence=3"), written
    martlet("update", "rollback", "--machine", "n1")


def test_the_scheduled_backups_pass_verification():
    kept = sh("n1", f"ls {TARGET}/store-* /var/lib/martlet/backups/store-*").split()
    rows = json.loads(sh("n1", "martlet backup list --json"))
    assert {row["name"] for row in rows} == {path.rpartition("/")[2] for path in kept}, rows
    check = query("store", "verify", rig_folder() / kept[0].replace("/var", "n1/state", 1))
    assert check["intact"] and check["encrypted"], check


def test_the_standby_copy_is_promoted():
    until("n2 is lost", lambda: "martlet volume promote" in martlet("health", code=None).stdout, pause=2)
    martlet("volume", "promote", volume("db"), "--yes")
    await_service("db", "copied")
    await_health(martlet, BOTH_ON_N1)


def test_a_backup_of_a_volume_is_restored():
    node("n1", "martlet", "volume", "restore", volume("web"), "latest", "--yes")
    await_file("web", "/data/note", "web backed up")


def test_a_backup_of_a_volume_opens_without_martlet():
    name = json.loads(sh("n1", f"martlet volume restore {volume('web')} --json"))[0]["name"]
    for part in (rig_folder() / TARGET_ON_DISK).glob(f"part.{name}.*"):
        shutil.copy(part, FOLDER)
    with follow_manual("openssl cms", f"INDEX={name}") as tar:
        assert tar.extractfile("./note").read().strip() == b"web backed up"


def test_an_archive_of_a_volume_is_imported():
    martlet("volume", "import", volume("web"), FOLDER / "web.tar", "--yes")
    await_file("web", "/data/note", "web exported")


def test_an_image_that_podman_never_had_is_loaded_from_its_blobs():
    martlet("run", "files:unused", "--name", "unused", "--namespace", "shop", "--port", "8080")
    await_file("unused", "/version", "unused")


def test_lost_blobs_are_restored_from_the_backups_of_images():
    sums = sh("n1", f"sha256sum {BLOBS}/*")
    sh("n1", f"systemctl stop martlet-scheduler; rm {BLOBS}/*; systemctl start martlet-scheduler")
    until("the images are lost", lambda: "image-lost" in martlet("health", "--json", code=None).stdout)
    restore = ("martlet", "volume", "restore", "--lost", "--yes")
    until("they are restored", lambda: "restored 6 blobs" in node("n1", *restore, check=False).stderr)
    assert sh("n1", f"sha256sum {BLOBS}/*") == sums


@slow
def test_both_machines_go_on_where_they_were():
    setup()
    add("n2")
    FIXTURE.boot("n2")
    await_health(martlet)
    for service in project.SERVICES:
        await_service(service, "current")
    until("the addresses are the same", lambda: project.addresses() == seen("addresses"))
    assert_domains_are_served("10.99.0.2")


@slow
def test_the_entry_with_kernel_arguments_is_read():
    """A node has this host's command line, so the updater finds that their one try has failed."""
    status = until("n2's updater answers", lambda: query("update", "status", "--machine", "n2"))
    assert "kernel arguments (nosmt)" in status["failure"], status


@slow
def test_the_same_file_adds_dockers_defaults_once():
    project.assert_next_up_keeps_images_and_data(martlet, "current")


@slow
def test_new_standby_copies_are_made_and_a_volume_moves():
    """The volumes were unpacked after their last copy, which is therefore set aside as if they had been deleted."""
    expected = [("n1", "diverged"), ("n1", "standby"), ("n2", "current")]
    until("there is a new copy", lambda: copies(martlet, "db") == expected)
    assert [sh("n1", f"cat {path}/note") for path in kept_copies("n1", "shop_db")] == ["db copied", "db current"]
    martlet("volume", "move", volume("db"), "n1")
    await_health(martlet, BOTH_ON_N1)
    await_service("db", "current")


@slow
def test_the_rotation_is_finished():
    result = query("cluster", "rotate-ca", DIRECTORY, "--wait", "2m")
    assert (result["phase"], result["generation"]) == ("done", 3), result
    await_service("db", "current", machine="n2")


@slow
def test_a_blank_machine_recovers_the_project_from_the_backups():
    FIXTURE.recover_on_a_blank_machine()
    await_health(martlet, BOTH_ON_N1)
    for service in project.SERVICES:
        await_service(service, "backed up")
    assert_domains_are_served()


if __name__ == "__main__":
    main(__doc__, globals(), setup)
