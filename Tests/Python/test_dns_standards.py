#!/usr/bin/env python3
"""DNS forwarding against mock upstream servers, SkyDNS records and registrator keys.

usage: test_dns_standards.py PROGRAMS
"""

import contextlib
import json
import socket
import struct
import threading

from harness import PATIENCE, until
from isolated_host import CASES, main

NXDOMAIN = 3


def wire(name):
    return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0"


def record(kind, ttl, data, owner=b"\xc0\x0c", size=1):
    return owner + struct.pack(">2HIH", kind, size, ttl, len(data)) + data


def opt(options=b""):
    return record(41, 0, options, b"\0", 4096)


def cookie(value):
    return opt(struct.pack(">2H", 10, len(value)) + value)


def query(name, extra=b""):
    return struct.pack(">6H", 7, 0x0100, 1, 0, 0, bool(extra)) + wire(name) + b"\0\1\0\1" + extra


def ask(name, extra=b""):
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.settimeout(PATIENCE)
        client.sendto(query(name, extra), ("127.0.0.1", 53))
        return client.recv(65535)


def answer_count(message):
    return int.from_bytes(message[6:8], "big")


def respond(message, is_tcp):
    """The first label of the name selects the response."""
    end = message.index(b"\0", 12) + 5
    label, has_opt = message[13:13 + message[12]], len(message) > end
    flags, answers, authority = 0x8180, [record(1, 3600, bytes([192, 0, 2, 1]))], []
    if label == b"old" and has_opt:
        return message[:2] + struct.pack(">5H", 0x8181, 0, 0, 0, 0)
    if label == b"gone":
        flags, answers = 0x8183, [record(5, 3600, wire("target.example"))]
        authority = [record(6, 1, b"\0\0" + struct.pack(">5I", 1, 1, 1, 1, 1), wire("example"))]
    if label in (b"large", b"oversize"):
        answers = [record(1, 3600, struct.pack(">I", 0x0A000000 + n)) for n in range(400)]
    if label == b"large" and not is_tcp:
        flags, answers = 0x8380, []
    additional = [cookie(b"upstream" * 2)] if has_opt else []
    head = message[:2] + struct.pack(">5H", flags, 1, len(answers), len(authority), len(additional))
    return head + message[12:end] + b"".join(answers + authority + additional)


class Upstream:
    def __init__(self, address):
        self.address, self.queries, self.is_silent = address, [], False
        self.udp = socket.socket(type=socket.SOCK_DGRAM)
        self.udp.bind((address, 53))
        self.tcp = socket.create_server((address, 53))
        for serve in (self.serve_udp, self.serve_tcp):
            threading.Thread(target=serve, daemon=True).start()

    def serve_udp(self):
        while True:
            message, sender = self.udp.recvfrom(4096)
            self.queries.append(message)
            if not self.is_silent:
                self.udp.sendto(respond(message, False), sender)

    def serve_tcp(self):
        while True:
            with self.tcp.accept()[0] as peer, peer.makefile("rb") as file, contextlib.suppress(OSError, ValueError):
                response = respond(file.read(int.from_bytes(file.read(2), "big")), True)
                peer.sendall(len(response).to_bytes(2, "big") + response)

    def has_seen(self, name):
        return any(wire(name) in message for message in self.queries)


def records(host, name, kind="a"):
    output = host.martlet("dns", "resolve", name, "--type", kind, "--json", code=None)
    return [one["content"] for one in json.loads(output or "{}").get("records", [])]


def test_forwarding_follows_the_rfcs(host):
    upstream = Upstream("127.0.0.2")
    with host.discovery("--dns-upstream", upstream.address):
        for value in (b"client-1", b"client-2"):
            response = until("it is answered", lambda v=value: answer_count(r := ask("a.example", cookie(v))) and r)
            assert response.endswith(opt()) and b"client" not in response, response
        assert ask("a.example").endswith(bytes([192, 0, 2, 1]))
        assert not any(b"client" in message for message in upstream.queries)
        until("a negative answer expires with its SOA", lambda: ask("gone.example")[3] & 15 == NXDOMAIN
              and sum(b"gone" in message for message in upstream.queries) > 1)
        for name in ("large.example", "oversize.example"):
            until("UDP is truncated", lambda name=name: ask(name, opt())[2] & 2)
            until("TCP has all records", lambda name=name: len(records(host, name)) == 400)
        until("a server without EDNS is understood", lambda: answer_count(ask("old.example", opt())))
        with socket.create_connection(("127.0.0.1", 53), PATIENCE) as client, client.makefile("rb") as file:
            message = query("half-closed.example")
            client.sendall(len(message).to_bytes(2, "big") + message)
            client.shutdown(socket.SHUT_WR)
            assert wire("half-closed.example") in file.read()


def test_a_silent_upstream_is_passed_over(host):
    first, second = Upstream("127.0.0.3"), Upstream("127.0.0.4")
    first.is_silent = True
    names = (f"n{number}.example" for number in range(10**9))
    with host.discovery("--dns-upstream", first.address, "--dns-upstream", second.address) as log:
        until("the second server answers", lambda: answer_count(ask(next(names))))
        until("it is logged", lambda: "127.0.0.3:53 does not respond" in log())
        until("the first server is not asked",
              lambda: answer_count(ask(name := next(names))) and not first.has_seen(name))
        first.is_silent = False
        until("it is used again", lambda: ask(next(names)) and "127.0.0.3:53 responds again" in log())


def test_having_no_upstream_is_logged(host):
    with host.discovery() as log:
        until("it is logged", lambda: "/etc/resolv.conf lists only this daemon" in log())


def test_names_of_another_kubernetes_cluster_are_forwarded(host):
    names = ["db.prod.svc.cluster.local", "nas.cluster.local"]
    upstream = Upstream("127.0.0.9")
    with host.discovery("--dns-upstream", upstream.address):
        for name in names:
            until(f"{name} resolves", lambda name=name: records(host, name) == ["192.0.2.1"])
    with host.discovery() as log:
        until("it has no upstream", lambda: "/etc/resolv.conf lists only this daemon" in log())
        assert [ask(name)[3] & 15 for name in names] == [NXDOMAIN, NXDOMAIN]


def test_skydns_records(host):
    printer, name = "/skydns/local/skydns/shop/_tcp/_ipp", "_ipp._tcp.shop.skydns.local"
    with host.discovery() as log:
        host.keys("PUT", printer, value=(CASES / "printer.json").read_text())
        until("the SRV record is served", lambda: records(host, name, "srv") == [f"10 100 631 {name}."])
        until("its parents exist", lambda: not ask("_tcp.shop.skydns.local")[3] & 15
              and not ask("shop.skydns.local")[3] & 15)
        host.keys("DELETE", printer)
        until("it is gone", lambda: ask(name)[3] & 15 == NXDOMAIN)
        host.keys("PUT", "/skydns/local/skydns/door", value=(CASES / "capitals.json").read_text())
        until("capitals are read", lambda: records(host, "door.skydns.local") == ["192.0.2.21"])
        host.keys("PUT", "/skydns/local/skydns/bad", value="192.0.2.1")
        until("it is logged", lambda: "invalid SkyDNS record '/skydns/local/skydns/bad'" in log())


def test_registrator_keys_show_everywhere(host):
    with host.discovery("--registrator", "/services"), socket.create_server(("127.0.0.22", 80)):
        host.keys("PUT", "/services/scale/one%1B", value="127.0.0.22:80")
        until("DNS has it", lambda: records(host, "scale.service.martlet") == ["127.0.0.22"])
        until("it is listed", lambda: "127.0.0.22:80" in host.martlet("service", "list"))
        assert host.martlet("template", "render", CASES / "scales.conf") == "127.0.0.22:80\n"
        for command in (["service", "show"], ["trace"]):
            assert "one\\x1b " in host.martlet(*command, "scale")


def test_registered_values_stay_as_typed(host):
    with host.discovery():
        register = ["service", "register", "till", "--port", "80", "--set"]
        assert "line break" in host.martlet(*register, "Tags=a\nWeight=7", code=2)
        host.martlet(*register, "Meta.note=50%n")
        until("it is published", lambda: '"note":"50%n"' in host.martlet("service", "list", "--json"))


main(globals())
