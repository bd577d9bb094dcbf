#!/usr/bin/env python3
"""Names as programs of a machine ask for them: services, SkyDNS's records, other domains, and bytes that
are no question.

usage: test_names.py FOLDER   FOLDER is where the programs are
"""

import json
import os
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import urllib.parse
import urllib.request

from harness import run_tests, until
from names_house import House, free_port

binaries = sys.argv[1]
LIMIT = 60
METRICS = f"127.0.0.1:{free_port()}"


def question(name, number=7, type=1):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    return struct.pack(">6H", number, 0x0100, 1, 0, 0, 0) + labels + b"\0" + struct.pack(">2H", type, 1)


class Upstream:
    """A name server that says 192.0.2.1 to everything, and counts."""

    def __init__(self):
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", 0))
        self.address = "127.0.0.1:%d" % self.socket.getsockname()[1]
        self.heard = 0
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            message, sender = self.socket.recvfrom(4096)
            self.heard += 1
            end = message.index(b"\0", 12) + 5
            if b"broken" in message.lower():
                self.socket.sendto(message[:2] + struct.pack(">5H", 0x8182, 1, 0, 0, 0) + message[12:end], sender)
                continue
            head = message[:2] + struct.pack(">5H", 0x8180, 1, 1, 0, 0)
            record = struct.pack(">3HIH", 0xC00C, 1, 1, 60, 4) + bytes([192, 0, 2, 1])
            self.socket.sendto(head + message[12:end] + record, sender)


def addresses(house, name, type="a"):
    answer = house.resolve(name, "--type", type, "--json")
    return [record["content"] for record in json.loads(answer.stdout)["records"]] if answer.stdout else []


def services_have_names(house, upstream):
    house.offer([("web", f"m{i}", f"10.0.0.{i}", 80) for i in (1, 2, 3)])
    until("the name resolves", lambda: len(addresses(house, "web.service.martlet")) == 3)
    firsts = {addresses(house, "web.service.martlet")[0] for _ in range(6)}
    assert firsts == {"10.0.0.1", "10.0.0.2", "10.0.0.3"}, firsts
    assert addresses(house, "_web._tcp.service.martlet", "srv")[0].startswith("0 100 80 0a0000")
    missing = house.resolve("nobody.service.martlet")
    assert missing.returncode == 1 and "not found (NXDOMAIN)" in missing.stderr, missing


def many_come_by_tcp(house, upstream):
    house.offer([("many", f"m{i}", f"10.1.{i // 250}.{i % 250 + 1}", 80) for i in range(600)])
    until("the name resolves", lambda: len(addresses(house, "many.service.martlet")) == 600)


def skydns_clients_are_heard(house, upstream):
    value = urllib.parse.urlencode({"value": json.dumps({"host": "10.2.0.1", "port": 99})}).encode()
    path = f"http://127.0.0.1:{house.keys}/v2/keys/skydns/local/skydns/east/db"
    urllib.request.urlopen(urllib.request.Request(path, value, method="PUT")).read()
    until("the name resolves", lambda: addresses(house, "db.*.skydns.local") == ["10.2.0.1"])
    urllib.request.urlopen(urllib.request.Request(path, method="DELETE")).read()
    until("the name is gone", lambda: "NXDOMAIN" in house.resolve("db.*.skydns.local").stderr)


def others_are_asked_once(house, upstream):
    assert [addresses(house, "example.com") for _ in range(3)] == [["192.0.2.1"]] * 3
    assert upstream.heard == 1, upstream.heard


def queries_have_metrics(house, upstream):
    def counters():
        with urllib.request.urlopen(f"http://{METRICS}/metrics", timeout=LIMIT) as page:
            lines = page.read().decode().splitlines()
        return {name: int(value) for name, value in (
            line.removeprefix("martlet_dns_").split() for line in lines if line.startswith("martlet_dns_"))}

    web = question("web.service.martlet")
    edns_version_1 = web[:11] + b"\1" + web[12:] + struct.pack(">BHHBBHH", 0, 41, 1232, 0, 1, 0, 0)
    before = counters()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        client.settimeout(LIMIT)
        client.connect(("127.0.0.1", house.port))
        for query in [web, web, question("nobody.service.martlet"), question("example.org"),
                      question("broken.example.org"), edns_version_1]:
            client.send(query)
            client.recv(4096)
    added = {name: count - before[name] for name, count in counters().items() if count != before[name]}
    assert added == {
        'queries_total{rcode="NOERROR"}': 3, 'queries_total{rcode="NXDOMAIN"}': 1,
        'queries_total{rcode="SERVFAIL"}': 1, 'queries_total{rcode="BADVERS"}': 1,
        "forwarded_queries_total": 2, "forward_failures_total": 1}, added


def letters_are_kept_and_nonsense_is_survived(house, upstream):
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as asker:
        asker.settimeout(LIMIT)
        asker.connect(("127.0.0.1", house.port))
        for bytes in [b"", b"x", b"\xff" * 600, question("a")[:-1], b"\0" * 11]:
            asker.send(bytes)
        asker.send(question("WeB.sErViCe.MaRtLeT"))
        while True:
            answer = asker.recv(4096)
            if answer[3] & 15 == 0:
                break
            assert answer[3] & 15 == 1, answer
        assert answer[12:33] == question("WeB.sErViCe.MaRtLeT")[12:33]


def a_taken_port_stops_nothing_else(house, upstream):
    keys = free_port()
    other = subprocess.Popen(
        [os.path.join(binaries, "martlet-discovery"), "--store", f"127.0.0.1:{house.store}",
         "--listen", f"127.0.0.1:{keys}", "--dns-listen", f"127.0.0.1:{house.port}"],
        stderr=subprocess.PIPE, text=True)
    try:
        said = []
        while not said or "serving the etcd API on" not in said[-1]:
            said.append(other.stderr.readline())
            assert said[-1], said
        assert any("not serving DNS" in line and "address in use" in line for line in said), said
    finally:
        other.terminate()
        other.wait(timeout=LIMIT)


def main():
    upstream = Upstream()
    with tempfile.TemporaryDirectory() as folder:
        house = House(binaries, folder, "--dns-upstream", upstream.address, "--metrics-address", METRICS)
        try:
            sys.exit(run_tests([services_have_names, many_come_by_tcp, skydns_clients_are_heard,
                                others_are_asked_once, queries_have_metrics,
                                letters_are_kept_and_nonsense_is_survived, a_taken_port_stops_nothing_else], house, upstream))
        finally:
            house.stop()


main()
