"""The main promises, on one cluster: the sample application from its Compose file to a restore and automatic updates.

A client adds rows throughout, and each step compares its ledger with the database. The steps run in order.
Those that are marked @thorough run only with MARTLET_ALL=1, which `compose/check --all` sets.
"""

import concurrent.futures
import contextlib
import json
import os
import pathlib
import subprocess
import threading
import time

import acme
import application
import application_faults
import data_faults
import health_faults
import health_watch
import unattended
import volume_copies
from application import LEDGER, machines
from application_faults import database_machine
from compose_site import DEPLOYED, DOMAIN, FILE, SHOP, compose, edited, services, serving
from container_images import serve_registry
from image_nodes import main, until
from releases import FOLDER, command, martlet, query, sh

WORKER = "n4"


def thorough(test):
    """No step of the quick journey may depend on this one."""
    return test if os.environ.get("MARTLET_ALL") else None


def started(service):
    """When the service's first instance became healthy."""
    return services()[service]["since"]


def mac_address():
    return compose("exec", "--index", "1", "web", "cat", "/sys/class/net/eth0/address").stdout


def holders():
    return [name for name in machines() if "shop_pgdata" in sh(name, "podman volume ls --quiet").split()]


@contextlib.contextmanager
def slow_requests():
    """Each replica has requests in progress throughout the block, and all must be answered."""
    ended = threading.Event()

    def pay():
        while not ended.is_set():
            answer = acme.curl(f"https://{DOMAIN}/payment", "10.99.0.1", "-X", "POST", "--max-time", "60")
            assert answer.stdout == '"paid"', answer

    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        clients = [pool.submit(pay) for _ in range(8)]
        try:
            yield
        finally:
            ended.set()
    for client in clients:
        client.result()


def test_one_command_makes_it_an_https_site():
    progress = SHOP.deploy().stderr
    assert progress.index("db: healthy") < progress.index("web: healthy"), progress
    assert "'cache', 'invoices', 'seed', 'web' is lost at each restart" in progress, progress
    healthy = {name: row["healthy"] for name, row in services().items() if name != "seed"}
    assert healthy == {"db": 1, "cache": 1, "web": 3, "invoices": 1, "report": 0}, healthy
    until("the one-off has ended", lambda: "exited (0)" in compose("ps").stdout)
    until("rows reach the cache", lambda: any(entry.used_cache for entry in LEDGER.entries()))


@thorough
def test_an_unchanged_project_changes_nothing():
    assert "nothing to change" in compose("up", "--no-build").stdout


@thorough
def test_exec_and_logs_reach_the_services():
    assert compose("exec", "db", "psql", "-tAc", "SELECT 6 * 7").stdout == "42\n"
    compose("exec", "--index", "3", "web", "sh", "-c", "exit 7", code=7)
    assert "ready to accept connections" in compose("logs", "db").stdout


@thorough
def test_another_project_cannot_claim_its_domain():
    assert "cannot have the domain" in compose("-p", "other", "up", code=1).stderr


@thorough
def test_a_volume_of_a_built_image_is_kept():
    build = {"dockerfile_inline": "FROM scratch\nVOLUME /kept/ /other\n"}
    file = FOLDER / "notes.yaml"
    services = {"notes": {"build": build, "scale": 0, "volumes": ["/kept"]}}
    file.write_text(json.dumps({"name": "notes", "services": services}))
    said = martlet("compose", "-f", file, "up").stderr
    unit = martlet("unit", "cat", "notes:notes@").stdout
    martlet("compose", "-f", file, "down", "--volumes", "--yes")
    notes = [line for line in said.splitlines() if "its image has a VOLUME" in line]
    assert len(notes) == 1 and "'/other'" in notes[0] and "Volume=notes..notes.other-%i:/other" in unit, (said, unit)


@thorough
def test_a_new_version_replaces_only_what_has_changed():
    database, hardware = started("db"), mac_address()
    with slow_requests():
        assert SHOP.deploy_new_version() == {"web": ["Image"], "report": ["Image"]}
    assert started("db") == database
    assert mac_address() == hardware, "the ARP entries for the replica are out of date"


def test_a_broken_version_takes_the_whole_project_back():
    with edited(FILE, "  cache:\n", "  extra:\n    image: localhost/shop-cache\n  cache:\n"):
        SHOP.deploy_broken_version("payments + ", "NameError: name 'payments' is not defined")
    assert "extra" not in services()


@thorough
def test_a_mistyped_image_does_not_restart_the_database():
    question = ("exec", "db", "psql", "-tAc", "SELECT pg_postmaster_start_time()")
    before, version = compose(*question).stdout, query("compose", "ps", "--file", FILE)["version"]
    with serving("a mistyped image"), edited(FILE, "build: {context: images, target: db}", "image: localhost:1/db"):
        errors = compose("up", "--no-build", "db", code=1).stderr
    assert "cannot pull 'localhost:1/db' for 'db'" in errors, errors
    assert query("compose", "ps", "--file", FILE)["version"] == version
    assert compose(*question).stdout == before


@thorough
def test_the_database_does_not_start_empty_without_an_order():
    with edited(FILE, "pgdata", "other"):
        refused = subprocess.run(command("compose", "up", "-f", FILE), input="", capture_output=True, text=True)
    assert refused.returncode == 2 and "'db' without its volume 'shop_pgdata'" in refused.stderr, refused


@thorough
def test_a_certificate_is_renewed():
    SHOP.renew_certificate()


def test_a_crash_of_an_ingress_machine():
    SHOP.crash_ingress_machine()


@thorough
def test_the_nightly_job_counts_every_row():
    application.run_report(DEPLOYED)
    application.verify(shop=DEPLOYED)


def test_the_database_moves():
    """It ends on a member, and not on the operator's first endpoint."""
    data_faults.move("n3" if database_machine(DEPLOYED) != "n3" else "n2")


@thorough
def test_a_crash_of_the_databases_machine():
    application_faults.crash_database_machine(5, DEPLOYED)


@thorough
def test_a_drain_of_the_databases_machine():
    application_faults.drain(database_machine(DEPLOYED), DEPLOYED)


@thorough
def test_faults_of_applications_are_reported():
    serve_registry()
    faults = health_faults.applications(DEPLOYED)
    health_faults.inject(faults, meanwhile=health_faults.assert_displays_agree, shop=DEPLOYED)


@thorough
def test_faults_of_machines_are_reported():
    health_faults.inject(health_faults.machines(), meanwhile=health_faults.assert_metrics_are_valid, shop=DEPLOYED)
    health_watch.stop()


def test_a_promotion_is_fenced():
    # The worker gets no copy of the database, because the next step is to lose them all.
    martlet("machine", "cordon", WORKER)
    data_faults.add_standby("10s promote=10m pause=1m")
    data_faults.cut_off_database()


def test_the_site_returns_from_its_backups_after_all_members_are_lost():
    # The remaining steps mostly wait. The soak repeats them under the full load.
    pathlib.Path(f"{LEDGER.path}.light").touch()
    data_faults.lose_all_members()


def followers():
    """To save time, only the machines of the database and of its standby copy follow the source."""
    standby = volume_copies.next_standby(DEPLOYED.volume, after=time.time())
    return [database_machine(DEPLOYED), standby["machine"]]


@thorough
def test_a_good_release_is_taken_without_a_command():
    unattended.take_good_release(followers())


def test_a_release_that_breaks_the_database_goes_back_without_a_command():
    """It leaves a warning, so the steps that require a cluster without problems come first."""
    unattended.refuse_bad_release(followers())


@thorough
def test_volumes_are_deleted_only_on_request():
    assert len(holders()) == 1
    refused = subprocess.run(command("compose", "down", "-p", "shop", "-v"), input=b"", capture_output=True)
    assert refused.returncode != 0 and b"--yes" in refused.stderr and "db" in services()
    compose("down", "--volumes", "--yes")
    assert holders() == [] and query("volume", "list") == [] and query("secret", "list") == []


if __name__ == "__main__":
    main(__doc__, globals(), lambda: SHOP.boot(application.SETTINGS))
