"""A Compose project that a release has deployed goes through a rollout to this tree's image, and back.

    MARTLET_RELEASED=FOLDER MARTLET_TEST_IMAGE=RAW PYTHONPATH=Tests/Rig python3 Tests/Compatibility/project_upgrade.py

FOLDER has the name of that release's commit and holds its programs, and RAW is its image, as version 1.
The tests build on each other.
"""

import os
from pathlib import Path

import acme
import released_project as project
from image_nodes import main, rig, slot, until
from nodes import rig_folder
from released_disks import TARGET, TARGET_ON_DISK
from released_project import DOMAINS, SERVICES, await_service, certificate, volume
from releases import FOLDER, bundle, cluster, martlet, query, sh
from volume_copies import open_backup

CLI = Path(os.environ["MARTLET_RELEASED"]) / "martlet"
IS_3A990213 = CLI.parent.name == "3a990213"
MACHINES = ["n1", "n2", "n3", "n4"]
NEW_PASSWORD = "changed after the upgrade"
service_addresses, certificates = {}, {}


def released(*words, code=0):
    done = rig("outside", *map(str, [CLI, "--config", FOLDER / "cluster" / "config", *words]), check=False)
    assert code in (None, done.returncode), f"{words}: code {done.returncode}: {done.stdout}{done.stderr}"
    return done


def setup():
    cluster(3, workers=1, cli=CLI)
    project.deploy(released, MACHINES)
    add_certificate(released, DOMAINS[0])
    # The standby copies lack these notes, so a switch that loses the last writes is noticed.
    project.write_notes("before the upgrade")
    service_addresses.update({service: found[0] for service, found in project.addresses().items()})


def add_certificate(run, domain):
    path = acme.self_signed(FOLDER / f"{domain}.pem", f"DNS:{domain}")
    run("ingress", "certificate", "add", path, path)
    certificates[domain] = path.read_text()


def await_homes(run):
    """Waits until the project is healthy and has its standby copies. Returns the machine of each service."""

    def question():
        found = {service: {state: name for name, state in project.copies(run, service)} for service in SERVICES}
        is_settled = all(states.keys() == {"current", "standby"} for states in found.values())
        return is_settled and {service: states["current"] for service, states in found.items()}

    homes = until("each volume has a current and a standby copy", question)
    project.await_health(run, homes)
    return homes


def assert_project_is_whole(run, note, **deployment):
    await_homes(run)
    for service in SERVICES:
        await_service(service, note, **deployment)
    assert {service: found[0] for service, found in project.addresses().items()} == service_addresses
    for address in (f"10.99.0.{name[1:]}" for name in MACHINES):
        for domain, own in certificates.items():
            until(f"{address} has the certificate of '{domain}'", lambda: certificate(domain, address) in own)


def roll_out(run, version, *options):
    run("update", "rollout", bundle(version), *options, "--soak", "5s", "--yes", "--timeout", "15m")
    assert {row["version"] for row in query("machine", "list")} == {version}


def test_the_project_goes_through_the_rollout():
    roll_out(released, "2")
    assert_project_is_whole(martlet, "before the upgrade")


def test_the_same_file_changes_at_most_dockers_defaults():
    if IS_3A990213:
        project.assert_next_up_keeps_images_and_data(martlet, "before the upgrade")
    else:
        assert "nothing to change" in project.compose_up(martlet).stdout


def test_this_release_deploys_a_new_version_and_backs_it_up():
    project.push(martlet, "2")
    project.compose_up(martlet, version="2", password=NEW_PASSWORD)
    add_certificate(martlet, DOMAINS[1])
    homes = await_homes(martlet)
    project.write_notes("backed up", homes)
    for name in MACHINES[:3]:
        sh(name, f"mkdir {TARGET}")
    martlet("backup", "target", "set", TARGET)
    martlet("volume", "backup")
    project.write_notes("after the upgrade", homes)
    assert_project_is_whole(martlet, "after the upgrade", version="2", password=NEW_PASSWORD)


def test_the_released_image_starts_on_what_this_one_has_written():
    roll_out(martlet, "1", "--allow-downgrade")
    assert [name for name in MACHINES if slot(name) != "a"] == []
    assert_project_is_whole(released, "after the upgrade", version="2", password=NEW_PASSWORD)


def restore_without_the_repository():
    """3a990213 does not read it, so the manual has restic hand it the archive."""
    listing = f"find {TARGET}/restic-* {TARGET}/snapshot.* -type f | sort"
    before = sh("n1", listing)
    sh("n1", f"martlet volume backup; martlet volume restore {volume('web')} latest --yes")
    assert sh("n1", listing) == before
    with open_backup(*(rig_folder() / TARGET_ON_DISK).glob("restic-*"), volume("db")) as tar:
        released("volume", "import", volume("db"), tar.name, "--yes")


def test_the_release_restores_the_backup_and_deploys_again():
    """The first member has sent the backups of the volumes to its own directory."""
    sh("n1", f"martlet store verify $(ls {TARGET}/store-* | head -n 1)")
    if IS_3A990213:
        restore_without_the_repository()
    else:
        sh("n1", f"martlet volume restore {volume('db')} latest --yes; martlet volume backup")
    project.compose_up(released)
    await_service("db", "backed up")
    await_service("web", "after the upgrade")


main(__doc__, globals(), setup)
