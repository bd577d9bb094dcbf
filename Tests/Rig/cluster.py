"""A cluster from `martlet cluster init`, on nodes with real systemd: n1 to n3 are members, n4 is a worker.

The tests build on each other and run in order. Alone: `python3 Tests/Rig/cluster.py`.
"""

import base64
import json
import re

from nodes import needs, node, rig, run_file, service_conditions, slow, until, write
from secure_cluster import (
    FOLDER,
    MEMBERS,
    WORKER,
    await_joined,
    await_machines,
    await_voters,
    cloud_config,
    is_healthy,
    join_status,
    journal,
    martlet,
    operator,
    provision,
    show,
)

SPARE = "n5"
DAEMONS = ("martlet-discovery*", "martlet-scheduler", "martlet-update", "martlet-provision")

WEB = """\
[Service]
ExecStart=/bin/sh -c 'cat "$CREDENTIALS_DIRECTORY/password"; echo; exec python3 -m http.server 8080 -d /usr/share'
[X-Service]
Port=8080
Check=http:/ 200
CheckInterval=200ms
Drain=0s
Meta.Route=127.7.7.7:80
[X-Martlet]
Secret=password
Exclusive=yes
[X-Fleet]
MachineID=n4
"""

LOCAL = """\
[Service]
ExecStart=/usr/bin/sleep infinity
[X-Service]
Port=9
Check=none
Drain=0s
"""


def encoded(key):
    return base64.b64encode(b"\0" + key.encode()).decode()


def system_keys(prefix):
    return operator("store", "range", "--base64", "--prefix", "--keys-only", encoded(prefix)).stdout


def is_denied(*words):
    done = martlet(WORKER, *words, check=False)
    return done.returncode == 1 and "user 'worker:n4' may not" in done.stderr


def instances(service):
    return service_conditions(operator("service", "show", service, "--json", check=False))


def certificate(name):
    text = martlet(name, "cert", "show", "/etc/martlet/pki/machine.crt", "--json").stdout
    return json.loads(text)["certificates"][0]


def await_refusal(name, words):
    until(f"{name} is refused with {words!r}", lambda: re.match(f"state = refused\n.*{words}", join_status(name)))
    until("its log says so", lambda: words in journal(name))
    until("its status says so", lambda: words in show(name, "martlet-provision.service", "StatusText"))
    assert not is_healthy(name, 4407)
    assert node(name, "test", "-e", "/etc/martlet/cluster.conf", check=False).returncode != 0


def stop_daemons(name):
    """systemctl waits only for the units that it is given, and a later start would cancel the stops of the others."""
    node(name, "systemctl", "stop", "martlet.target", "martlet-store*", *DAEMONS)


def await_members_log(words):
    until(f"a member logs {words!r}", lambda: any(words in journal(name) for name in MEMBERS))


# --- tests ----------------------------------------------------------------------------------------


def test_a_machine_without_configuration_is_a_cluster_of_one():
    node(SPARE, "systemctl", "start", "martlet.target")
    martlet(SPARE, "status", "--wait")
    for port in (4403, 4404, 4405, 4407):
        until(f"port {port} reports health", lambda: is_healthy(SPARE, port))
    until("it takes units", lambda: SPARE in martlet(SPARE, "machine", "list").stdout)
    await_joined(SPARE)
    assert node(SPARE, "martlet", "status", "--host", "10.99.0.5", "--timeout", "1s", check=False).returncode
    martlet(SPARE, "cluster", "init", "/run/own", "--no-install")
    access = martlet(SPARE, "store", "auth", "status", "--json", "--config", "/run/own/config")
    assert json.loads(access.stdout)["enabled"]
    node(SPARE, "curl", "-fsS", "http://127.0.0.1:4001/v2/keys/greeting", "-XPUT", "-d", "value=hello")
    martlet(SPARE, "machine", "reset", "--local", "--no-reboot", "--yes")


def test_hand_made_members_keep_the_socket():
    for member in ("other", SPARE):
        write(SPARE, f"/etc/martlet/store/{member}.conf", "listen-unix = /run/martlet/store.sock\n")
        node(SPARE, "systemctl", "start", "martlet.target", f"martlet-store@{member}.service")
        assert json.loads(martlet(SPARE, "status", "--wait", "--json").stdout)["leader_name"] == member
        assert (show(SPARE, "martlet-store@n5.service", "ActiveState") == "active") == (member == SPARE)
        stop_daemons(SPARE)
        node(SPARE, "rm", "-r", f"/etc/martlet/store/{member}.conf", f"/var/lib/martlet/store/{member}")


def test_three_members_form_a_cluster():
    listed = [word for name in MEMBERS for word in ("--member", f"{name}=10.99.0.{name[1:]}")]
    operator("cluster", "init", FOLDER, *listed)
    provision("n1", cloud_config("member"))
    until("n1 waits for a majority", lambda: "majority" in join_status("n1"))
    for unit in ("martlet-store@n1", "martlet-discovery", "martlet-scheduler"):
        assert show("n1", unit, "ActiveState") == "inactive", f"{unit} runs before the join"
    for name in MEMBERS[1:]:
        provision(name, cloud_config("member"))
    await_voters(3)
    for name in MEMBERS:
        await_joined(name)
        martlet(name, "status", "--wait")
    assert json.loads(operator("store", "auth", "status", "--json").stdout)["enabled"]
    in_group = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--groups=martlet"]
    node("n2", *in_group, "martlet", "status", "--wait")
    assert node("n2", *in_group, "cat", "/etc/martlet/pki/ca.key", check=False).returncode != 0
    without_certificate = ["--host", "10.99.0.1:2390", "--ca", "/etc/martlet/pki/ca.crt"]
    assert martlet("n2", "store", "get", "x", *without_certificate, check=False).returncode == 1


@needs(test_three_members_form_a_cluster)
def test_a_worker_joins_and_runs_a_unit_with_a_secret():
    provision(WORKER, cloud_config("worker"))
    await_joined(WORKER)
    assert certificate(WORKER)["name"] == "worker:n4"
    assert show(WORKER, "martlet-store@n4", "ActiveState") == "inactive"
    operator("secret", "put", "password", "--timeout", "60s", stdin="swordfish")
    operator("secret", "put", "other", stdin="not for n4")
    write("n3", "/run/web.service", WEB)
    await_machines([WORKER])
    operator("unit", "start", "/run/web.service")
    until("the service is registered", lambda: instances("web") == ["well"])
    # The health checks log ten lines a second, which soon push the first line out of the default tail.
    journal = ("unit", "journal", "--lines", "10000", "web.service")
    until("it has the secret", lambda: "swordfish" in operator(*journal, check=False).stdout)
    assert operator("unit", "exec", "web.service", "--", "hostname").stdout == "n4\n"
    assert operator("machine", "shell", WORKER, "--", "hostname").stdout == "n4\n"
    for name in (WORKER, "n1"):
        write(name, "/etc/resolv.conf", "nameserver 127.0.0.1\n")
        until("DNS has it", lambda: "10.99.0.4" in node(
            name, "getent", "ahostsv4", "web.service.martlet", check=False).stdout)
        until("the route leads to it", lambda: node(
            name, "curl", "--silent", "--fail", "http://127.7.7.7/", check=False).returncode == 0)


def test_a_worker_registers_a_service_of_its_own():
    write(WORKER, "/etc/systemd/system/local.service", LOCAL)
    node(WORKER, "systemctl", "daemon-reload")
    node(WORKER, "systemctl", "start", "local.service")
    until("it is registered", lambda: instances("local") == ["well"])
    node(WORKER, "systemctl", "stop", "local.service")
    until("it is gone", lambda: instances("local") == [])


def test_a_worker_is_less_than_root():
    assert martlet(WORKER, "store", "get", "--base64", encoded("secrets/password")).stdout
    for key in ("secrets/other", "units/web.service", "work/n1/x.service", "identities/n1"):
        assert is_denied("store", "get", "--base64", encoded(key)), key
    for key in ("units/x.service", "work/n4/x.service", "machines/n1", "nodes/n1", "reports/web.service/n1",
                "services/web/n1/web.service/1", "calls/shell/n1/1", "scheduler/1", "identities/n9"):
        assert is_denied("store", "put", "--base64", encoded(key), "AA=="), key
    assert is_denied("store", "put", "plain", "value")
    assert is_denied("store", "member", "remove", "n1", "--yes")
    assert is_denied("store", "user", "add", "eve", "--no-password")
    assert is_denied("store", "backup", "/run/backup")


def test_every_machine_returns_after_a_power_cut():
    for name in ("n1", WORKER):
        before = certificate(name)["serial"]
        rig("crash", name)
        rig("start", name)
        await_voters(3)
        until(f"{name} is healthy", lambda: is_healthy(name, 4407) and is_healthy(name, 4405))
        assert certificate(name)["serial"] == before
    until("the unit runs again", lambda: show(WORKER, "web.service", "ActiveState") == "active", patience=60)


@needs(test_a_worker_joins_and_runs_a_unit_with_a_secret)
def test_a_worker_loses_a_secret_with_its_unit():
    operator("unit", "destroy", "web.service", "--yes")
    until("the secret is denied", lambda: is_denied("store", "get", "--base64", encoded("secrets/password")))
    until("the assignment is gone", lambda: "work/n4" not in system_keys("work/"))
    assert show(WORKER, "web.service", "ActiveState") == "inactive"


def test_a_worker_that_was_cut_off_stops_what_it_no_longer_has():
    write("n3", "/run/plain.service", "[Service]\nExecStart=/usr/bin/sleep infinity\n[X-Fleet]\nMachineID=n4\n")
    operator("unit", "start", "/run/plain.service")
    rig("cut", WORKER)
    until("the worker is lost", lambda: "machines/n4" not in system_keys("machines/"))
    operator("unit", "destroy", "plain.service", "--yes")
    # The assignment waits for the worker, and says GONE. Without it the worker must ask to report the unit.
    assert "work/n4/plain.service" in system_keys("work/")
    operator("store", "delete", "--base64", encoded("work/n4/plain.service"))
    until("its permission is gone", lambda: "plain" not in operator("store", "role", "get", "worker:n4").stdout)
    rig("heal", WORKER)
    until("the unit is stopped", lambda: show(WORKER, "plain.service", "ActiveState") == "inactive")


def test_a_blank_first_member_joins_and_does_not_found():
    stop_daemons("n1")
    node("n1", "sh", "-c", "cd /etc/martlet && rm -r pki/machine.* cluster.conf store/* /var/lib/martlet/store/n1")
    # If n1 led, the next leader refuses this until it has heard from the other member.
    remove = ("store", "member", "remove", "n1", "--yes", "--timeout", "30s")
    until("n1 is removed", lambda: operator(*remove, check=False).returncode == 0)
    node("n1", "systemctl", "start", "martlet.target")
    await_voters(3)


def test_a_wrong_token_is_refused_on_both_sides():
    worker = cloud_config("worker")
    provision(SPARE, re.sub(r"(token: martlet1\.\w+\.)\w+", r"\g<1>0123", worker))
    await_refusal(SPARE, "is damaged")
    await_members_log("refused 'n5' at 10.99.0.5: the token is for another machine, is damaged")
    operator("cluster", "init", f"{FOLDER}-other", "--member", "10.99.0.1")
    provision(SPARE, cloud_config("worker", f"{FOLDER}-other"))
    await_refusal(SPARE, "belongs to another cluster")
    await_members_log("refused 'n5' at 10.99.0.5: the token belongs to another cluster")


@needs(test_three_members_form_a_cluster)
def test_a_member_that_is_not_listed_joins_later():
    provision(SPARE, cloud_config("member"))
    await_joined(SPARE)
    await_voters(4)


def test_a_name_is_taken_until_it_is_forgotten():
    stop_daemons(WORKER)
    node(WORKER, "sh", "-c", "rm /etc/martlet/pki/machine.* /etc/martlet/cluster.conf")
    node(WORKER, "systemctl", "start", "martlet.target")
    await_refusal(WORKER, "belongs to another machine")
    # Its next attempt would be admitted, and bring the user back at once.
    node(WORKER, "systemctl", "stop", "martlet-provision.service")
    operator("cluster", "forget", WORKER, "--yes")
    until("its user is gone", lambda: "worker:n4" not in operator("store", "user", "list").stdout)
    node(WORKER, "systemctl", "start", "martlet-provision.service")
    await_joined(WORKER)


def test_the_ca_is_rotated():
    node("n3", "cp", "-a", FOLDER, f"{FOLDER}-old")
    operator("cluster", "rotate-ca", FOLDER, "--yes", "--wait", "90s")
    assert certificate(WORKER)["issuer"] == "Martlet generation 2"
    martlet(WORKER, "store", "member", "list")
    old = ["--config", f"{FOLDER}-old/config", "--ca", f"{FOLDER}/pki/ca.crt"]
    assert "does not trust the CA" in operator("store", "user", "list", *old, check=False).stderr
    await_voters(4)


@slow
@needs(test_a_worker_loses_a_secret_with_its_unit, test_a_member_that_is_not_listed_joins_later)
def test_certificates_are_renewed_without_a_restart():
    for name in [*MEMBERS, SPARE]:
        node(name, "sh", "-c", "echo 'certificate-lifetime = 20s' >>/etc/martlet/provision.conf")
        node(name, "systemctl", "restart", "martlet-provision.service")
    process = show(WORKER, "martlet-scheduler.service", "MainPID")
    node(WORKER, "ip", "address", "add", "10.98.0.4/24", "dev", "eth0")
    node(WORKER, "sh", "-c", "echo 10.98.0.4 >/etc/martlet/address")
    until("the new address is certified", lambda: "10.98.0.4" in certificate(WORKER)["names"])
    first = certificate(WORKER)
    until("the certificate is renewed", lambda: certificate(WORKER)["serial"] != first["serial"])
    await_members_log("renewed the certificate of 'n4'")
    until("the scheduler has loaded one", lambda: "reloaded certificate" in journal(WORKER, "martlet-scheduler"))
    assert show(WORKER, "martlet-scheduler.service", "MainPID") == process


def setup():
    rig("down")
    rig("up", "5")


run_file(__doc__, globals(), setup)
