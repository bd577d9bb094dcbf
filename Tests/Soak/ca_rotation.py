"""Revocation, and a rotation of the CA under load, on a cluster from `martlet cluster init`.

n1 to n3 are members, and n4 and n5 are workers. The tests build on each other and run in order.
"""

import json

import image_nodes
from nodes import node, rig, slow, until, write
from secure_cluster import (
    FOLDER,
    MEMBERS,
    OPERATOR,
    WORKER,
    await_joined,
    await_voters,
    cloud_config,
    join_status,
    journal,
    martlet,
    operator,
    provision,
    show,
)

SPARE = "n5"
OLD = f"{FOLDER}-old"
PKI = "/etc/martlet/pki"
STORE = "10.99.0.1:2390,10.99.0.2:2390,10.99.0.3:2390"
DAEMONS = ["martlet-discovery", "martlet-scheduler", "martlet-update", "martlet-provision"]
EDIT = "# An edit of the operator's.\nwrite_files:\n  - path: /etc/edited\n    content: kept\n"

SERVICE = """\
[Service]
ExecStart=/usr/bin/sleep infinity
[X-Fleet]
MachineID=n4
"""

# Each line of the log is the exit code of one request.
LOAD = """\
while [ ! -e /run/load.stop ]; do
    martlet $1 --timeout 60s >/dev/null 2>>/run/load.errors; echo $? >>/run/load.codes; sleep 0.2
done
"""


def setup():
    rig("down")
    rig("up", "5")
    listed = [word for name in MEMBERS for word in ("--member", f"{name}=10.99.0.{name[1:]}")]
    operator("cluster", "init", FOLDER, *listed, "--store-option", "election-ms=2000")
    node("n3", "sh", "-c", f"cat >>{FOLDER}/member.yaml", stdin=EDIT)
    for name in [*MEMBERS, WORKER, SPARE]:
        provision(name, cloud_config("member" if name in MEMBERS else "worker"))
    await_voters(3)
    await_machines([*MEMBERS, WORKER, SPARE])


def await_machines(names):
    def question():
        done = operator("machine", "list", "--json", check=False)
        return set(names) <= {row["machine"] for row in json.loads(done.stdout or "[]") if row["there"]}

    until(f"{names} are online", question)


def credentials(stem, ca=FOLDER):
    return ["--host", STORE, "--ca", f"{ca}/pki/ca.crt", "--cert", f"{stem}.crt", "--key", f"{stem}.key"]


def add_user(name):
    operator("store", "user", "add", name, "--no-password")
    operator("store", "user", "grant-role", name, "root")
    operator("cert", "client", name, "--dir", f"{FOLDER}/pki")
    return f"{FOLDER}/pki/client-{name}"


def copy_machine_credentials(name):
    stem = f"/run/copy-{name}"
    for kind in ("crt", "key"):
        write("n3", f"{stem}.{kind}", node(name, "cat", f"{PKI}/machine.{kind}").stdout)
    return stem


def accepting(stem):
    """The ports of n1 and of the worker that complete a TLS handshake with this certificate."""
    script = """\
import socket, ssl, sys
context = ssl.create_default_context(cafile=sys.argv[2])
context.load_cert_chain(sys.argv[1] + ".crt", sys.argv[1] + ".key")
context.set_alpn_protocols(["martlet/1"])
for host, port in [(1, 2380), (1, 2385), (1, 2386), (1, 2387), (1, 2390), (4, 2385), (4, 2387)]:
    address = f"10.99.0.{host}"
    with context.wrap_socket(socket.create_connection((address, port), 20), server_hostname=address) as tls:
        try:
            if tls.recv(1):
                print(f"n{host}:{port}")
        except ssl.SSLError:
            pass
"""
    return node("n3", "python3", "-c", script, stem, f"{FOLDER}/pki/ca.crt").stdout.split()


def background(name, unit, *words):
    node(name, "systemd-run", "--quiet", "--remain-after-exit", "--unit", unit, *words)


def watch_with(stem, unit):
    background("n3", unit, "martlet", "store", "watch", "watched", *credentials(stem))
    until("the watch runs", lambda: operator("store", "put", "watched", unit) and unit in journal("n3", unit).split())


def assert_cut_off(stem, unit):
    until("every port refuses it", lambda: not accepting(stem))
    watch_with(f"{FOLDER}/pki/client-root", f"after-{unit}")

    def misses_a_change():
        value = str(json.loads(operator("store", "put", "other", "", "--json").stdout))
        value = "change-" + "".join(filter(str.isdigit, value))
        operator("store", "put", "watched", value)
        until("a valid watch sees it", lambda: value in journal("n3", f"after-{unit}"))
        return value not in journal("n3", unit)

    until("its open connection is closed", misses_a_change)
    node("n3", "systemctl", "stop", unit, f"after-{unit}")


def trusted(name):
    shown = json.loads(martlet(name, "cert", "show", f"{PKI}/ca.crt", "--json").stdout)
    return [certificate["name"] for certificate in shown["certificates"]]


def processes(name):
    return [show(name, unit, "MainPID") for unit in DAEMONS]


def rotate(*words, check=True):
    return operator("cluster", "rotate-ca", FOLDER, "--yes", *words, check=check)


def reset(name):
    martlet(name, "machine", "reset", "--local", "--no-reboot", "--yes")


def remove(name):
    until(f"{name} is removed", lambda: operator("machine", "remove", name, "--yes", check=False).returncode == 0)


# --- tests ----------------------------------------------------------------------------------------


@slow
def test_a_deleted_user_is_refused_even_if_the_name_returns():
    stem = add_user("alice")
    assert len(accepting(stem)) == 6
    # A running command would read the new user's credentials, if they appeared in the place of its own.
    node("n3", "sh", "-c", f"mv {stem}.crt /run/alice.crt; mv {stem}.key /run/alice.key")
    watch_with("/run/alice", "alice")
    operator("store", "user", "delete", "alice", "--yes")
    add_user("alice")
    assert_cut_off("/run/alice", "alice")
    operator("store", "put", "a", "1", *credentials(stem))


@slow
def test_a_revoked_certificate_is_refused():
    stem = add_user("bob")
    watch_with(stem, "bob")
    assert "on all machines" in operator("cert", "revoke", f"{stem}.crt", "--dir", f"{FOLDER}/pki", "--yes").stdout
    assert_cut_off(stem, "bob")


@slow
def test_a_removed_worker_is_refused_even_if_the_name_returns():
    stem = copy_machine_credentials(SPARE)
    assert len(accepting(stem)) == 6
    reset(SPARE)
    remove(SPARE)
    provision(SPARE, cloud_config("worker"))
    await_machines([SPARE])
    assert accepting(stem) == []


@slow
def test_a_rotation_fails_no_request_although_a_member_and_the_command_crash():
    node("n3", "cp", "-a", FOLDER, OLD)
    write("n3", "/run/app.service", SERVICE)
    operator("unit", "start", "/run/app.service")
    operator("store", "backup", f"{OLD}/before.backup")
    before = [processes("n1"), processes(WORKER), show(WORKER, "app.service", "MainPID")]
    loads = {"n3": "store get a", "n1": "store get a", WORKER: "store member list"}
    for name, request in loads.items():
        write(name, "/run/load.sh", LOAD)
        background(name, "load", *(OPERATOR if name == "n3" else []), "sh", "/run/load.sh", request)
    background("n3", "load-writes", *OPERATOR, "sh", "/run/load.sh", "store put b 1 --exactly-once")
    watch_with(f"{OLD}/pki/client-root", "old-root")

    rig("poweroff", SPARE)
    stopped = rotate("--wait", "20s", check=False)
    assert stopped.returncode == 1 and "still waiting for n5" in stopped.stderr, stopped
    assert "--skip n5" in stopped.stderr, stopped
    assert "alice, bob" in rotate("--skip", SPARE, "--prepare").stdout
    assert trusted("n1") == ["Martlet", "Martlet generation 2"]

    rig("crash", "n2")
    background("n3", "rotation", *OPERATOR, "martlet", "cluster", "rotate-ca", FOLDER, "--skip", SPARE)
    until("only n2 is missing", lambda: "waiting for n2 to get a new certificate" in journal("n3", "rotation"))
    node("n3", "systemctl", "kill", "--signal=KILL", "rotation")
    rig("start", "n2")
    done = json.loads(rotate("--skip", SPARE, "--json").stdout)
    assert (done["phase"], done["generation"], done["users"]) == ("done", 2, ["alice", "bob"]), done

    assert_cut_off(f"{OLD}/pki/client-root", "old-root")
    for name in loads:
        node(name, "touch", "/run/load.stop")
        until("the load has ended", lambda name=name: show(name, "load", "SubState") == "exited")
        codes = node(name, "cat", "/run/load.codes").stdout.split()
        assert set(codes) == {"0"} and len(codes) > 10, node(name, "cat", "/run/load.errors").stdout
    assert [processes("n1"), processes(WORKER), show(WORKER, "app.service", "MainPID")] == before
    for name in [*MEMBERS, WORKER]:
        assert trusted(name) == ["Martlet generation 2"]
    await_voters(3)
    assert operator("unit", "exec", "app.service", "--", "echo", "reached").stdout.strip() == "reached"


@slow
def test_the_folder_has_the_new_credentials_and_keeps_the_rest():
    assert cloud_config("member").endswith(EDIT)
    old_key = node("n3", "cat", f"{OLD}/pki/ca.key").stdout
    assert node("n3", "sh", "-c", f"cat {FOLDER}/pki/previous/*.key").stdout == old_key
    assert node("n1", "cat", f"{PKI}/ca.key").stdout == node("n3", "cat", f"{FOLDER}/pki/ca.key").stdout != old_key
    martlet("n3", "status", "--config", f"{FOLDER}/config")
    states = [row["state"] for row in json.loads(operator("cluster", "token", "list", "--json").stdout)]
    assert states == ["revoked", "valid"]


@slow
def test_a_worker_that_was_off_catches_up():
    rig("start", SPARE)
    await_machines([SPARE])
    assert trusted(SPARE) == ["Martlet generation 2"]
    martlet(SPARE, "store", "member", "list")


@slow
def test_an_old_cloud_config_does_not_bring_the_old_ca_back():
    for text in (cloud_config("member"), cloud_config("member", OLD)):
        provision("n2", text)
        assert trusted("n2") == ["Martlet generation 2"]
    martlet("n2", "provision", "rollback")
    rig("poweroff", "n2")
    rig("start", "n2")
    await_voters(3)
    await_joined("n2")
    assert trusted("n2") == ["Martlet generation 2"]


@slow
def test_a_backup_from_before_the_rotation_does_not_bring_the_old_ca_back():
    running = show(WORKER, "app.service", "MainPID")
    for name in MEMBERS:
        reset(name)
    for name in MEMBERS:
        provision(name, cloud_config("member"))
    words = ("cluster", "recover", FOLDER, "--yes", "--overwrite", "--backup", f"{OLD}/before.backup")
    for name in MEMBERS:
        until("its join port is open", lambda name=name: ":2386 " in node(name, "ss", "-ltn").stdout)
    operator(*words)
    await_voters(3)
    await_machines([*MEMBERS, WORKER, SPARE])
    assert operator("store", "get", "b", check=False).stdout == ""
    assert show(WORKER, "app.service", "MainPID") == running
    for name in [*MEMBERS, WORKER]:
        assert trusted(name) == ["Martlet generation 2"]
    assert accepting(f"{OLD}/pki/client-root") == []


@slow
def test_only_the_new_cloud_configs_admit_a_machine():
    reset(SPARE)
    remove(SPARE)
    old_hash, new_hash = (cloud_config("worker", folder).split("martlet1.")[1][:64] for folder in (OLD, FOLDER))
    old_secret = cloud_config("worker", OLD).split("    ca-cert:")[0].replace(old_hash, new_hash)
    for text in (cloud_config("member", OLD), cloud_config("worker", OLD), old_secret):
        provision(SPARE, text)
        until("it is refused", lambda: "refused" in (status := join_status(SPARE)) and "was rotated" in status)
        reset(SPARE)
    provision(SPARE, cloud_config("member"))
    await_voters(4)


@slow
def test_a_lost_folder_is_rebuilt_from_the_machines():
    node("n3", "rm", "-r", FOLDER)
    for name in ("ca.crt", "ca.key"):
        write("n3", f"{FOLDER}/pki/{name}", node("n1", "cat", f"{PKI}/{name}").stdout)
    for name, role in (("n1", "member"), (WORKER, "worker")):
        write("n3", f"{FOLDER}/{role}.yaml", node(name, "cat", "/var/lib/martlet/provision/applied-config").stdout)
    missing = rotate(check=False)
    assert missing.returncode == 1 and f"'{FOLDER}/config' does not exist" in missing.stderr, missing
    operator("cert", "client", "root", "--dir", f"{FOLDER}/pki")
    files = "ca-file = pki/ca.crt\ncert-file = pki/client-root.crt\nkey-file = pki/client-root.key\n"
    write("n3", f"{FOLDER}/config", f"store = {STORE}\n{files}")
    martlet("n3", "store", "user", "list", "--config", f"{FOLDER}/config")


@slow
def test_a_removed_member_is_refused_and_a_second_rotation_goes_on_without_it():
    await_machines([SPARE])
    stem = copy_machine_credentials(SPARE)
    assert len(accepting(stem)) == 7
    rig("crash", SPARE)
    stopped = rotate("--wait", "20s", check=False)
    assert "'martlet machine remove n5'" in stopped.stderr and "--skip" not in stopped.stderr, stopped
    remove(SPARE)
    until("every port refuses it", lambda: not accepting(stem))
    assert json.loads(rotate("--json").stdout)["generation"] == 3
    assert accepting(stem) == []
    # Only the entry from during the rotation is left.
    assert node(WORKER, "cat", f"{PKI}/ca.crt.denied").stdout.count("holder") == 1
    await_voters(3)
    assert node("n1", "cat", f"{PKI}/ca.key").stdout.splitlines()[2] in cloud_config("member")
    rig("start", SPARE)
    until("it knows", lambda: "was removed" in node(SPARE, "martlet", "provision", "status", check=False).stdout)
    reset(SPARE)
    provision(SPARE, cloud_config("worker"))
    await_machines([SPARE])


image_nodes.main(__doc__, globals(), setup=setup)
