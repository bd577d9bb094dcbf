"""The faults that the sample application must survive. Each function causes one, and checks the outcome.

The rows are checked before the commands' output, so that a loss of data is reported as that.
"""

import concurrent.futures
import re
import time

from application import LEDGER, UNITS, await_spread, machine_of, machines, surviving
from image_nodes import boot_id
from nodes import rig, throughout, until, write
from releases import bundle, martlet, query, sh

DATABASE, VOLUME = UNITS.unit("db"), UNITS.volume
# The message is in a file of its own, so that only the unit's log can supply it, and not its command line.
FAULT_SCRIPT = "/etc/web-fault"
FAULT_MESSAGE = "libshop.so.1 is missing from this release"
# The first release is installed into slot b.
FAULT = f"""\
if grep -qx b /run/martlet-boot/slot; then
    echo '{FAULT_MESSAGE}' >&2
    exit 1
fi
"""


def database_machine(shop=UNITS):
    return until("the database has a machine", lambda: machine_of(shop.unit("db")))


def containers(name):
    """The unit of each running container."""
    return sorted(sh(name, "podman ps --format {{.Labels.PODMAN_SYSTEMD_UNIT}}").split())


def boot_ids():
    return {name: until(f"'{name}' is up", lambda name=name: boot_id(name)) for name in machines()}


def assert_data_is_only_on(home, shop=UNITS):
    """podman creates the volume wherever the database is started, so this also finds a start that did not last."""
    holders = [name for name in machines() if shop.volume in sh(name, "podman volume ls --quiet").split()]
    assert holders == [home] and database_machine(shop) == home, f"the data of '{home}' is on {holders}"
    listed = [(row["machine"], row["units"]) for row in query("volume", "list") if row["name"] == shop.volume]
    assert listed == [(home, [shop.unit("db")])], listed


def assert_names_the_volume(done, shop):
    text = done.stdout + done.stderr
    assert shop.unit("db") in text and shop.volume in text, text


def assert_database_stays_down(lost_at, seconds):
    """An acknowledgement could only come from another database. Those that were under way have a few seconds."""

    def is_down():
        return all(entry.error for entry in LEDGER.entries(lost_at + 5))

    throughout("no row is acknowledged without the database", is_down, seconds)


def on_all_machines(verb):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda name: rig(verb, name), machines()))


def drain(name, shop=UNITS):
    """Everything leaves the machine, except global units and the database."""
    home = database_machine(shop)
    staying = sorted(map(shop.unit, shop.global_units + (["db"] if name == home else [])))
    with surviving(f"drain of {name}" + (", the database's machine" if name == home else ""), shop):
        preview = martlet("machine", "drain", name, "--dry-run", code=None)
        done = martlet("machine", "drain", name, "--timeout", "2m", code=None)
    try:
        assert done.returncode == (1 if name == home else 0), done.stdout + done.stderr
        until(f"only {staying} run on {name}", lambda: containers(name) == staying)
    finally:
        martlet("machine", "uncordon", name)
    await_spread()
    if name == home:
        assert_names_the_volume(preview, shop)
        assert_names_the_volume(done, shop)
    assert_data_is_only_on(home, shop)


def crash_database_machine(seconds, shop=UNITS):
    """The machine stays off for this long after the cluster has noticed its loss."""
    home = database_machine(shop)

    def is_offline():
        return any(row["machine"] == home and not row["there"] for row in query("machine", "list") or [])

    with surviving(f"crash of {home}, the database's machine", shop):
        rig("crash", home)
        try:
            lost_at = time.monotonic()
            until(f"'{home}' is offline", is_offline)
            assert_database_stays_down(lost_at, seconds)
        finally:
            rig("start", home)
    assert_data_is_only_on(home, shop)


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


def roll_out(names, shop=UNITS):
    """Updates these machines, among them the database's, to version 2 of the image."""
    home = database_machine(shop)
    arguments = [bundle("2"), *(f"--skip={name}" for name in machines() if name not in names)]
    with surviving(f"OS rollout to {', '.join(names)}", shop):
        plan = martlet("update", "plan", *arguments)
        martlet("update", "rollout", *arguments, "--soak", "10s", "--yes", "--timeout", "10m")
    assert_names_the_volume(plan, shop)
    assert {row["machine"] for row in query("machine", "list") if row["version"] == "2"} == set(names)
    assert_data_is_only_on(home, shop)


def roll_out_broken_release(canary, shop):
    """A release on which only the web tier fails must go back from its first canary, which has no database.

    Requests through the canary do not count: they can fail when it reboots, on any release.
    """
    drop_in = f"/etc/systemd/system/{shop.unit('web@')}.d/fault.conf"
    for name in machines():
        write(name, FAULT_SCRIPT, FAULT)
        write(name, drop_in, f"[Service]\nExecStartPre=/bin/sh {FAULT_SCRIPT}\n")
    before, began = boot_ids(), time.monotonic()
    try:
        with surviving("a release that breaks the web tier", shop):
            done = martlet("update", "rollout", bundle("2"), "--soak", "10s", "--yes", "--timeout", "10m", code=None)
            print(done.stdout + done.stderr, flush=True)
    finally:
        for name in machines():
            sh(name, f"rm {drop_in} {FAULT_SCRIPT}; systemctl daemon-reload")
    assert done.returncode == 1 and "rolled back" in done.stderr, done.stderr
    # The plan on standard output names instances too.
    assert re.search(r"web@\d+\.service", done.stderr), done.stderr
    assert FAULT_MESSAGE in done.stdout + done.stderr
    assert [name for name, boot in boot_ids().items() if boot != before[name]] == [canary]
    assert {row["version"] for row in query("machine", "list")} == {"1"}
    address = machines()[canary]
    failed = [entry for entry in LEDGER.entries(began) if entry.error and entry.address != address]
    assert not failed, f"{len(failed)} requests failed, first {failed[:5]}"


def stop_cluster(verb):
    """Stops all machines at once with the rig's `poweroff` or `crash`, and switches them on again."""
    home = database_machine()
    with surviving(f"{verb} of all machines"):
        on_all_machines(verb)
        on_all_machines("start")
    assert_data_is_only_on(home)
