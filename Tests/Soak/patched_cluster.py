"""Three members and a worker with the sample application patch themselves, under load and without a command."""

import sys

import acme
import patching
import ssh_hosts
from application import SOURCE, Ledger, machines, surviving
from application_faults import boot_ids
from compose_site import DEPLOYED, DOMAIN, SHOP
from data_faults import add_standby
from image_nodes import add, main, rig
from nodes import rig_folder
from releases import FOLDER, history, martlet
from unattended import versions
from volume_copies import next_standby

PAGES = Ledger(rig_folder() / "pages.jsonl")


def setup():
    SHOP.boot(patching.SETTINGS)
    SHOP.deploy()
    add_standby("30s pause=1m")
    next_standby(DEPLOYED.volume)
    client = [SOURCE / "client.py", "--front-page", "--domain", DOMAIN, "--ca", acme.ROOT, PAGES.path]
    rig("spawn", sys.executable, *map(str, client), *machines().values())
    patching.turn_on()
    patching.await_run("no package has changed")


def check_web_tier():
    entries = PAGES.entries()
    failures = [entry for entry in entries if entry.error]
    print(f"the web tier: {len(entries)} requests, {len(failures)} failed", flush=True)
    assert entries and not failures, failures


def test_a_new_library_reaches_every_machine():
    with surviving("a new library", DEPLOYED):
        patching.take_update(patching.LIBRARY, "1-0.1")
    check_web_tier()
    assert sum("downloaded the delta to version 1-0.1" in history(name) for name in machines()) == 3


def test_a_package_that_breaks_containers_stops_at_the_canary():
    before = boot_ids()
    with surviving("a package that breaks containers", DEPLOYED):
        patching.refuse_update("1-0.2")
    assert [name for name, boot in boot_ids().items() if boot != before[name]] == ["n4"]
    check_web_tier()


def test_the_next_good_package_goes_through():
    with surviving("the next good package", DEPLOYED):
        patching.take_update("crun", "1-0.3")
    check_web_tier()


def test_after_a_rotation_of_the_ca_a_machine_that_joins_catches_up_outside_the_window():
    """No cache has a bundle that it could trust, so the job packs the running release for it."""
    martlet("update", "patches", "on", "--window", patching.closed_window())
    martlet("cluster", "rotate-ca", FOLDER / "cluster", "--yes")
    ssh_hosts.prepare_ssh()
    add("n5", ssh_hosts.own_config())
    ssh_hosts.operator("machine", "add", "core@10.99.0.5", "--config", FOLDER / "cluster/config", "--yes")
    assert versions()["n5"] == "1-0.3"


main(__doc__, globals(), setup)
