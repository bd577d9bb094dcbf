"""The sample application, under its client's load, outlives its members and its keys.

Only the manual's commands are used. The database is on the worker, because a lost machine takes its volumes with it.
"""

import shutil
import subprocess
import time

import application
import application_faults as faults
from disasters import DIRECTORY, MEMBERS, await_blank, await_whole, recover, replace
from image_nodes import add, main, node, rig, until
from releases import FOLDER, cluster, command, martlet, sh

WORKER = "n4"
MACHINES = [*MEMBERS, WORKER]
OLD = FOLDER / "old"


def setup():
    cluster(3, workers=1, settings=application.SETTINGS)
    units = shutil.copytree(application.SOURCE / "units", FOLDER / "units")
    with open(units / "db.container", "a") as file:
        file.write(f"\n[X-Fleet]\nMachineID={WORKER}\n")
    application.start(units)


def workers_containers():
    return set(sh(WORKER, "podman ps --format {{.ID}}").split())


def timed_recovery(title, *options):
    began = time.monotonic()
    assert recover(*options)["members"] == MEMBERS
    print(f"{title}: one command, {time.monotonic() - began:.0f} s", flush=True)
    await_whole(MACHINES)


def test_two_members_are_lost():
    before = workers_containers()
    with application.surviving("two members lost"):
        replace(["n1", "n2"])
        await_blank(["n1", "n2"])
        timed_recovery("two members lost")
    assert before <= workers_containers()


def test_all_members_are_lost():
    file = FOLDER / "latest.backup"
    martlet("backup", "create")
    martlet("backup", "get", "latest", "--output", file)
    before = workers_containers()
    with application.surviving("all members lost"):
        replace(MEMBERS)
        await_blank(MEMBERS)
        timed_recovery("all members lost", "--backup", file)
    assert before <= workers_containers()


def test_the_keys_are_rotated_while_a_member_crashes():
    shutil.copytree(DIRECTORY, OLD)
    # The crash alone fails the requests that the machine is serving, so only its own proxy stays on it.
    martlet("machine", "drain", "n2")
    application.await_progress()
    began = time.monotonic()
    for words in [("cluster", "rotate-ca", DIRECTORY, "--yes"), ("secret", "rotate-key")]:
        with subprocess.Popen(command(*words), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as rotation:
            first = rotation.stdout.readline()
            rig("crash", "n2")
            rig("start", "n2")
            output = first + rotation.communicate()[0]
        assert rotation.returncode == 0, output
        await_whole(MACHINES)
    application.await_progress()
    application.verify("rotations", began)
    failed = [entry for entry in application.LEDGER.entries(began) if entry.error and entry.address != "10.99.0.2"]
    assert not failed, failed
    martlet("machine", "uncordon", "n2")
    martlet("unit", "restart", faults.DATABASE)
    application.await_services()
    application.await_progress()


def test_the_old_credentials_are_refused():
    old = [word for flag, name in [("--cert", "client-root.crt"), ("--key", "client-root.key")]
           for word in (flag, OLD / "pki" / name)]
    assert "certificate" in martlet("store", "get", "key", *old, code=1).stderr
    add("n5", (OLD / "member.yaml").read_text())
    status = ("cat", "/var/lib/martlet/provision/join")
    until("the old member.yaml is refused", lambda: "state = refused" in node("n5", *status, check=False).stdout)
    await_whole(MACHINES)


main(__doc__, globals(), setup)
