"""A cluster of an earlier release is upgraded one machine at a time, with TLS and access control.

    MARTLET_RELEASED=FOLDER PYTHONPATH=Tests/Rig python3 Tests/Compatibility/mixed_cluster.py

FOLDER has the name of that release's commit, and holds its programs. n1 keeps them longest.
The tests build on each other.
"""

import json
import os
import subprocess
from pathlib import Path

import sample_data
from image_nodes import main
from nodes import NODES, RIG, node, rig, until, write
from sample_data import RUNNING, SECRET, await_secret, check_store, is_active, martlet

RELEASED = Path(os.environ["MARTLET_RELEASED"])
IS_FIRST_RELEASE = RELEASED.name == "c6cba22"
KNOWS_VOLUMES = RELEASED.name not in ("c6cba22", "f33bf01b")
UNITS = RUNNING if IS_FIRST_RELEASE else [*RUNNING, "ledger.service"]
PROGRAMS = ["martlet", "martlet-store", "martlet-scheduler", "martlet-discovery"]
PKI = "/etc/martlet/pki"
CONFIG = """\
listen = {address}:2390
peer-listen = {address}:2380
initial-cluster = {cluster}
cert-file = {pki}/member-{name}.crt
key-file = {pki}/member-{name}.key
ca-file = {pki}/ca.crt
"""
invocations = {}


def address(name):
    return f"10.99.0.{name[1:]}"


REMOTE = [
    *("--host", ",".join(f"{address(name)}:2390" for name in NODES), "--user", "root:root-password"),
    *("--ca", f"{PKI}/ca.crt", "--cert", f"{PKI}/member-n2.crt", "--key", f"{PKI}/member-n2.key"),
]


def install_released(name):
    for program in PROGRAMS:
        node(name, "mv", f"/usr/bin/{program}", f"/usr/bin/{program}.new")
        with open(RELEASED / program, "rb") as file:
            command = [RIG, "exec", name, "install", "/dev/stdin", f"/usr/bin/{program}"]
            subprocess.run(command, input=file.read(), check=True)


def setup():
    rig("down")
    rig("up", str(len(NODES)))
    for name in NODES:
        install_released(name)
    martlet("n1", "cert", "ca", PKI)
    for name in NODES:
        martlet("n1", "cert", "member", name, "--dir", PKI, "--address", address(name))
    files = node("n1", "sh", "-c", f"tar -C {PKI} -c . | base64").stdout
    cluster = ",".join(f"{name}={address(name)}:2380/{address(name)}:2390" for name in NODES)
    for name in NODES:
        node(name, "sh", "-c", f"mkdir -p {PKI} && base64 -d | tar -xC {PKI} && chown -R martlet {PKI}", stdin=files)
        config = CONFIG.format(name=name, address=address(name), cluster=cluster, pki=PKI)
        write(name, f"/etc/martlet/store/{name}.conf", config)
        node(name, "systemctl", "start", "--no-block", "martlet-store.socket", f"martlet-store@{name}")
    for name in NODES:
        node(name, "systemctl", "start", "martlet-scheduler", "martlet-discovery")
    await_cluster()
    sample_data.fill("n1")
    await_secret("n1")
    if not IS_FIRST_RELEASE:
        sample_data.start_ledger("n1")
    until("the units run", lambda: len(running()) == len(UNITS))
    invocations.update(running())


def await_cluster():
    for name in NODES:
        until(f"{name} serves", lambda: martlet(name, "store", "put", "ping", name, check=False).returncode == 0)
    until("all machines take units", lambda: set(NODES) <= set(martlet("n1", "machine", "list").stdout.split()))


def running():
    return {
        (name, unit): node(name, "systemctl", "show", "-P", "InvocationID", unit).stdout
        for name in NODES
        for unit in UNITS
        if is_active(name, unit)
    }


def upgrade(name, *programs):
    for program in programs:
        node(name, "mv", f"/usr/bin/{program}.new", f"/usr/bin/{program}")
        if program != "martlet":
            node(name, "systemctl", "restart", f"{program}@{name}" if program == "martlet-store" else program)
    await_cluster()


def lead_store(name):
    """The CLI sends this request to the leader itself, so it needs the certificates."""

    def is_leader():
        martlet("n2", "store", "leader", "move", name, *REMOTE, check=False)
        return json.loads(martlet(name, "status", "--json", check=False).stdout or "{}").get("leader_name") == name

    until(f"{name} leads the store", is_leader)


def lead_scheduler(name):
    """The schedulers wait in line, so the others go to its end."""
    for other in NODES:
        if other != name:
            node(other, "systemctl", "restart", "martlet-scheduler")
    await_cluster()


def exercise(label):
    """Every CLI reads the sample data and sets a secret, which a unit on every machine must receive."""
    for client, machine in zip(NODES, NODES[1:] + NODES[:1], strict=True):
        check_store(client)
        martlet(client, "secret", "put", "password", stdin=SECRET)
        unit = f"{label}-{machine}"
        write(client, f"/run/{unit}.service", sample_data.READER.format(machine=machine))
        martlet(client, "unit", "start", f"/run/{unit}.service")
        await_secret(machine, unit)
        martlet(client, "unit", "destroy", "--yes", f"{unit}.service")
        until(f"{unit} has stopped", lambda: not is_active(machine, unit))
    martlet("n2", "store", "digest", *REMOTE)
    assert (now := running()) == invocations, f"a unit was restarted or moved: {now.items() ^ invocations.items()}"


def has_plain_secret(name):
    return node(name, "grep", "-rqF", SECRET, "/var/lib/martlet/store", check=False).returncode != 1


def ledger_homes():
    return [name for name, unit in invocations if unit == "ledger.service"]


def assert_drain_spares_the_ledger(name):
    if KNOWS_VOLUMES:
        rows = json.loads(martlet("n2", "machine", "drain", name, "--dry-run", "--json").stdout)
        assert [row["volume"] for row in rows if row["unit"] == "ledger.service"] == ["ledger"], rows
    else:
        refusal = martlet("n2", "machine", "drain", name, check=False)
        assert refusal.returncode == 1 and "would move 'ledger.service' away from its data" in refusal.stderr, refusal


def test_an_old_member_and_scheduler_lead_new_ones():
    for name in NODES[1:]:
        upgrade(name, *PROGRAMS)
    lead_store("n1")
    lead_scheduler("n1")
    for name in ledger_homes():
        assert_drain_spares_the_ledger(name)
    exercise("old")


def test_a_new_member_and_scheduler_lead_an_old_one():
    lead_store("n2")
    lead_scheduler("n2")
    until("units with data are adopted", lambda: sample_data.ledger_machines("n2") == ledger_homes())
    exercise("new")


def test_an_old_cli_and_scheduler_use_a_new_store():
    assert all(has_plain_secret(name) == IS_FIRST_RELEASE for name in NODES)
    upgrade("n1", "martlet-store")
    until("no member has the secret in plain text", lambda: not any(map(has_plain_secret, NODES)), patience=120)
    lead_scheduler("n1")
    exercise("last")


main(__doc__, globals(), setup=setup)
