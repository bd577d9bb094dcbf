"""Three members of the store on three nodes with real systemd, and what may befall them.

Run by `compose/check`; alone: `python3 Tests/Rig/members.py [TEST …]`.
"""

import json
import subprocess

from nodes import (NODES, RIG, ROOT, destructive, get, is_active, leader, main, main_pid, node, others, properties,
                   put, restarted, rig, service_conditions, settle, slow, unit, until, write)

JOINING = """\
name = {name}
listen = {address}:2390
peer-listen = {address}:2380
join = {other}:2390
"""

SHOP = """\
[Service]
ExecStart=/usr/bin/python3 -m http.server 8080 --directory /usr/share
[X-Service]
Port=8080
Check=http:/ 200
CheckInterval=1s
Drain=1h
"""

LOOKED_AT = """\
[Service]
ExecStart=/usr/bin/sleep infinity
[X-Service]
Port=9
Check=exec:/usr/bin/test -e /run/fine
CheckInterval=100ms
"""

# It says that it is ready. When /run/hang appears, it shortens its watchdog and then says nothing more.
WATCHED = """\
[Service]
Type=notify
NotifyAccess=all
WatchdogSec=1h
ExecStart=/bin/sh -c 'systemd-notify --ready; until test -e /run/hang; do sleep 0.1; done; \
    systemd-notify WATCHDOG_USEC=500000; exec sleep infinity'
[X-Service]
Port=9
Check=watchdog
"""

BROKEN = """\
[Service]
ExecStart=/usr/bin/sleep infinity
[X-Service]
Port=some
"""

# Calls and calls until it is told to stop; each call is a connection of its own.
CALLERS = """\
failed=0 done=/run/callers-done
rm -f $done; (read -r _; touch $done) <&3 &
echo begun
while [ ! -e $done ]; do
    curl --silent --fail --max-time 20 --output /dev/null http://127.0.0.1:4001/version || failed=$((failed + 1))
done
echo $failed of them failed
"""

# Holds a request back while a command runs; then says what came of it.
CALLER = """\
import socket, subprocess, sys
call = socket.create_connection(("127.7.7.7", 80), timeout=10)
call.sendall(b"GET / HTTP/1.0\\r\\n")
subprocess.run(sys.argv[1:], check=True)
try:
    call.sendall(b"\\r\\n")
    print(call.recv(15).decode() or "cut off")
except OSError:
    print("cut off")
"""

# A container of this machine's own programs, in the network that its unit has made.
CONTAINER = {
    "ociVersion": "1.0.2",
    "process": {"user": {"uid": 65534, "gid": 65534}, "cwd": "/", "env": ["PATH=/usr/bin"],
                "args": ["sh", "-c", "trap exit TERM; sleep infinity & wait"]},
    "root": {"path": "rootfs", "readonly": True},
    "mounts": [{"destination": "/proc", "type": "proc", "source": "proc"},
               {"destination": "/dev", "type": "tmpfs", "source": "tmpfs"},
               {"destination": "/usr", "type": "bind", "source": "/usr", "options": ["rbind", "ro"]}],
    "linux": {"namespaces": [{"type": "network", "path": "/run/netns/web"}]
              + [{"type": kind} for kind in ("pid", "mount", "ipc", "uts")]},
}
ROOTFS = """
mkdir -p "$1/usr" "$1/etc" && echo nameserver 127.0.0.1 >"$1/etc/resolv.conf"
for name in bin lib lib64; do ln -s "usr/$name" "$1/$name"; done
"""


def await_log(name, service, text):
    until(f"'{service}' logs {text!r}", lambda: text in node(name, "journalctl", "--no-pager", "-u", service).stdout)


# --- tests ----------------------------------------------------------------------------------------


def test_a_member_is_stopped_started_and_restarted_alone():
    victim = others(settle())[0]
    bystanders = {name: main_pid(name) for name in others(victim)}
    node(victim, "systemctl", "stop", unit(victim))
    assert properties(victim)["ActiveState"] == "inactive", "a stopped member is inactive, not failed"
    put(others(victim)[0], "alone", "while one is stopped")
    node(victim, "systemctl", "start", unit(victim))
    assert get(victim, "alone") == "while one is stopped"
    old = main_pid(victim)
    node(victim, "systemctl", "restart", unit(victim))
    assert is_active(victim) and main_pid(victim) != old
    assert get(victim, "alone") == "while one is stopped"
    assert bystanders == {name: main_pid(name) for name in bystanders}, "the others were left alone"


def test_a_killed_member_is_started_again_by_systemd():
    victim = others(settle())[0]
    put(victim, "killed", "before")
    before = properties(victim)
    node(victim, "kill", "-KILL", before["MainPID"])
    restarted(victim, int(before["MainPID"]))
    assert int(properties(victim)["NRestarts"]) == int(before["NRestarts"]) + 1
    assert get(victim, "killed") == "before"


@slow
def test_a_member_that_hangs_is_killed_by_the_watchdog():
    victim = others(settle())[0]
    old = main_pid(victim)
    node(victim, "kill", "-STOP", str(old))
    restarted(victim, old)
    await_log(victim, unit(victim), "Watchdog timeout")
    leader()


def test_the_leaders_node_is_lost_and_the_others_go_on():
    lost = settle()
    survivors = others(lost)
    put(lost, "lost", "written by the leader")
    rig("crash", lost)
    leader(survivors, other_than=lost)
    assert get(survivors[0], "lost") == "written by the leader"
    put(survivors[0], "lost", "written without it")
    rig("start", lost)
    settle()
    assert get(lost, "lost") == "written without it"


@slow
def test_a_leader_that_is_cut_off_cannot_write():
    old = settle()
    majority = others(old)
    put(old, "cut", "before")
    rig("cut", old)
    leader(majority, other_than=old)
    assert put(old, "cut", "by the old leader", check=False).returncode != 0
    put(majority[0], "cut", "by the majority")
    rig("heal", old)
    settle()
    for name in NODES:
        assert get(name, "cut") == "by the majority", f"'{name}' read something else"


def test_two_members_that_cannot_see_each_other_still_serve():
    first, second = others(settle())
    rig("cut", first, second)
    put(first, "between", "one")
    assert get(second, "between") == "one"
    rig("heal", first, second)
    settle()


def test_a_node_is_powered_off_and_comes_back():
    victim = settle()
    put(victim, "power", "off")
    rig("poweroff", victim)
    leader(others(victim), other_than=victim)
    rig("start", victim)
    settle()
    assert get(victim, "power") == "off"


@destructive
def test_a_removed_member_stays_down_until_it_joins_anew():
    leads = settle()
    victim, other = others(leads)
    # It is refused until the leader has heard from the members that stay.
    until("it is removed", lambda: node(
        other, "martlet", "store", "member", "remove", victim, "--yes", "--timeout", "30s", check=False).returncode == 0)
    until("it has failed for good", lambda: properties(victim)["ActiveState"] == "failed")
    gone = properties(victim)
    assert gone["ExecMainStatus"] == "4", gone["ExecMainStatus"]

    def last_words():
        journal = node(victim, "journalctl", "--no-pager", "-o", "cat", "-u", unit(victim)).stdout
        return [line for line in journal.splitlines() if "stopping permanently" in line]

    assert "--join" in until("it says what to do", last_words)[-1]
    # Nobody starts it again: neither systemd nor those who knock at the socket.
    until("the socket is closed", lambda: node(
        victim, "systemctl", "is-active", "--quiet", "martlet-store.socket", check=False).returncode != 0)
    for _ in range(3):
        node(victim, "timeout", "2", "martlet", "status", check=False)
    now = properties(victim)
    for name in ["ActiveState", "NRestarts", "InvocationID", "ExecMainStartTimestamp"]:
        assert now[name] == gone[name], f"{name} was {gone[name]!r} and is {now[name]!r}"
    address = f"10.99.0.{victim[1:]}"
    write(victim, f"/etc/martlet/store/{victim}.conf", JOINING.format(
        name=victim, address=address, other=f"10.99.0.{other[1:]}"))
    node(victim, "rm", "-rf", f"/var/lib/martlet/store/{victim}")
    node(victim, "systemctl", "restart", "martlet.target")
    settle()
    put(victim, "again", "a member")


def test_the_socket_belongs_to_the_group():
    settle()
    words = node("n1", "stat", "-c", "%a %G %F", "/run/martlet/store.sock").stdout.strip()
    assert words == "660 martlet socket", words
    refused = node("n1", "setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups",
                   "martlet", "status", check=False)
    assert refused.returncode != 0, "someone outside the group was served"


def conditions(name, service):
    """How the store knows each instance of a service, asked at this node."""
    done = node(name, "martlet", "service", "show", service, "--json", "--timeout", "30s", check=False)
    return service_conditions(done)


def test_a_unit_offers_its_service_while_it_is_up():
    settle()
    for name in NODES:
        node(name, "systemctl", "start", "martlet-discovery.service")
    write("n1", "/etc/systemd/system/shop.service", SHOP)
    write("n1", "/etc/systemd/system/broken.service", BROKEN)
    node("n1", "systemctl", "daemon-reload")
    node("n1", "systemctl", "start", "shop.service", "broken.service")
    until("the shop is open", lambda: conditions("n2", "shop") == ["well"])
    node("n1", "systemctl", "restart", "martlet-discovery.service")
    assert conditions("n3", "shop") == ["well"], "discovery comes back to what it said before"
    caller = subprocess.Popen(
        [RIG, "exec", "n1", "bash", "-c", "exec 3<>/dev/tcp/10.99.0.1/8080 && echo inside && read -r"],
        stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    assert caller.stdout.readline() == "inside\n"
    until("its stop would be delayed", lambda: node(
        "n1", "systemctl", "is-active", "martlet-drain@shop.service.service", check=False).returncode == 0)
    node("n1", "systemctl", "stop", "--no-block", "shop.service")
    until("callers are sent elsewhere first", lambda: conditions("n2", "shop") == ["draining"])
    assert node("n1", "systemctl", "is-active", "shop.service").stdout == "active\n"
    caller.communicate("\n")
    until("the shop is closed", lambda: conditions("n2", "shop") == [])
    node("n1", "systemctl", "start", "shop.service")
    until("the shop is open again", lambda: conditions("n2", "shop") == ["well"])
    node("n1", "systemctl", "kill", "--signal=KILL", "shop.service")
    until("the shop has crashed", lambda: conditions("n2", "shop") == [])
    await_log("n1", "martlet-discovery.service", "broken.service:4: invalid value 'some' for Port=")
    node("n1", "systemctl", "stop", "broken.service")


def test_who_comes_while_discovery_begins_anew_is_served():
    settle()
    node("n1", "systemctl", "start", "martlet-discovery.service")
    assert node("n1", "systemctl", "is-active", "martlet-discovery.socket").stdout == "active\n"
    callers = subprocess.Popen([RIG, "exec", "n1", "sh", "-c", "exec 3<&0; " + CALLERS], stdin=subprocess.PIPE,
                               stdout=subprocess.PIPE, text=True)
    assert callers.stdout.readline() == "begun\n"
    for _ in range(3):
        node("n1", "systemctl", "restart", "martlet-discovery.service")
    assert callers.communicate("\n")[0] == "0 of them failed\n"


def test_a_program_or_the_watchdog_says_whether_a_unit_is_well():
    settle()
    node("n1", "systemctl", "start", "martlet-discovery.service")
    write("n1", "/etc/systemd/system/looked-at.service", LOOKED_AT)
    write("n1", "/etc/systemd/system/watched.service", WATCHED)
    node("n1", "systemctl", "daemon-reload")
    node("n1", "systemctl", "start", "looked-at.service", "watched.service")
    until("who is watched is well", lambda: conditions("n1", "watched") == ["well"])
    node("n1", "touch", "/run/fine")
    until("the program finds it well", lambda: conditions("n1", "looked-at") == ["well"])
    node("n1", "rm", "/run/fine")
    until("the program finds it ill", lambda: conditions("n1", "looked-at") == ["failing"])
    node("n1", "touch", "/run/hang")
    until("who hangs is gone", lambda: conditions("n1", "watched") == [])
    node("n1", "systemctl", "stop", "looked-at.service")


def test_routes_of_the_kernel_outlive_a_restart():
    settle()
    example = ROOT / "services" / "examples" / "kernel-routes.conf"
    write("n1", "/etc/systemd/system/martlet-discovery.service.d/kernel-routes.conf", example.read_text())
    write("n1", "/etc/systemd/system/shop.service", SHOP + "Meta.Route=127.7.7.7:80\n")
    node("n1", "systemctl", "daemon-reload")
    node("n1", "systemctl", "restart", "martlet-discovery.service", "shop.service")
    until("the shop is open", lambda: conditions("n1", "shop") == ["well"])

    def during(*words):
        return node("n1", "python3", "-c", CALLER, *words).stdout

    def follows():
        return "to-127.7.7.7-80-tcp" in node("n1", "nft", "list", "ruleset").stdout

    until("the kernel knows the way", follows)
    assert during("systemctl", "restart", "martlet-discovery.service") == "HTTP/1.0 200 OK\n"
    assert follows()
    assert during("systemctl", "stop", "martlet-discovery.service") == "cut off\n"
    assert not follows()
    node("n1", "rm", "-r", "/etc/systemd/system/martlet-discovery.service.d")
    node("n1", "systemctl", "daemon-reload")
    node("n1", "systemctl", "stop", "shop.service")


@destructive
def test_a_container_has_the_cluster_on_its_own_loopback():
    settle()
    node("n1", "systemctl", "start", "martlet-discovery.service")
    for example in (ROOT / "services" / "examples").iterdir():
        write("n1", f"/etc/systemd/system/{example.name}", example.read_text())
    write("n1", "/var/lib/containers/web/config.json", json.dumps(CONTAINER))
    node("n1", "sh", "-ec", ROOTFS, "sh", "/var/lib/containers/web/rootfs")
    node("n1", "systemctl", "daemon-reload")
    node("n1", "systemctl", "start", "container@web.service")

    def within(*words):
        return node("n1", "runc", "exec", "web", *words, check=False).stdout

    def ask(path, *more):
        return within("curl", "--silent", "--max-time", "10", f"http://127.0.0.1:4001{path}", *more)

    def system_keys():
        return node("n2", "martlet", "store", "range", "AG5vZGVz", "--prefix", "--base64", "--keys-only").stdout

    until("it runs", lambda: within("echo", "here") == "here\n")
    assert "eth0" in within("cat", "/proc/net/dev") and "vn1" not in within("cat", "/proc/net/dev")
    assert json.loads(ask("/v2/keys/port", "-XPUT", "-dvalue=80"))["node"]["value"] == "80"
    assert node("n2", "martlet", "keys", "get", "/port").stdout == "80\n"
    until("it knows names", lambda: "10.99.0.1" in within("getent", "ahostsv4", "n1.node.martlet"))
    # The machines' records, by every name that there might be for them.
    before = system_keys()
    assert "nodes/n1" in before
    assert "kvs" not in ask("/v3/kv/range", "-d", '{"key": "AG5vZGVzLw==", "range_end": "AG5vZGVzMA=="}')
    assert "denied" in ask("/v3/kv/put", "-d", '{"key": "AG5vZGVzL24x", "value": "AA=="}')
    ask("/v3/kv/deleterange", "-d", '{"key": "AA==", "range_end": "AA=="}')
    ask("/v2/keys/%00nodes/n1", "-XPUT", "-dvalue=x")
    ask("/v2/keys/%00nodes?recursive=true", "-XDELETE")
    assert system_keys() == before
    # From now on it has a part of the tree, and of the names.
    write("n1", "/etc/martlet/containers/web", "ATTACH=--root /apps/web --service shop\n")
    node("n1", "systemctl", "restart", "martlet-discovery@web.service")
    until("it has a root of its own", lambda: '"/own"' in ask("/v2/keys/own", "-XPUT", "-dvalue=1"))
    assert node("n2", "martlet", "keys", "get", "/apps/web/own").stdout == "1\n"
    assert "etcdserver" not in ask("/v3/kv/range", "-d", '{"key": "AA=="}')
    until("it still knows names", lambda: "10.99.0.1" in within("getent", "ahostsv4", "n1.node.martlet"))
    node("n1", "systemctl", "stop", "container@web.service")
    until("its network goes with it", lambda: node("n1", "ip", "netns").stdout == "")


def test_a_member_without_its_configuration_does_not_start():
    done = node("n1", "systemctl", "start", "martlet-store@stranger.service", check=False)
    assert done.returncode != 0
    await_log("n1", "martlet-store@stranger.service", "/etc/martlet/store/stranger.conf")


main(__doc__, globals())
