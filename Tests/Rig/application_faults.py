"""The faults that the sample application must survive. Each function causes one, and checks the outcome.

The rows are checked before the commands' output, so that a loss of data is reported as that.
"""

import concurrent.futures
import time

from application import LEDGER, machine_of, machines, surviving
from nodes import rig, throughout, until
from releases import bundle, martlet, query, sh

DATABASE, VOLUME = "db.service", "pgdata"


def database_machine():
    return until("the database has a machine", lambda: machine_of(DATABASE))


def containers(name):
    return sorted(sh(name, "podman ps --format {{.Names}}").split())


def assert_data_is_only_on(home):
    """podman creates the volume wherever the database is started, so this also finds a start that did not last."""
    holders = [name for name in machines() if VOLUME in sh(name, "podman volume ls --quiet").split()]
    assert holders == [home] and database_machine() == home, f"the data of '{home}' is on {holders}"
    listed = [(row["machine"], row["units"]) for row in query("volume", "list") if row["name"] == VOLUME]
    assert listed == [(home, [DATABASE])], listed


def assert_names_the_volume(done):
    text = done.stdout + done.stderr
    assert DATABASE in text and VOLUME in text, text


def assert_database_stays_down(lost_at, seconds):
    """An acknowledgement could only come from another database. Those that were under way have a few seconds."""

    def is_down():
        return all(entry.error for entry in LEDGER.entries(lost_at + 5))

    throughout("no row is acknowledged without the database", is_down, seconds)


def on_all_machines(verb):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda name: rig(verb, name), machines()))


def drain(name):
    """Everything leaves the machine, except its proxy and the database."""
    home = database_machine()
    staying = ["db", "proxy"] if name == home else ["proxy"]
    with surviving(f"drain of {name}" + (", the database's machine" if name == home else "")):
        preview = martlet("machine", "drain", name, "--dry-run", code=None)
        done = martlet("machine", "drain", name, "--timeout", "2m", code=None)
    try:
        assert done.returncode == (1 if name == home else 0), done.stdout + done.stderr
        until(f"only {staying} run on {name}", lambda: containers(name) == staying)
    finally:
        martlet("machine", "uncordon", name)
    if name == home:
        assert_names_the_volume(preview)
        assert_names_the_volume(done)
    assert_data_is_only_on(home)


def crash_database_machine(seconds):
    """The machine stays off for this long after the cluster has noticed its loss."""
    home = database_machine()

    def is_offline():
        return any(row["machine"] == home and not row["there"] for row in query("machine", "list") or [])

    with surviving(f"crash of {home}, the database's machine"):
        rig("crash", home)
        try:
            lost_at = time.monotonic()
            until(f"'{home}' is offline", is_offline)
            assert_database_stays_down(lost_at, seconds)
        finally:
            rig("start", home)
    assert_data_is_only_on(home)


def break_database(seconds):
    """PostgreSQL does not start while others may write to its data directory."""
    home = database_machine()
    data = sh(home, f"podman volume inspect --format {{{{.Mountpoint}}}} {VOLUME}") + "/data"
    with surviving(f"{seconds} s in which the database cannot start"):
        sh(home, f"chmod 777 {data}; podman kill db")
        try:
            assert_database_stays_down(time.monotonic(), seconds)
        finally:
            sh(home, f"chmod 700 {data}")
    refusals = sh(home, f"journalctl --boot --unit {DATABASE}").count("has invalid permissions")
    assert refusals > 1, f"PostgreSQL refused {refusals} starts"
    assert_data_is_only_on(home)


def roll_out(names):
    """Updates these machines, among them the database's, to version 2 of the image."""
    home = database_machine()
    arguments = [bundle("2"), *(f"--skip={name}" for name in machines() if name not in names)]
    with surviving(f"OS rollout to {', '.join(names)}"):
        plan = martlet("update", "plan", *arguments)
        martlet("update", "rollout", *arguments, "--soak", "10s", "--yes", "--timeout", "10m")
    assert_names_the_volume(plan)
    assert {row["machine"] for row in query("machine", "list") if row["version"] == "2"} == set(names)
    assert_data_is_only_on(home)


def stop_cluster(verb):
    """Stops all machines at once with the rig's `poweroff` or `crash`, and switches them on again."""
    home = database_machine()
    with surviving(f"{verb} of all machines"):
        on_all_machines(verb)
        on_all_machines("start")
    assert_data_is_only_on(home)
