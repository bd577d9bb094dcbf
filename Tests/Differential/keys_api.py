#!/usr/bin/env python3
"""Sends the same random requests, good ones and bad ones, to etcd 3.4 and to martlet-discovery, and
explains every difference by a rule below or prints it.

usage: keys_api.py ETCD MARTLET_STORE MARTLET_DISCOVERY [--count N] [--seed N]
The seed makes the requests; a difference prints the requests that led to it.
"""

import argparse
import json
import os
import random
import re
import socket
import subprocess
import sys
import tempfile

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "Python"))
from etcd_version import has_cluster_version  # noqa: E402
from harness import until  # noqa: E402
from loopback_ports import free_ports  # noqa: E402

NAMES = ["a", "b", "c", "_h", "d.e", "%C3%A9", "%20x", "a%2Fb", "..", ".", "", "q;r", "%ff", "<&>"]
VALUES = ["", "x", "1", "hello%20world", "%3Cb%3E%26", "a+b", "%E2%82%AC", "%ff%fe", "x=y", "%22%5C%0A"]
BOOLS = ["true", "false", "1", "0", "t", "F", "TRUE", "yes", "", "True"]
NUMBERS = ["0", "1", "4", "5", "7", "20", "-1", "x", "", "1.5", "18446744073709551616", "99999", "%2B3", "03"]
# Nothing that ends while this runs: when it does is not the same on both sides. Nothing beyond 285 years
# either: etcd's clock overflows there, and ours refuses it (202).
LIVES = ["50000", "70000", "100000", "-1", "x", "", "1.5"]
# Headers that say who answers and when, and how the body is framed.
UNLIKE = {"date", "x-etcd-cluster-id", "x-raft-index", "x-raft-term", "connection", "content-length",
          "transfer-encoding"}


class Servers:
    """Both, fresh, on loopback."""

    def __init__(self, etcd, store, discovery, folder, *flags):
        client, peer, ours, own_peer, proxy = free_ports(5)
        self.ports = (client, proxy)
        self.store = f"127.0.0.1:{ours}"
        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        self.all = [
            subprocess.Popen(
                [etcd, "--enable-v2", "--data-dir", os.path.join(folder, "etcd"),
                 "--listen-client-urls", f"http://127.0.0.1:{client}",
                 "--advertise-client-urls", f"http://127.0.0.1:{client}",
                 "--listen-peer-urls", f"http://127.0.0.1:{peer}",
                 "--initial-advertise-peer-urls", f"http://127.0.0.1:{peer}",
                 "--initial-cluster", f"default=http://127.0.0.1:{peer}"], **quiet),
            subprocess.Popen(
                [store, "--data", os.path.join(folder, "store"), "--listen", f"127.0.0.1:{ours}",
                 "--peer-listen", f"127.0.0.1:{own_peer}", "--metrics-address", "none"], **quiet),
            subprocess.Popen(
                [discovery, "--store", self.store, "--listen", f"127.0.0.1:{proxy}", *flags],
                **quiet)]
        for port in self.ports:
            until(f"port {port} answers", lambda: self.answers(port))
        until("etcd has its cluster version", lambda: has_cluster_version(client))

    def answers(self, port):
        """Whether it takes writes; this one is refused for its path, so that it counts for nothing."""
        try:
            return send([Line(port)], ("PUT", "/v2/keys", {}, ""))[0][0] == 400
        except OSError:
            return False

    def stop(self):
        for process in self.all:
            process.kill()
            process.wait()


class Line:
    """A connection that is used for as long as the server keeps it."""

    def __init__(self, port):
        self.port, self.socket, self.input = port, None, None

    def ask(self, request):
        method, target, headers, body = request
        if self.socket is None:
            self.socket = socket.create_connection(("127.0.0.1", self.port), timeout=30)
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            self.input = self.socket.makefile("rb")
        lines = [f"{method} {target} HTTP/1.1", f"Host: 127.0.0.1:{self.port}"]
        lines += [f"{name}: {value}" for name, value in headers.items()]
        if body is not None:
            lines.append(f"Content-Length: {len(body)}")
        self.socket.sendall("\r\n".join([*lines, "", body or ""]).encode())

    def answer(self, method):
        """Status, headers by their names in small letters, and body."""
        status = int(self.input.readline().split()[1])
        headers = {}
        while (line := self.input.readline().strip()):
            name, _, value = line.decode("latin-1").partition(": ")
            headers[name.lower()] = value
        body = b"" if method == "HEAD" or status == 204 else self.body(headers)
        if headers.get("connection") == "close":
            self.close()
        return status, headers, body

    def body(self, headers):
        if headers.get("transfer-encoding") != "chunked":
            return self.input.read(int(headers["content-length"]) if "content-length" in headers else -1)
        parts = []
        while (size := int(self.input.readline(), 16)):
            parts.append(self.input.read(size))
            self.input.readline()
        self.input.readline()
        return b"".join(parts)

    def close(self):
        if self.socket is not None:
            self.input.close()
            self.socket.close()
            self.socket = None


def send(lines, request):
    """What each server answers; they work on it at the same time."""
    for line in lines:
        line.ask(request)
    return [line.answer(request[0]) for line in lines]


def fields(chance, method):
    """Some of the parameters, mostly such as make sense together."""
    made = []

    def maybe(probability, name, values):
        if chance.random() < probability:
            made.append(f"{name}={chance.choice(values)}")
    writes = method in ("PUT", "POST")
    maybe(0.8 if writes else 0.03, "value", VALUES)
    maybe(0.2 if writes else 0.3, "dir", ["true", "true", "false"] + BOOLS)
    maybe(0.12 if writes else 0.02, "ttl", LIVES)
    maybe(0.2, "prevExist", ["true", "false"] + BOOLS)
    maybe(0.15, "prevValue", VALUES)
    maybe(0.15, "prevIndex", NUMBERS)
    maybe(0.3 if not writes else 0.03, "recursive", ["true", "true"] + BOOLS)
    maybe(1.0 if method in ("GET", "HEAD") else 0.02, "sorted", ["true"] * 30 + BOOLS)
    maybe(0.1, "quorum", BOOLS)
    maybe(0.06, "refresh", BOOLS)
    maybe(0.05, "noValueOnSuccess", BOOLS)
    maybe(0.02, "unknown", ["1", "%zz", ";"])
    chance.shuffle(made)
    return made


def draw(chance):
    method = chance.choice(["GET"] * 5 + ["PUT"] * 8 + ["POST"] * 2 + ["DELETE"] * 4 + ["HEAD", "PATCH"])
    names = chance.choices(NAMES, weights=[20, 20, 15, 8, 3, 2, 2, 1, 1, 1, 1, 1, 1, 1], k=chance.choice([0, 1, 1, 2, 2, 3]))
    target = "/v2/keys" + "".join("/" + name for name in names) + chance.choice([""] * 9 + ["/"])
    made = fields(chance, method)
    headers, body = {}, None
    if method in ("PUT", "POST", "PATCH") and chance.random() < 0.8:
        cut = chance.randint(0, len(made)) if chance.random() < 0.2 else len(made)
        body, made = "&".join(made[:cut]), made[cut:]
        headers["Content-Type"] = chance.choice(
            ["application/x-www-form-urlencoded"] * 20 + ["text/plain", "application/x-www-form-urlencoded; charset=utf-8"])
    elif method in ("PUT", "POST"):
        body = ""
    if made:
        target += "?" + "&".join(made)
    return method, target, headers, body


def in_order(node):
    """Without `sorted` the order of a listing is that of a map in memory."""
    for child in node.get("nodes", []):
        in_order(child)
    node.get("nodes", []).sort(key=lambda child: child["key"])


def plain(answer, request):
    """What both must have in common."""
    status, headers, body = answer
    if request[0] == "GET" and "sorted=true" not in request[1] and b'"nodes"' in body:
        listing = json.loads(body)
        in_order(listing["node"])
        body = json.dumps(listing, separators=(",", ":")).encode()
    headers = {name: value for name, value in headers.items()
               if name not in UNLIKE and not name.startswith("access-control-")}
    text = re.sub(rb'"expiration":"[^"]*"', b'"expiration":"T"', body)
    text = re.sub(rb'"ttl":\d+', b'"ttl":N', text)
    return status, headers, text


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("programs", nargs=3)
    parser.add_argument("--count", type=int, default=20_000)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--most", type=int, default=20)
    arguments = parser.parse_args()
    chance = random.Random(arguments.seed)
    differences = 0
    with tempfile.TemporaryDirectory(prefix="martlet-keys-") as folder:
        os.chmod(folder, 0o700)
        servers = Servers(*arguments.programs, folder)
        try:
            lines = [Line(port) for port in servers.ports]
            for number in range(arguments.count):
                request = draw(chance)
                theirs, ours = (plain(answer, request) for answer in send(lines, request))
                if theirs == ours:
                    continue
                differences += 1
                print(f"{number}: {request}\n  etcd    {theirs}\n  martlet {ours}", flush=True)
                if differences >= arguments.most:
                    break
        finally:
            servers.stop()
    print(f"{number + 1:,} requests, {differences} differences, seed {arguments.seed}")
    sys.exit(1 if differences else 0)


if __name__ == "__main__":
    main()
