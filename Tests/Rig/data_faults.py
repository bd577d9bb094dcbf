"""The database of the sample application's Compose project changes machines: by a move, a promotion and a restore.

The last two may lose the rows that were acknowledged after their copy was made, and no others.
"""

import time

import acme
import bucket
import disasters
from application import LEDGER, SINGLETON, await_progress, await_runs, machines, surviving
from application_faults import assert_data_is_only_on
from compose_site import DEPLOYED, DOMAIN, FILE, compose, services, serving
from nodes import node, rig, until
from releases import martlet, problem_kinds, query, sh
from volume_copies import home, kept_copies, next_standby, prune_diverged, rows, states

DATABASE, VOLUME = DEPLOYED.unit("db"), DEPLOYED.volume
NAME = DEPLOYED.prefix + VOLUME


def write_off(copied, stopped):
    lost = LEDGER.write_off(lambda: DEPLOYED.fetch("/rows"), copied, stopped)
    print(f"{len(lost)} rows were newer than the copy, and are lost", flush=True)


def is_running(name):
    return bool(sh(name, f"podman ps --quiet --filter volume={VOLUME}"))


def certificate():
    return acme.curl(f"https://{DOMAIN}/", "10.99.0.1", "--output", "/dev/null", "--write-out", "%{certs}").stdout


def move(target):
    with surviving(f"a move to {target}", DEPLOYED):
        martlet("volume", "move", NAME, target)
    until("the old copy is gone", lambda: states(VOLUME) == [(target, "current")])
    assert_data_is_only_on(target, DEPLOYED)


def add_standby(options):
    FILE.write_text(FILE.read_text().replace("\n  pgdata:\n", f"\n  pgdata: {{x-martlet: {{standby: {options}}}}}\n"))
    with serving("a standby copy is added", may_fail=True):
        compose("up", "--no-build", "db")


def cut_off_database():
    """Its machine must stop it before the standby takes over, and afterwards keep its data without using it."""
    old, copied = home(VOLUME), time.monotonic()
    new = next_standby(VOLUME, after=time.time() + 1)["machine"]
    image = sh(old, f"podman ps --filter volume={VOLUME} --format '{{{{.ImageID}}}}'")
    until(f"'{new}' has the image", lambda: node(new, "podman", "image", "exists", image, check=False).returncode == 0)

    def has_taken_over():
        has_started = is_running(new)
        assert not (has_started and is_running(old)), f"the database runs on '{old}' and on '{new}'"
        return has_started

    if old in services()[SINGLETON]["machines"]:
        LEDGER.runs.cut_off.add(await_runs().id)
    with surviving(f"a promotion from {old} to {new}", DEPLOYED):
        rig("cut", old)
        try:
            until(f"'{old}' has stopped the database", lambda: not is_running(old))
            stopped = time.monotonic()
            assert not is_running(new) and (new, "current") not in states(VOLUME), states(VOLUME)
            until(f"'{new}' runs the database", has_taken_over, 240)
        finally:
            rig("heal", old)
        write_off(copied, stopped)
        until("the old copy is set aside", lambda: (old, "diverged") in states(VOLUME) and kept_copies(old, VOLUME))
    assert home(VOLUME) == new and node(old, "systemctl", "is-active", DATABASE, check=False).returncode != 0
    (loss,) = [row for row in query("health")["problems"] if row["kind"] == "writes-lost"]
    assert any(path in loss["cause"] for path in kept_copies(old, VOLUME)), loss
    martlet("volume", "prune", loss["subject"], "--yes")
    assert "writes-lost" not in problem_kinds()


def lose_all_members(backups=1):
    """Every copy of the database is on a member, so it can only return from the bucket, which fails now and then."""
    assert {row["machine"] for row in rows(VOLUME)} <= set(disasters.MEMBERS), states(VOLUME)
    martlet("backup", "target", "set", bucket.start())
    martlet("store", "put", "colour", "red")
    served = certificate()
    for _ in range(backups - 1):
        martlet("volume", "backup")
        await_progress()
    copied = time.monotonic()
    martlet("volume", "backup")
    with surviving("the loss of all members", DEPLOYED):
        disasters.replace(disasters.MEMBERS)
        stopped = time.monotonic()
        disasters.await_blank(disasters.MEMBERS)
        until("the empty cluster is a warning", lambda: "cluster-empty" in (problem_kinds() or ()))
        assert disasters.recover("--backup", "latest")["members"] == disasters.MEMBERS
        disasters.await_whole(sorted(machines()))
        write_off(copied, stopped)
    assert certificate() == served != "" and martlet("store", "get", "colour").stdout == "red\n"
    prune_diverged()
    for name in disasters.MEMBERS:
        log = sh(name, "journalctl -o cat -u martlet-scheduler")
        assert "cannot pull" not in log, f"a unit on '{name}' did not wait for its image: {log}"
    assert bucket.state()["faults"] >= backups
    until("the cluster has no problem", lambda: problem_kinds() == set())
