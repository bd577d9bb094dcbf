"""A cluster of one grows to three, and all three are replaced by machines on another network, under load.

The machines run the image, and are reached over SSH. The tests run in order. The check replaces only the first
machine. The slow tests need MARTLET_SOAK=1, which also chooses the sample application.
"""

import json
import re
import shlex
import subprocess
import sys
import time

import acme
import bucket
import ssh_hosts
from application import LEDGER, SOURCE
from compose_site import DOMAIN, SHOP, Site, compose
from container_images import save
from image_nodes import add, main, needs, node, reboot, rig, slow, until
from nodes import IS_SOAK, ROOT
from releases import FOLDER, martlet, problem_kinds, query, sh, signal_cli
from ssh_hosts import OWN_FILE, operator
from volume_copies import home

SITE = SHOP if IS_SOAK else Site(ROOT / "Tests/Rig/book", "serve", "Hello from the book")
VOLUME = "shop_pgdata" if IS_SOAK else "book_rows"
SPARES = ["n4", "n5", "n6"] if IS_SOAK else ["n4"]
CONFIGS = [FOLDER / ".config/martlet/config", FOLDER / "cluster/config"]
ADDRESSES = {f"n{number}": f"10.99.0.{number}" for number in (1, 2, 3)}


def setup():
    SITE.prepare()
    ssh_hosts.boot(3 + len(SPARES))
    ADDRESSES.update({name: ssh_hosts.move(name, "10.98.0") for name in SPARES})


def host(name):
    return f"core@{ADDRESSES[name]}"


def ask(path):
    """The answer of any machine that serves the site."""
    answers = (acme.curl(f"https://{DOMAIN}{path}", address, "--fail").stdout for address in ADDRESSES.values())
    return json.loads(next(filter(None, answers), "null"))


def rows():
    return ask("/rows")


def verify(title, since):
    now = time.monotonic()
    until("rows are acknowledged", lambda: any(entry.error is None for entry in LEDGER.entries(now)))
    summary = LEDGER.compare(lambda: until("the rows are read", rows), since)
    print(f"{title}: {summary}", flush=True)
    summary.check()


def expect(members, workers=()):
    """The cluster, the config files and the cloud-configs all agree, and nothing is left of other machines."""
    voters = {row["name"] for row in query("store", "member", "list")["members"] if not row["learner"]}
    assert voters == set(members), voters
    assert {row["machine"]: row["there"] for row in query("machine", "list")} == dict.fromkeys(
        [*members, *workers], True
    )
    addresses = {ADDRESSES[name] for name in members}
    for config in CONFIGS:
        assert set(re.findall(r"([\d.]+):2390", config.read_text())) == addresses, config.read_text()
    for role in ("member", "worker"):
        assert set(re.findall(r'"n\d=([\d.]+)"', (FOLDER / "cluster" / f"{role}.yaml").read_text())) == addresses
    problems = query("health")["problems"]
    kinds = ("machine", "cloud-config")
    assert not [row for row in problems if row["severity"] == "error" or row["kind"].startswith(kinds)], problems


def interrupt(words, at):
    """Kills the command when it has printed this."""
    with subprocess.Popen(ssh_hosts.command(*words), stderr=subprocess.PIPE, text=True) as process:
        said = ""
        while at not in said:
            line = process.stderr.readline()
            assert line, said
            said += line
        signal_cli(process, "KILL")


def test_a_failed_check_changes_nothing():
    node("n2", "martlet", "store", "put", "precious", "1", "--timeout", "60s")
    said = operator("cluster", "create", host("n1"), host("n2"), "core@10.99.0.254", "--yes", code=1).stderr
    assert "0 units and 1 key" in said and "Connection refused" in said and "nothing was changed" in said, said
    assert "the same machine" in operator("cluster", "create", host("n1"), ADDRESSES["n1"], "--yes", code=1).stderr
    assert "Add --yes" in operator("cluster", "create", host("n1"), code=2).stderr
    assert not (FOLDER / "martlet-cluster").exists() and sh("n1", "ls /etc/martlet/self-founded")
    node("n2", "martlet", "store", "delete", "precious")


def test_one_machine_is_a_complete_cluster():
    said = ssh_hosts.create(host("n1")).stdout
    assert "The cluster is healthy" in said and "A     10.99.0.1" in said and "keep a copy" in said, said
    expect(["n1"])
    assert sh("n1", f"cat {OWN_FILE}") == "kept"
    assert "isolation is on" in operator("isolation").stdout
    acme.start()
    assert f"https://{DOMAIN}/" in compose("up").stdout
    client = [SOURCE / "client.py", "--domain", DOMAIN, "--ca", acme.ROOT, LEDGER.path, *ADDRESSES.values()]
    rig("spawn", sys.executable, *map(str, client))
    if SITE.has_runs:
        LEDGER.runs.read = lambda: until("the runs are read", lambda: (runs := ask("/runs")) is not None and [runs])[0]
    verify("one machine", None)


@needs(test_one_machine_is_a_complete_cluster)
def test_a_context_and_a_variable_choose_the_cluster():
    assert "--context NAME" in operator("cluster", "create", host("n2"), "--yes", code=1).stderr
    said = operator("cluster", "create", host("n1"), "--context", "test", "--yes", code=1).stderr
    assert "already in another cluster" in said, said
    assert "The contexts are 'default'" in operator("status", "--context", "test", code=2).stderr
    credential = operator("cluster", "credential", "--name", "root").stdout.strip()
    variables = ["HOME=/nonexistent", f"MARTLET_CREDENTIAL={credential}"]
    assert "n1" in operator("machine", "list", variables=variables).stdout


@needs(test_one_machine_is_a_complete_cluster)
def test_it_grows_to_three_members():
    began = time.monotonic()
    assert "no other machine is online" in operator("machine", "retire", "n1", "--yes", code=1).stderr
    assert "itself" in operator("machine", "replace", "n1", host("n1"), "--yes", code=2).stderr
    site = save("site.yaml", ssh_hosts.own_config().replace("content: kept", "content: for all"))
    operator("provision", "apply", site, "--machines", "all", "--soak", "1s")
    assert "as a worker" in operator("machine", "add", host("n2"), "--yes").stdout
    assert sh("n2", f"cat {OWN_FILE}") == "for all"
    expect(["n1"], ["n2"])
    martlet("unit", "start", save("idle.service", "[Service]\nExecStart=sleep infinity\n[X-Martlet]\nMachineID=n2\n"))
    process = sh("n2", "systemctl show -P MainPID idle")
    # No machine is admitted meanwhile, so the command cannot get past this step.
    sh("n1", "systemctl kill --signal=STOP martlet-provision")
    interrupt(["machine", "add", host("n3"), "--yes"], at="n3: joining")
    sh("n1", "systemctl kill --signal=CONT martlet-provision")
    assert "'n2' has become a member" in operator("machine", "add", host("n3"), "--yes").stdout
    expect(["n1", "n2", "n3"])
    assert sh("n2", "systemctl show -P MainPID idle") == process != "0"
    assert "already in the cluster" in operator("machine", "replace", "n1", host("n2"), "--yes", code=2).stderr
    martlet("unit", "destroy", "idle", "--yes")
    verify("growing", began)


@slow
@needs(test_it_grows_to_three_members)
def test_a_promoted_worker_stays_a_member():
    reboot("n2")
    until("it is back", lambda: operator("status", code=None).returncode == 0)
    sh("n2", "martlet provision apply /var/lib/martlet/provision/user-data")
    until("it has joined", lambda: sh("n2", "martlet provision status | grep joined || :"))
    assert sh("n2", "grep ^role /etc/martlet/provision.conf") == "role = member"
    until("it differs", lambda: "cloud-config-differs" in problem_kinds())
    (advice,) = [row["command"] for row in query("health")["problems"] if row["kind"] == "cloud-config-differs"]
    operator(*shlex.split(advice)[1:], "--soak", "1s")
    until("all work", lambda: query("health")["health"] != "error")


def remains(name):
    """The files with a private key or a join token, apart from SSH's, and those of the store and of the volume."""
    keys = "grep -rlE 'PRIVATE KEY|martlet1[.]' /etc/martlet /var/lib/martlet /var/lib/cloud"
    data = f"find /var/lib/martlet /var/lib/containers -type f -path '*/store/*' -o -type f -path '*{VOLUME}*'"
    return sh(name, f"{keys} 2>&- || :; {data}").split()


def replace(old, new):
    assert remains(old)
    sh(old, "systemd-cat echo a line of an application; journalctl --sync")
    said = operator("machine", "replace", old, host(new), "--yes").stdout
    assert f"'{old}' has left" in said and "It has erased" in said, said
    assert remains(old) == [] and sh(new, f"cat {OWN_FILE}") == "for all"
    assert "a line of an application" not in sh(old, "journalctl --output=cat")
    assert not sh(old, "podman ps --quiet") and "has erased its keys" in sh(old, "martlet provision status || :")


@needs(test_it_grows_to_three_members)
def test_the_first_machine_is_replaced():
    began = time.monotonic()
    interrupt(["machine", "replace", "n1", host("n4"), "--yes"], at="is draining")
    replace("n1", "n4")
    expect(["n2", "n3", "n4"])
    operator("machine", "replace", "n1", host("n4"), "--yes")
    verify("replacing the first machine", began)


@slow
@needs(test_the_first_machine_is_replaced)
def test_all_three_are_replaced():
    began = time.monotonic()
    replace("n2", "n5")
    replace("n3", "n6")
    expect(SPARES)
    verify("replacing the other two", began)


@slow
@needs(test_all_three_are_replaced)
def test_a_retired_machine_is_added_again_and_succeeds_a_member():
    began = time.monotonic()
    assert "as a worker" in operator("machine", "add", host("n1"), "--yes").stdout
    assert "making 'n1' a member" in operator("machine", "retire", "n6", "--yes").stderr
    expect(["n1", "n4", "n5"])
    verify("retiring a member", began)


def presence():
    """Empty while the store elects a leader."""
    return [(row["machine"], row["there"]) for row in query("machine", "list") or []]


def blank(name):
    """Starts one more node, and returns it as a host."""
    add(name, ssh_hosts.own_config())
    ADDRESSES[name] = f"10.99.0.{name[1:]}"
    until(f"{name} listens", lambda: sh(name, "systemctl is-active ssh.socket || :") == "active")
    return host(name)


@slow
@needs(test_a_retired_machine_is_added_again_and_succeeds_a_member)
def test_a_dead_machine_is_replaced_and_its_volume_restored():
    began, dead, new = time.monotonic(), home(VOLUME), blank("n7")
    operator("backup", "target", "set", bucket.start(fails_every=1000))
    copied = time.monotonic() - 10
    operator("volume", "backup")
    rig("crash", dead)
    until("it is offline", lambda: (dead, False) in presence())
    assert "without what was written since" in operator("machine", "replace", dead, new, code=2).stderr
    stopped = time.monotonic()
    operator("machine", "replace", dead, new, "--yes")
    expect({"n1", "n4", "n5", "n7"} - {dead})
    LEDGER.write_off(lambda: until("the rows are read", rows), copied, stopped)
    verify("replacing a dead machine", began)


@slow
@needs(test_a_dead_machine_is_replaced_and_its_volume_restored)
def test_a_lost_majority_is_recovered_on_new_machines():
    began, hosts = time.monotonic(), [blank("n8"), host("n2")]
    survivor = home(VOLUME)
    lost = [row["machine"] for row in query("machine", "list") if row["machine"] != survivor]
    for name in lost:
        rig("crash", name)
    operator("cluster", "recover", *hosts, "--yes")
    for name in lost:
        until(
            f"{name} is retired",
            lambda name=name: operator("machine", "retire", name, "--yes", code=None).returncode == 0,
        )
    expect([survivor, "n2", "n8"])
    verify("losing two members", began)


@slow
@needs(test_a_lost_majority_is_recovered_on_new_machines)
def test_a_lost_cluster_is_restored_on_a_new_machine():
    new, copied = blank("n9"), time.monotonic()
    until(
        "the recovered machines have reported their copies",
        lambda: not operator("volume", "backup", code=None).returncode,
    )
    operator("backup", "create")
    assert "still answers" in operator("cluster", "recover", "--backup", "latest", new, "--yes", code=1).stderr
    for row in query("machine", "list"):
        rig("crash", row["machine"])
    stopped = time.monotonic()
    operator("backup", "restore", new, "--yes")
    assert [row["name"] for row in query("store", "member", "list")["members"]] == ["n9"]
    assert all("store = 10.99.0.9:2390\n" in config.read_text() for config in CONFIGS)
    LEDGER.write_off(lambda: until("the rows are read", rows, 300), copied, stopped)
    assert not LEDGER.compare(rows).missing


@slow
@needs(test_a_lost_cluster_is_restored_on_a_new_machine)
def test_the_two_machines_with_the_images_retire_at_once():
    began = time.monotonic()
    operator("machine", "add", host("n3"), host("n6"), "--yes")
    until("each image has two copies", lambda: {row["copies"] for row in query("image", "list")} == {2})
    holders = query("image", "list")[0]["machines"]
    commands = [subprocess.Popen(ssh_hosts.command("machine", "retire", name, "--yes")) for name in holders]
    assert [process.wait() for process in commands] == [0, 0]
    assert {row["copies"] for row in query("image", "list")} == {1}
    # The cloud-config of the last machine still lists it as a member.
    assert "as a worker" in operator("machine", "add", host(holders[0]), "--yes").stdout
    verify("retiring two machines", began)


main(__doc__, globals(), setup)
