#!/usr/bin/env python3
"""A member and a machine with TLS and access control, set up with `martlet cert` alone."""

import image_nodes
from nodes import node, rig, until, write
from secure_cluster import is_healthy, journal, martlet

SOURCE, PKI = "/srv/pki", "/etc/martlet/pki"
FILES = f"cert-file = {PKI}/machine.crt\nkey-file = {PKI}/machine.key\nca-file = {PKI}/ca.crt\n"
UNIT = """[Service]
ExecStart=/bin/sleep infinity
[X-Service]
Port=80
[X-Martlet]
Exclusive=yes
[X-Fleet]
MachineMetadata=role=spare
"""


def install(name, kind):
    """With the owner and mode that the help asks for."""
    own = [(f"{kind}-{name}.{end}", f"machine.{end}") for end in ("crt", "key")]
    for source, target in [("ca.crt", "ca.crt"), *own]:
        write(name, f"{PKI}/{target}", node("n1", "cat", f"{SOURCE}/{source}").stdout)
    node(name, "chown", "root:martlet", f"{PKI}/machine.key")
    node(name, "chmod", "640", f"{PKI}/machine.key")
    write(name, "/etc/martlet/cluster.conf", f"store = 10.99.0.1:2390\n{FILES}")


def setup():
    rig("down")
    rig("up", "2")
    martlet("n1", "cert", "ca", SOURCE)
    for name, kind in [("n1", "member"), ("n2", "machine")]:
        martlet("n1", "cert", kind, name, "--dir", SOURCE, "--address", f"10.99.0.{name[1]}")
        install(name, kind)
    listeners = "listen = 10.99.0.1:2390\nlisten-unix = /run/martlet/store.sock\n"
    write("n1", "/etc/martlet/store/n1.conf", listeners + FILES)
    node("n1", "systemctl", "start", "martlet-store@n1.service")
    martlet("n1", "status", "--wait")
    martlet("n1", "store", "role", "add", "n2", "--machine", "n2")
    for user, role in [("root", "root"), ("member:n1", "root"), ("machine:n2", "n2")]:
        martlet("n1", "store", "user", "add", user, "--no-password")
        martlet("n1", "store", "user", "grant-role", user, role)
    martlet("n1", "store", "auth", "enable")
    write("n2", "/etc/martlet/scheduler.conf", "label = role=spare\n")
    for name in ["n1", "n2"]:
        node(name, "systemctl", "start", "martlet-scheduler.service", "martlet-discovery.service")


def test_the_machine_runs_registers_and_removes_a_unit():
    write("n1", "/srv/web.service", UNIT)
    martlet("n1", "unit", "start", "/srv/web.service", "--no-block")
    until("it runs on n2", lambda: node("n2", "systemctl", "is-active", "web.service", check=False).returncode == 0)
    until("it is registered", lambda: "n2" in martlet("n1", "service", "show", "web", check=False).stdout)
    until("its logs can be read", lambda: martlet("n1", "unit", "journal", "web", check=False).returncode == 0)
    until("the daemons are healthy", lambda: is_healthy("n2", 4404) and is_healthy("n2", 4405))
    martlet("n1", "unit", "destroy", "web.service", "--yes")
    until("it is gone", lambda: "web" not in martlet("n1", "unit", "list").stdout)
    for daemon in ["scheduler", "discovery"]:
        assert "permission" not in (log := journal("n2", f"martlet-{daemon}.service")), log


def test_the_machine_is_less_than_root():
    assert "'machine:n2'" in martlet("n2", "store", "auth", "status").stdout
    write("n2", "/srv/own.service", UNIT)
    for words in ["unit submit /srv/own.service", "store put key value", "store user list"]:
        assert "permission denied" in martlet("n2", *words.split(), check=False).stderr, words


def test_a_key_that_a_daemon_cannot_read_gets_advice():
    node("n2", "chmod", "600", f"{PKI}/machine.key")
    node("n2", "systemctl", "restart", "martlet-discovery.service", check=False)
    until("it is logged", lambda: "chown root:martlet" in journal("n2", "martlet-discovery.service"))


if __name__ == "__main__":
    image_nodes.main(__doc__, globals(), setup=setup)
