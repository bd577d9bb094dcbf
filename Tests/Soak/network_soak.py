"""The sample application on machines with a public and a private card, through faults of the network."""

import subprocess
import time

import application
import application_faults as faults
from application import LEDGER, machine_of, machines, surviving
from image_nodes import add, main, rig, until, up
from network_checks import DAEMON, await_health, capture, listed_ports, scan
from nodes import rig_folder, throughout
from releases import FOLDER, MARTLET, problem_kinds, query, sh


def outside(script):
    rig("outside", "sh", "-ec", script)


def setup():
    """The operator is on the public network, and knows the members by their addresses there."""
    folder = FOLDER / "cluster"
    members = [f"--member=n{number}=10.0.0.{number}" for number in (1, 2, 3)]
    subprocess.check_output([MARTLET, "cluster", "init", folder, *members, "--no-install"])
    (folder / "config").write_text((folder / "config").read_text().replace("10.0.0.", "10.99.0."))
    member, worker = (
        (folder / f"{role}.yaml").read_text() + f"  {application.SETTINGS[0]}\n" for role in ("member", "worker")
    )
    up(3, member)
    add("n4", worker)
    outside("ip link add br1 up type bridge")
    for name in machines():
        process = (rig_folder() / name / "pid").read_text().split()[0]
        outside(f"ip link add p{name} master br1 up type veth peer name eth1 netns /proc/{process}/ns/net")
        sh(name, f"ip address add 10.0.0.{name[1]}/24 dev eth1; ip link set eth1 up")
    expected = {f"10.0.0.{number}" for number in (1, 2, 3, 4)}
    until("all have joined", lambda: {row["address"] for row in query("machine", "list") or []} == expected, 120)
    application.start()


def assert_no_request_failed(since):
    failed = [entry for entry in LEDGER.entries(since) if entry.error]
    assert not failed, f"{len(failed)} requests failed, first {failed[:3]}"


def other_than_the_databases():
    homes = {machine_of(f"web@{number}.service") for number in (1, 2, 3)}
    return max(homes - {faults.database_machine()})


def test_no_row_crosses_the_network_in_plain_text():
    for expression, is_visible in (("host 10.99.0.254", True), ("not host 10.99.0.254", False)):
        with capture(expression) as packets:
            began = time.monotonic()
            until("rows have been added", lambda since=began: len(LEDGER.entries(since)) > 40)
        data = packets.read_bytes()
        assert len(data) > 10_000 and any(entry.row.encode() in data for entry in LEDGER.entries(began)) == is_visible


def test_a_scan_finds_only_what_is_listed():
    for name, address in machines().items():
        assert scan(address) == listed_ports(name) >= {"22/tcp", "80/tcp"}


def test_a_restart_of_every_daemon_and_a_drain_fail_no_request():
    began = time.monotonic()
    with surviving("restart of every daemon"):
        for name in machines():
            for daemon in (f"store@{name}", "discovery", "discovery@network", "scheduler", "update", "provision"):
                sh(name, f"systemctl try-restart martlet-{daemon}")
            await_health()
    faults.drain(other_than_the_databases())
    assert_no_request_failed(began)


def test_a_restart_of_all_daemons_at_once():
    """DNS waits for a member's store to stop, which can take longer than the client's patience."""
    with surviving("restart of martlet.target"):
        for name in machines():
            sh(name, f"systemctl restart martlet.target; systemctl start {DAEMON}")
            await_health()


def test_the_application_needs_no_store():
    def on_members(verb):
        for name in ("n1", "n2", "n3"):
            sh(name, f"systemctl {verb} martlet-provision martlet-store.socket martlet-store@{name}")

    began = time.monotonic()
    with surviving("20 s without the store"):
        on_members("stop")
        throughout("rows are added", lambda: LEDGER.entries(time.monotonic() - 3), 20)
        on_members("start --no-block")
    assert_no_request_failed(began)


def test_a_crash():
    faults.crash_database_machine(seconds=5)


def test_a_partition():
    name = other_than_the_databases()
    with surviving(f"partition of {name}"):
        outside(f"ip link set p{name} nomaster")
        until("it is offline", lambda: "machine-offline" in (problem_kinds() or ()))
        outside(f"ip link set p{name} master br1")
    await_health()


def test_a_changed_address():
    for name in sorted({faults.database_machine(), "n1", "n4"}):
        with surviving(f"new address of {name}"):
            sh(name, f"ip address flush dev eth1; ip address add 10.0.0.5{name[1]}/24 dev eth1")
        await_health()
    application.run_report()


main(__doc__, globals(), setup)
