"""The daemons start on their own, and survive errors of systemd's bus, a stopped member and a restore.

The tests run in the order of the file: on fresh nodes, then on a cluster that is configured by hand, and
then on one with TLS and access control.
"""

import json
import re

import image_nodes
import secure_cluster
from nodes import is_unknown_name, needs, node, rig, service_conditions, slow, until, write
from secure_cluster import MEMBERS, is_healthy, journal, martlet, show

DAEMONS = {"discovery": 4404, "scheduler": 4405}
# More than the 128 calls that dbus-daemon lets one connection have open.
UNITS = 140
TEMPLATE = """\
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/true

[X-Service]
Name={name}
Port=80
Check=none
Drain=0s
"""
POLICY = "/etc/dbus-1/system.d/deny.conf"
DENIAL = """\
<busconfig><policy user="martlet">
<deny send_destination="org.freedesktop.systemd1" send_interface="org.freedesktop.{}" send_member="{}"/>
</policy></busconfig>
"""
KEYS = "http://127.0.0.1:4001/v2/keys"


def systemctl(name, *words, check=True):
    return node(name, "systemctl", *words, check=check)


def store(name):
    return f"martlet-store@{name}.service"


def await_healthy(name):
    for daemon, port in DAEMONS.items():
        until(f"{daemon} on {name} is healthy", lambda port=port: is_healthy(name, port))


def instances(service, name="n2"):
    """The number of the service's records in the store, or None without an answer."""
    conditions = service_conditions(martlet(name, "service", "show", service, "--json", check=False))
    return None if conditions is None else len(conditions)


def await_log(name, daemon, text):
    until(f"{daemon} on {name} logs '{text}'", lambda: text in journal(name, f"martlet-{daemon}"))


def await_renamed(old, new):
    until("all units were read again", lambda: (instances(new), instances(old)) == (UNITS, 0))


def declare(name):
    write("n1", "/etc/systemd/system/many@.service", TEMPLATE.format(name=name))
    systemctl("n1", "daemon-reload")


def deny(method):
    """Makes the bus answer discovery's calls of a method with an error; None allows all again."""
    write("n1", POLICY, DENIAL.format(*method.rsplit(".", 1)) if method else "<busconfig/>")
    systemctl("n1", "reload", "dbus")


def run_everywhere(unit):
    """Starts a global unit through n2, and waits until n1 runs it."""
    text = "[Service]\nEnvironment=DIR=/srv/app\nExecStart=/bin/sleep infinity\n[X-Fleet]\nGlobal=true\n"
    write("n2", f"/run/{unit}", text)
    start = ("unit", "start", "--no-block", f"/run/{unit}")
    until(f"'{unit}' is submitted", lambda: martlet("n2", *start, check=False).returncode == 0)
    until(f"'{unit}' runs on n1", lambda: show("n1", unit, "ActiveState") == "active")


def curl(name, *words):
    return node(name, "curl", "--silent", "--fail", "--max-time", "5", *words, check=False)


def resolves(service):
    return martlet("n3", "dns", "resolve", f"{service}.service.martlet", check=False).returncode == 0


def test_each_daemon_starts_alone_on_a_fresh_node():
    rig("down")
    rig("up", "3")
    for file in ("store/n2", "discovery", "scheduler", "update"):
        write("n2", f"/etc/martlet/{file}.conf", "")
    for name in ("n1", "n2"):
        systemctl(name, "start", store(name))
    for name in MEMBERS:
        for daemon in ("scheduler", "discovery", "update", "provision"):
            systemctl(name, "start", f"martlet-{daemon}")
    for daemon in DAEMONS:
        unit = f"martlet-{daemon}"
        await_log("n3", daemon, "cannot reach the store")
        until("the status says so", lambda unit=unit: "cannot reach the store" in show("n3", unit, "StatusText"))
    systemctl("n3", "start", store("n3"))
    for name in MEMBERS:
        await_healthy(name)
    until("the outage is no longer shown", lambda: "cannot" not in show("n3", "martlet-scheduler", "StatusText"))


@slow
@needs(test_each_daemon_starts_alone_on_a_fresh_node)
def test_the_socket_outlasts_many_restarts_of_its_member():
    for _ in range(6):
        systemctl("n1", "restart", store("n1"))
    assert show("n1", "martlet-store.socket", "ActiveState") == "active"
    await_healthy("n1")


def test_the_example_of_the_man_page_makes_a_cluster():
    node("n1", "martlet-store", "--generate-man-pages", "/run")
    page = node("n1", "cat", "/run/martlet-store.8").stdout.replace("\\-", "-")
    example = "".join(re.findall(r"^[a-z-]+ = .*\n", page, re.MULTILINE))
    example = re.sub(r"\bm(\d)", r"n\1", example).replace("10.0.0.", "10.99.0.")
    assert "initial-cluster" in example, page
    for name in MEMBERS:
        lines = [
            line if "initial-cluster" in line else line.replace("n1", name).replace(".0.1:", f".0.{name[1]}:")
            for line in example.splitlines(keepends=True)
            # Members advertise their listeners by default.
            if name == "n1" or not line.startswith("advertise")
        ]
        systemctl(name, "stop", "martlet-store.socket", store(name))
        node(name, "rm", "-r", f"/var/lib/martlet/store/{name}")
        write(name, f"/etc/martlet/store/{name}.conf", "".join(lines))
    for name in MEMBERS:
        systemctl(name, "start", store(name))
    until("the cluster is healthy", lambda: martlet("n1", "status", check=False).returncode == 0)

    def advertised():
        members = json.loads(martlet("n1", "store", "member", "list", "--json", "--timeout", "60s").stdout)["members"]
        return sorted(one["client_addresses"] for one in members)

    until("all advertise their listeners", lambda: advertised() == [[f"10.99.0.{n}:2390"] for n in "123"])
    # The daemons kept running while their store was replaced.
    run_everywhere("first.service")


def test_without_tls_the_daemons_use_other_members_while_theirs_is_stopped():
    for daemon in DAEMONS:
        await_log("n1", daemon, "can fail over")
    systemctl("n1", "stop", store("n1"))
    until("the keys API works", lambda: curl("n1", "-XPUT", f"{KEYS}/k", "-d", "value=1").returncode == 0)
    run_everywhere("second.service")
    assert show("n1", store("n1"), "ActiveState") == "inactive"


@slow
def test_registrations_survive_a_reload():
    secure_cluster.up()
    declare("one")
    systemctl("n1", "start", *(f"many@{number}" for number in range(UNITS)))
    until("all are registered", lambda: instances("one") == UNITS)
    declare("two")
    await_renamed("one", "two")


@slow
def test_errors_of_the_bus_keep_the_registrations_and_are_retried():
    for method, message, old, new in (
        ("DBus.Properties.Get", "cannot ask systemd for the files", "two", "three"),
        ("systemd1.Manager.ListUnits", "cannot watch systemd units", "three", "four"),
    ):
        deny(method)
        declare(new)
        await_log("n1", "discovery", message)
        assert instances(old) == UNITS
        deny(None)
        await_renamed(old, new)


@slow
def test_systemd_expands_nothing_in_a_remote_command():
    run_everywhere("web.service")
    words = ["${DIR}/cache", "$DIR", "$$", "%n", "%%", ";", "", "a b", "\\n"]
    in_unit = ["unit", "exec", "web", "--machine", "n1"]
    for target in (in_unit, ["machine", "shell", "n1"]):
        command = [*target, "--", "printf", "[%s]", *words]
        printed = until("the command runs", lambda command=command: martlet("n2", *command, check=False).stdout)
        assert printed == "".join(f"[{word}]" for word in words), printed
    done = martlet("n2", *in_unit, "--", "sh", "-c", "echo ${DIR}/cache; exit 3", check=False)
    assert (done.stdout, done.returncode) == ("/srv/app/cache\n", 3), done


@slow
def test_with_tls_the_daemons_use_other_members_while_theirs_is_stopped():
    systemctl("n1", "stop", store("n1"))
    systemctl("n1", "stop", "many@0")
    until("discovery publishes the change", lambda: instances("four") == UNITS - 1)
    run_everywhere("third.service")
    await_healthy("n1")
    assert show("n1", store("n1"), "ActiveState") == "inactive"


@slow
def test_discovery_resynchronises_after_a_restore():
    martlet("n2", "store", "backup", "/run/backup")
    backup = node("n2", "base64", "/run/backup").stdout
    declare("five")
    until("n3 has seen revisions after the backup", lambda: resolves("five"))
    cluster = ",".join(f"{name}=10.99.0.{name[1]}:2380" for name in MEMBERS)
    for name in MEMBERS:
        systemctl(name, "stop", store(name))
    for name in MEMBERS:
        data = f"/var/lib/martlet/store/{name}"
        node(name, "sh", "-c", f"base64 -d >/run/restore && mv {data} {data}.old", stdin=backup)
        options = ("--data-dir", data, "--name", name, "--initial-cluster", cluster)
        martlet(name, "store", "restore", "/run/restore", *options)
        node(name, "chown", "-R", "martlet:martlet", data)
    declare("six")
    for name in MEMBERS:
        systemctl(name, "start", store(name))
    until("n1 has published its services again", lambda: instances("six") == UNITS - 1)
    until("n3 follows the restored store", lambda: resolves("six") and is_unknown_name("n3", "five.service.martlet"))
    for daemon in ("discovery", "provision"):
        await_log("n3", daemon, "was restored or replaced")


image_nodes.main(__doc__, globals())
