#!/usr/bin/env python3
"""What the store's ports tell operators: missing TLS, other protocols, CAs and revocation lists.

usage: test_listeners.py BINARIES   BINARIES is the folder of the programs
"""

import contextlib
import json
import socket
import ssl

from harness import PATIENCE, until
from processes import STORE, main, martlet, run

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
GET = b"GET /version HTTP/1.1\r\nHost: store\r\n\r\n"


def tls_flags(pki, name, ca="ca.crt"):
    return ["--cert-file", pki / f"member-{name}.crt", "--key-file", pki / f"member-{name}.key", "--ca-file", pki / ca]


def client_flags(pki):
    return ["--ca", pki / "ca.crt", "--cert", pki / "client-alice.crt", "--key", pki / "client-alice.key"]


def issue(pki, *members):
    for name in members:
        martlet("cert", "member", name, "--dir", pki, "--address", "127.0.0.1")
    martlet("cert", "client", "alice", "--dir", pki)


def knock(port, data, alpn=None, version=ssl.TLSVersion.TLSv1_3):
    """Returns when the store has closed the connection."""
    with socket.create_connection(("127.0.0.1", port), PATIENCE) as plain, \
            contextlib.suppress(ssl.SSLError, ConnectionError):
        connection = plain
        if alpn:
            context = ssl.create_default_context()
            context.set_alpn_protocols(alpn)
            context.maximum_version = version
            connection = context.wrap_socket(plain, server_hostname="127.0.0.1")
        connection.sendall(data)
        while connection.recv(4096):
            pass


def assert_logged(processes, name, text, *arguments, **options):
    """The log has at most one rejection per second, so this knocks until it has a new one."""
    before = processes.log(name).count(text)
    until(f"'{text}' is logged", lambda: knock(*arguments, **options) or processes.log(name).count(text) > before)
    assert all("martlet-discovery" in line for line in processes.log(name).splitlines() if text in line)


def test_a_store_without_tls_warns_and_names_other_protocols(processes):
    local = processes.store("--advertise", STORE, listen="0.0.0.0:2390")
    processes.await_log("m1", "run code as root")
    for host in [local, STORE]:
        assert "run code as root" in martlet("status", "--wait", host=host).out
    [member] = json.loads(martlet("status", "--wait", "--json").out)["members"]
    assert member["plaintext_addresses"] == ["0.0.0.0:2390"]
    private = processes.store(name="m2", listen="127.0.0.1:3390", peer="127.0.0.1:3391")
    assert "as root" not in martlet("status", "--wait", host=private).out + processes.log("m2")
    assert_logged(processes, "m1", "speaks gRPC", 2390, PREFACE)
    assert_logged(processes, "m2", "speaks HTTP,", 3391, GET)


def test_members_with_tls_are_healthy_from_a_local_socket_and_name_other_protocols(processes):
    pki = processes.folder / "pki"
    martlet("cert", "ca", pki)
    issue(pki, "m1", "m2", "m3")
    cluster = ",".join(f"m{n}=127.0.0.1:{n}391/127.0.0.1:{n}390" for n in (1, 2, 3))

    def member(n):
        return processes.store("--initial-cluster", cluster, *tls_flags(pki, f"m{n}"),
                               name=f"m{n}", listen=f"127.0.0.1:{n}390", peer=f"127.0.0.1:{n}391")

    local, _ = member(1), member(2)
    until("m3 is missed", lambda: "2 of 3" in martlet("status", host=local, code=1).out)
    member(3)
    assert "is healthy: 3 of 3" in martlet("status", "--wait", host=local).out
    for name, port, options in [("m1", 1390, {}), ("m2", 2390, {"alpn": ["h2"]}),
                                ("m3", 3391, {"alpn": ["h2"], "version": ssl.TLSVersion.TLSv1_2})]:
        assert_logged(processes, name, "speaks gRPC", port, PREFACE, **options)


def test_an_intermediate_ca_and_its_expired_revocation_list(processes):
    pki = processes.folder / "pki"
    pki.mkdir()
    new = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "90"]
    run(*new, "-subj", "/CN=Root", "-keyout", pki / "root.key", "-out", pki / "root.crt")
    run(*new, "-subj", "/CN=Intermediate", "-keyout", pki / "ca.key", "-out", pki / "ca.crt",
        "-CA", pki / "root.crt", "-CAkey", pki / "root.key")
    issue(pki, "m1", "m2")
    processes.store(*tls_flags(pki, "m1"))
    martlet("store", "put", "a", "1", *client_flags(pki))

    (pki / "index").touch()
    (pki / "openssl.conf").write_text(f"[ca]\ndefault_ca = own\n[own]\ndatabase = {pki}/index\ndefault_md = sha256\n")
    run("openssl", "ca", "-gencrl", "-config", pki / "openssl.conf", "-cert", pki / "ca.crt",
        "-keyfile", pki / "ca.key", "-crl_lastupdate", "20200101000000Z", "-crl_nextupdate", "20200201000000Z",
        "-out", pki / "old.crl")
    address = "127.0.0.1:3390"
    processes.store(*tls_flags(pki, "m2"), "--crl-file", pki / "old.crl", name="m2", listen=address,
                    peer="127.0.0.1:3391")
    processes.await_log("m2", f"revocation list '{pki}/old.crl' expired on 2020-02-01")
    until("the client names the list",
          lambda: "revocation list" in martlet("store", "get", "a", *client_flags(pki), host=address, code=1).err)
    processes.await_log("m2", f"the revocation list '{pki}/old.crl' has expired")


def test_a_mirror_authenticates_at_its_destination(processes):
    destination = "127.0.0.1:3390"
    processes.store()
    processes.store(name="m2", listen=destination, peer="127.0.0.1:3391")
    for host in [STORE, destination]:
        martlet("store", "user", "add", "root:pw", host=host)
        martlet("store", "user", "grant-role", "root", "root", host=host)
    martlet("store", "auth", "enable", "--user", "root:pw", host=destination)
    for value, flag in [("1", "--dest-user"), ("2", "--user")]:
        martlet("store", "put", "key", value)
        martlet("store", "mirror", "--once", "--to", destination, flag, "root:pw")
        assert martlet("store", "get", "key", "--user", "root:pw", host=destination).out == f"{value}\n"


main(globals())
