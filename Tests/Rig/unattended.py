"""The sample application's Compose project is left alone with a source of releases.

After the source is configured, these steps only replace its file and ask questions.
"""

import sys

import health_watch
from acme import BRIDGE, outside_curl
from application import surviving
from application_faults import boot_ids, database_machine
from compose_site import DEPLOYED
from nodes import rig, until, write
from releases import FOLDER, bundle, configure, problem_kinds, query

GOOD, BAD = "2", "2.2"
PORT = "8001"
PUBLISHED = FOLDER / "source" / "martlet.update"
URL = f"http://{BRIDGE}:{PORT}/{PUBLISHED.name}"
DATABASE = DEPLOYED.unit("db")
FAULT = f"""\
. /etc/os-release
if [ "$VERSION_ID" = {BAD} ]; then
    echo 'libshop.so.1 is missing from this release' >&2
    exit 1
fi
"""
# Seconds for a rollout, with its way back.
PATIENCE = 1200


def publish(version):
    PUBLISHED.parent.mkdir(exist_ok=True)
    link = PUBLISHED.with_suffix(".new")
    link.symlink_to(bundle(version))
    link.replace(PUBLISHED)


def versions():
    rows = until("the machines are listed", lambda: query("machine", "list"))
    return {row["machine"]: row["version"] for row in rows}


def firing(since):
    return [notice for notice in health_watch.notices()[since:] if notice["status"] == "firing"]


def await_rollout(version):
    """Prints what the rollout waits for, and returns its last state."""
    shown = set()

    def ended():
        rollout = (query("status") or {}).get("rollout") or {}
        if rollout.get("version") != version:
            return None
        if rollout["waiting"] and rollout["waiting"] not in shown:
            shown.add(rollout["waiting"])
            print(f"version {version} waits for {rollout['waiting']}", flush=True)
        return rollout["phase"] != "running" and rollout

    rollout = until(f"the rollout of version {version} has ended", ended, PATIENCE, pause=3)
    assert rollout["automatic"] and rollout["phase"] == "finished", rollout
    return rollout


def follow_source(names, version):
    """These machines get the source, which has this release. They must include those with a copy of the database."""
    is_served = PUBLISHED.exists()
    publish(version)
    if is_served:
        return
    rig("spawn", sys.executable, "-m", "http.server", "--bind", BRIDGE, "--directory", PUBLISHED.parent, PORT)
    until("the source answers", lambda: outside_curl("--fail", "--head", URL).returncode == 0)
    for name in names:
        write(name, "/etc/database-fault", FAULT)
        drop_in = f"/etc/systemd/system/{DATABASE}.d/fault.conf"
        write(name, drop_in, "[Service]\nExecStartPre=/bin/sh /etc/database-fault\n")
        configure(name, f"source = {URL}\ncheck-interval = 10s\n")


def take_good_release(names):
    health_watch.set_webhook()
    health_watch.set_heartbeat()
    expected, known = versions() | dict.fromkeys(names, GOOD), len(health_watch.notices())
    with surviving("a good release from the source", DEPLOYED):
        follow_source(names, GOOD)
        rollout = await_rollout(GOOD)
    assert not rollout["rolling_back"] and versions() == expected, rollout
    errors = [notice for notice in firing(known) if notice["severity"] == "error"]
    assert not errors, errors
    until("the cluster has sent a heartbeat", health_watch.HEARTBEAT.exists)


def refuse_bad_release(names):
    """The release boots well, and only the database fails on it."""
    health_watch.set_webhook()
    expected, boots, known = versions(), boot_ids(), len(health_watch.notices())
    with surviving("a release from the source that breaks the database", DEPLOYED):
        follow_source(names, BAD)
        rollout = await_rollout(BAD)
    assert rollout["rolling_back"] and DATABASE in rollout["cause"], rollout
    assert versions() == expected, rollout

    def is_named():
        return any((notice["kind"], notice["subject"]) == ("release-rejected", BAD) for notice in firing(known))

    until("the webhook names the release", is_named)
    until("no other problem is left", lambda: problem_kinds() == {"release-rejected"})
    if len(boots) > 1:
        home = database_machine(DEPLOYED)
        assert boot_ids()[home] == boots[home], f"the reboot of '{home}' was not called off"
