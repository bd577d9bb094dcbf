"""The CLI on a workstation that reaches only n1, through 1:1 NAT. n1 to n3 are members, and n4 is a worker.

The workstation is a network namespace, and the bridge's namespace is its router. The tests run in order.
"""

import json
import random
import re
import shutil
import subprocess
import tarfile

from clusters import FOUR
from image_archives import archive
from image_nodes import destructive, main, needs, node, rig, slow, until
from releases import FOLDER, MARTLET, bundle, small_bundle
from rig_commands import live_process, rig_command, rig_folder

MACHINES = ["n1", "n2", "n3", "n4"]
# The workstation's copy of the operator's folder.
DIRECTORY = FOLDER / "relayed"
NAMESPACE = FOLDER / "workstation"
PUBLIC = "203.0.113.1"

WORKSTATION = f"""\
touch {NAMESPACE}
unshare --net={NAMESPACE} ip link set lo up
ip link add wan up type veth peer name eth0 netns {NAMESPACE}
ip addr add 198.51.100.1/24 dev wan
nsenter --net={NAMESPACE} ip -batch - <<BATCH
addr add 198.51.100.2/24 dev eth0
link set eth0 up
route add default via 198.51.100.1
BATCH
echo 1 >/proc/sys/net/ipv4/ip_forward
"""

UNIT = """\
[Service]
ExecStart=/bin/sh -c 'echo hello from the worker; exec sleep infinity'
[X-Fleet]
MachineID=n4
"""


def route(otherwise="drop"):
    """Translates the public address. `otherwise` is the verdict on all other connections."""
    rules = f"""
        table ip router
        delete table ip router
        table ip router {{
            chain translate {{ type nat hook prerouting priority dstnat; ip daddr {PUBLIC} dnat to 10.99.0.1; }}
            chain admit {{
                type filter hook forward priority 0;
                ct status dnat tcp dport {{ 2385, 2386, 2390 }} accept
                iifname wan meta l4proto tcp {otherwise}
            }}
        }}
    """
    rig("outside", "nft", "-f", "-", stdin=rules)


def command(network, *words):
    line = ["nsenter", f"--net={network}", "env", f"HOME={FOLDER}", f"MARTLET_CONFIG={DIRECTORY}/config", MARTLET]
    return rig_command("outside", *line, *map(str, words))


def martlet(*words, code=0, stdin="", network=NAMESPACE):
    """Returns both outputs. `code` is the expected exit code; None for any."""
    done = subprocess.run(command(network, *words), input=stdin, capture_output=True, text=True, timeout=600)
    assert code in (None, done.returncode), f"{words}: code {done.returncode}: {done.stdout}{done.stderr}"
    return done.stdout + done.stderr


def await_healthy():
    until("the cluster is healthy", lambda: martlet("status"), retry_on=(AssertionError,))


def setup():
    rig("outside", "sh", "-ec", WORKSTATION)
    route()
    config = shutil.copytree(FOLDER / "cluster", DIRECTORY) / "config"
    config.write_text(re.sub(r"(?m)^store = .*", f"store = {PUBLIC}:2390", config.read_text()))


def cleanup():
    martlet("image", "remove", "shop:1")
    rig("outside", "sh", "-ec", "nft delete table ip router; ip link delete wan; echo 0 >/proc/sys/net/ipv4/ip_forward")


def test_the_store_and_every_member_respond():
    await_healthy()
    if json.loads(martlet("status", "--json"))["leader_name"] == "n1":
        martlet("store", "leader", "move", "n2")
    martlet("store", "put", "greeting", "hello")
    assert martlet("store", "get", "greeting") == "hello\n"
    assert "unreachable" not in martlet("status") + martlet("health")
    martlet("store", "backup", FOLDER / "backup")


def test_logs_commands_and_updates_reach_a_worker():
    (FOLDER / "hello.service").write_text(UNIT)
    martlet("unit", "start", FOLDER / "hello.service")
    until("the log arrives", lambda: "hello from the worker" in martlet("unit", "journal", "hello"))
    for verdict in ("reject with tcp reset", "drop"):
        route(verdict)
        assert martlet("unit", "exec", "hello", "--", "uname", "-n") == "n4\n"
        for name in ("n1", "n4"):
            martlet("update", "status", "--machine", name)


def test_a_tunnel_carries_more_than_its_windows():
    text = random.Random(1).randbytes(10 << 20).hex()
    assert martlet("machine", "shell", "n4", "--", "cat", stdin=text) == text


def test_an_image_is_pushed_through_a_member():
    assert "kept on" in martlet("image", "push", archive("shop:1", "relayed", filler=6 << 20)[0])


def test_only_the_clusters_ports_are_relayed():
    route("reject with tcp reset")
    for address in ("10.99.0.4:22", "10.99.0.2:2380", "10.99.0.254:2387"):
        assert "not a port of Martlet" in martlet("update", "status", "--address", address, code=1)
    route()


def test_a_worker_does_not_pass_for_a_member():
    """A worker's firewall would refuse the workstation, so this dials from the machine's own namespace."""
    for name, words in (("n1", "port of martlet-scheduler"), ("n4", "not for '127.0.0.2'")):
        network = f"/proc/{live_process(rig_folder() / name / 'pid')}/ns/net"
        assert words in martlet("store", "get", "greeting", "--host", "127.0.0.2:2385", code=1, network=network)


def test_a_stopped_daemon_is_reported_as_the_member_sees_it():
    node("n4", "systemctl", "stop", "martlet-update")
    assert "connection refused" in martlet("update", "status", "--address", "10.99.0.4", code=1)
    node("n4", "systemctl", "start", "martlet-update")


def bundled_machines(name):
    martlet("support-bundle", FOLDER / name, code=None)
    with tarfile.open(FOLDER / name) as archive:
        paths = archive.getnames()
        missing = archive.extractfile(next(path for path in paths if path.endswith("missing.txt"))).read()
    assert PUBLIC.encode() not in missing.partition(b"the machine at")[2], missing
    return sorted({found[1] for path in paths if (found := re.search("/machines/(n[0-9][^/]*)/", path))})


@slow
def test_support_bundles_and_backups():
    assert bundled_machines("whole.tar") == MACHINES
    martlet("backup", "create", "--machine", "n2")
    assert "store-" in martlet("backup", "list")


@slow
@destructive
def test_the_ca_is_rotated():
    martlet("cluster", "rotate-ca", DIRECTORY, "--yes", "--wait", "3m")
    await_healthy()


@slow
@needs(test_logs_commands_and_updates_reach_a_worker)
@destructive
def test_a_rollout_also_reboots_the_relay():
    martlet("unit", "destroy", "hello", "--yes")
    await_healthy()
    martlet("update", "rollout", bundle("2"), "--soak", "2s", "--yes", "--timeout", "8m")
    await_healthy()
    assert json.loads(martlet("status", "--json"))["versions"] == {"2": len(MACHINES)}


@slow
def test_a_bundle_is_installed():
    martlet("update", "install", small_bundle("3", mebibytes=20), "--machine", "n4")


@slow
@needs(test_the_store_and_every_member_respond)
@destructive
def test_the_relay_and_a_recovery_work_without_a_quorum():
    rig("crash", "n2")
    rig("crash", "n3")
    node("n1", "systemctl", "restart", "martlet-scheduler")
    assert "unreachable" in martlet("status", code=1)
    assert bundled_machines("rest.tar") == ["n1", "n4"]
    assert "members at 10.99.0.2, 10.99.0.3," in martlet("cluster", "recover", DIRECTORY, "--yes")
    assert martlet("store", "get", "greeting") == "hello\n"


if __name__ == "__main__":
    main(__doc__, globals(), setup, cluster=FOUR, cleanup=cleanup)
