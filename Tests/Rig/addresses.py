"""Machines with two addresses, a changing one, or only IPv6. The tests run in order, and some replace the cluster."""

import shutil
import subprocess
import time

from container_images import layer, save
from image_nodes import add, main, needs, node, reboot, rig, slow, until, up
from nodes import RIG, throughout
from releases import FOLDER, MARTLET, cluster, martlet, problem_kinds, query, sh, small_bundle
from secure_cluster import join_status, journal, show

CONTAINER = """\
[Container]
Image=localhost/box:1
Exec=sh -c "trap exit TERM; mkdir /www; echo till | tee /www/index.html; httpd -f -p 8080 -h /www & wait"
PublishPort=8081:8080
[X-Service]
Name=till
Port=8080
Drain=0
Meta.Route=127.1.0.1:80
[X-Fleet]
MachineID={}
"""
EXCLUSIVE = "[Service]\nExecStart=sleep infinity\n[X-Fleet]\nMachineID={}\n[X-Martlet]\nExclusive=yes\n"


def set_addresses(name, *addresses):
    added = [f"ip address add {one} dev eth0" + (" nodad" if ":" in one else "") for one in addresses]
    sh(name, "; ".join(["ip address flush dev eth0 scope global", *added]))


def machines():
    return {row["machine"]: row["address"] for row in query("machine", "list") or [] if row["there"]}


def await_health():
    until("the cluster has no problem", lambda: problem_kinds() == set())


def pair(member, bridge, addresses):
    """Boots the member n1 and the worker n2, which get their `addresses` before they can join."""
    folder = FOLDER / "cluster"
    shutil.rmtree(folder, ignore_errors=True)
    subprocess.check_output([MARTLET, "cluster", "init", folder, "--member", member, "--no-install"])
    up(1, (folder / "member.yaml").read_text())
    add("n2", (folder / "worker.yaml").read_text())
    rig("outside", "ip", "address", "add", bridge, "dev", "br0")
    for number in (1, 2):
        set_addresses(f"n{number}", *(one.format(number) for one in addresses))
    until("both are machines", lambda: len(machines()) == 2)


def start_till(name):
    load = [RIG, "exec", name, "podman", "import", "--change=ENV=PATH=/bin", "-", "localhost/box:1"]
    subprocess.run(load, input=layer(), check=True, capture_output=True)
    martlet("unit", "start", save("till.container", CONTAINER.format(name)))


def await_till(name, address):
    """Waits until all daemons know the machine that runs the container by this address."""

    def instances():
        return [(row["address"], row["condition"]) for row in query("service", "show", "till")["instances"]]

    until(f"{name} is at {address}", lambda: machines().get(name) == address)
    until("the catalog follows", lambda: instances() == [(address, "well")], retry_on=(KeyError, TypeError))
    until("DNS follows", lambda: address in sh("n1", "getent ahosts till.service.martlet || true").split())
    until("the tunnel follows", lambda: sh("n1", "curl -sm 2 till.svc.martlet:8080 || true") == "till")
    until("the route works", lambda: sh("n1", "curl -sm 2 127.1.0.1 || true") == "till")
    until("its log can be read", lambda: "till" in martlet("unit", "journal", "till", code=None).stdout)
    until("its updater answers", lambda: query("update", "status", "--machine", name))
    assert martlet("unit", "exec", "till", "--", "cat", "/www/index.html").stdout == "till\n"


def await_member(name, address):
    until("the member has moved", lambda: f"{address}:2380" in martlet("store", "member", "list", code=None).stdout)
    until(f"{name} is at {address}", lambda: machines().get(name) == address)
    until("the worker has saved it", lambda: f"{address}:2390" in sh("n4", "cat /etc/martlet/cluster.conf"))
    await_health()


def move(name, address, units, await_move):
    """The move must take less than 30 s, and restart neither the units nor the daemons."""
    units = [*units, "martlet-scheduler", "martlet-discovery", "martlet-update"]
    before, began = [show(name, unit, "MainPID") for unit in units], time.monotonic()
    set_addresses(name, f"{address}/24")
    await_move(name, address)
    assert time.monotonic() - began < 30
    assert "0" not in before and [show(name, unit, "MainPID") for unit in units] == before


def set_key(name, role, value):
    text = (FOLDER / "cluster" / f"{role}.yaml").read_text()
    text = text.replace("\nmartlet:\n", f"\nmartlet:\n  address: {value}\n")
    node(name, "sh", "-c", "cat >/run/a.yaml && martlet provision apply /run/a.yaml", stdin=text)


def test_machines_are_known_by_their_private_address_and_follow_a_change():
    pair("10.0.0.1", "10.0.0.254/24", ["10.99.0.{}/24", "10.0.0.{}/24"])
    assert machines() == {"n1": "10.0.0.1", "n2": "10.0.0.2"}
    start_till("n2")
    await_till("n2", "10.0.0.2")
    move("n2", "10.0.0.22", ["till"], await_till)
    sh("n2", "systemctl restart martlet-discovery")
    await_till("n2", "10.0.0.22")
    assert "is in use by a machine" not in journal("n2", "martlet-discovery")


@slow
@needs(test_machines_are_known_by_their_private_address_and_follow_a_change)
def test_the_cloud_config_overrides_the_address():
    sh("n2", "ip address add 10.99.0.2/24 dev eth0")
    set_key("n2", "worker", "10.99.0.0/24")
    await_till("n2", "10.99.0.2")
    set_key("n1", "member", "10.99.0.0/24")
    until("the member follows", lambda: machines().get("n1") == "10.99.0.1")
    await_health()
    set_key("n2", "worker", "eth7")
    until("a wrong value is a problem", lambda: "martlet.address 'eth7'" in martlet("health", code=None).stdout)
    await_till("n2", "10.99.0.2")


@slow
def test_a_nat_address_that_comes_first_is_ignored():
    shutil.rmtree(FOLDER / "cluster", ignore_errors=True)
    cluster(3, workers=1)
    start_till("n4")
    for name in ("n3", "n4"):
        set_addresses(name, "10.0.2.15/24", f"10.99.0.{name[1]}/24")
        reboot(name)
    await_till("n4", "10.99.0.4")
    await_member("n3", "10.99.0.3")


@slow
def test_exclusive_units_survive_the_move_of_a_worker_and_of_the_leader():
    leader = query("status")["leader_name"]
    for name, await_move in (("n4", await_till), (leader, await_member)):
        martlet("unit", "start", save(f"only-{name}.service", EXCLUSIVE.format(name)))
        process = show(name, f"only-{name}", "MainPID")
        move(name, f"10.99.0.4{name[1]}", [f"only-{name}"], await_move)
        throughout("it keeps running", lambda n=name, p=process: show(n, f"only-{n}", "MainPID") == p, 12)


@slow
def test_a_member_that_boots_with_another_address_moves():
    sh("n3", "systemctl stop martlet-provision")
    set_addresses("n3", "10.99.0.33/24")
    reboot("n3")
    await_member("n3", "10.99.0.33")
    set_key("n3", "member", "eth0")
    assert sh("n3", "hostname") == "n3"


@slow
def test_a_member_that_cannot_move_says_so():
    set_addresses("n3", "10.0.2.15/24")
    until("it says so", lambda: "lacks its address 10.99.0.33" in join_status("n3"))
    set_addresses("n3", "10.0.2.15/24", "10.99.0.3/24")
    await_member("n3", "10.99.0.3")


@slow
def test_two_machines_with_one_address_are_a_problem():
    add("n5", (FOLDER / "cluster" / "worker.yaml").read_text())
    until("n5 is a machine", lambda: "n5" in machines())
    for name in ("n4", "n5"):
        sh(name, "ip address add 10.0.2.15/24 dev eth0")
        set_key(name, "worker", "10.0.2.15")
    until("status reports it", lambda: "has the same address" in martlet("status", code=None).stdout)


@slow
def test_a_cluster_with_only_ipv6():
    pair("fd00:99::1", "fd00:99::fe/64", ["fd00:99::{}/64"])
    start_till("n2")
    await_till("n2", "fd00:99::2")
    set_addresses("n2", "fd00:99::22/64")
    await_till("n2", "fd00:99::22")
    await_health()
    for name in ("n1", "n2"):
        martlet("update", "install", small_bundle("3"), "--machine", name)


main(__doc__, globals())
