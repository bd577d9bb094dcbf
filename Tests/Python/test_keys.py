#!/usr/bin/env python3
"""The keys API as its callers meet it: each error with etcd's number, a port that another program has, and a
store that is there but says nothing: what is known is told at once and marked, changes are refused in time, and
all is well again when the store is. And tokens, for who has said who it is.

usage: test_keys.py PROGRAMS   PROGRAMS is the folder of martlet, martlet-store and martlet-discovery
"""

import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request

from harness import Skip, run_tests, until
from loopback_ports import free_port

programs = os.path.abspath(sys.argv[1])
LIMIT = 60


class House:
    def __init__(self, folder):
        store, peer, self.port = (free_port() for _ in range(3))
        self.host = f"127.0.0.1:{store}"
        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        self.store = subprocess.Popen(
            [os.path.join(programs, "martlet-store"), "--data", os.path.join(folder, "store"),
             "--listen", self.host, "--peer-listen", f"127.0.0.1:{peer}",
             "--metrics-address", "none"], **quiet)
        self.discovery = subprocess.Popen(
            [os.path.join(programs, "martlet-discovery"), "--store", self.host,
             "--listen", f"127.0.0.1:{self.port}", "--anonymous", "full"], **quiet)

    def ask(self, method="GET", query=""):
        """Status, headers and seconds; status 0 when nobody answers."""
        place = f"http://127.0.0.1:{self.port}/v2/keys/a{query}"
        began = time.monotonic()
        try:
            with urllib.request.urlopen(urllib.request.Request(place, method=method), timeout=LIMIT) as answer:
                return answer.status, answer.headers, time.monotonic() - began
        except urllib.error.HTTPError as error:
            return error.code, error.headers, time.monotonic() - began
        except OSError:
            return 0, {}, 0

    def call(self, path, token=None, **fields):
        """Status and answer of the newer API."""
        request = urllib.request.Request(
            f"http://127.0.0.1:{self.port}/v3/{path}", data=json.dumps(fields).encode(),
            headers={"Authorization": token} if token else {})
        try:
            with urllib.request.urlopen(request, timeout=LIMIT) as answer:
                return answer.status, json.load(answer)
        except urllib.error.HTTPError as error:
            return error.code, json.load(error)

    def stop(self):
        self.store.send_signal(signal.SIGCONT)
        for process in (self.store, self.discovery):
            process.kill()
            process.wait()


# What is asked for, after '/a' was made a file and '/d' a directory with '/d/f' in it, and what it is told:
# status, number and cause. The rest of etcd's table no server of its second API ever says, but for 110 (see
# `tokens`), 300 (see `a_silent_store`) and 401 (see Tests/StoreTests/DirectoryTests.swift).
MISTAKES = [
    ("GET", "none", 404, 100, "/none"),
    ("PUT", "a?value=y&prevValue=z", 412, 101, "[z != x]"),
    ("PUT", "a?value=y&prevIndex=1", 412, 101, "[1 != "),
    ("PUT", "d?value=y", 403, 102, "/d"),
    ("DELETE", "d", 403, 102, "/d"),
    ("PUT", "a/b?value=y", 400, 104, "/a"),
    ("PUT", "a?value=y&prevExist=false", 412, 105, "/a"),
    ("PUT", "?dir=true", 400, 107, "/"),
    ("DELETE", "d?dir=true", 403, 108, "/d"),
    ("PUT", "a?value=y&prevValue=", 400, 201, "\"prevValue\" cannot be empty"),
    ("PUT", "a?value=y&ttl=soon", 400, 202, "invalid value for \"ttl\""),
    ("PUT", "a?value=y&prevIndex=first", 400, 203, "invalid value for \"prevIndex\""),
    ("GET", "a?wait=true&waitIndex=-1", 400, 203, "invalid value for \"waitIndex\""),
    ("PUT", "a?value=y&dir=perhaps", 400, 209, "invalid value for \"dir\""),
    ("PUT", "a?value=y&wait=true", 400, 209, "\"wait\" can only be used with GET requests"),
    ("PUT", "a?value=%zz", 400, 210, "invalid URL escape \"%zz\""),
    ("PUT", "a?value=y&ttl=5&refresh=true&prevExist=true", 400, 211, "A value was provided on a refresh"),
    ("PUT", "a?refresh=true&prevExist=true", 400, 212, "No TTL value set"),
]


def mistakes_have_etcds_numbers(house):
    def send(method, path):
        place = f"http://127.0.0.1:{house.port}/v2/keys/{path}"
        try:
            with urllib.request.urlopen(urllib.request.Request(place, method=method), timeout=LIMIT) as answer:
                return answer.status, json.load(answer)
        except urllib.error.HTTPError as error:
            return error.code, json.load(error)
        except OSError:
            return 0, {}

    until("the first change", lambda: send("PUT", "a?value=x")[0] in (200, 201))
    assert send("PUT", "d/f?value=x")[0] == 201
    for method, path, status, number, cause in MISTAKES:
        got, answer = send(method, path)
        assert (got, answer.get("errorCode")) == (status, number) and answer["message"], (method, path, got, answer)
        assert answer["cause"].startswith(cause), (method, path, answer)
    assert send("GET", "a")[1]["node"]["value"] == "x", "a mistake changes nothing"


def a_taken_port(house):
    """In a network of its own, where the usual ports are free until we take one."""
    words = [sys.executable, os.path.abspath(__file__), programs, "--taken-port"]
    network = ["unshare", "--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh"]
    if subprocess.run([*network, "true"], stderr=subprocess.DEVNULL, check=False).returncode:
        raise Skip("no network of its own can be made")
    subprocess.run([*network, *words], check=True)


def take_port():
    with socket.create_server(("127.0.0.1", 4001)), tempfile.TemporaryDirectory() as folder:
        daemon = subprocess.Popen(
            [os.path.join(programs, "martlet-discovery"), "--store", "127.0.0.1:1",
             "--socket", os.path.join(folder, "d"), "--attach-socket", os.path.join(folder, "a")],
            stderr=subprocess.PIPE, text=True)
        try:
            said = []
            while not said or "serving the etcd API on" not in said[-1]:
                said.append(daemon.stderr.readline())
                assert said[-1], said
            assert "127.0.0.1:2379" in said[-1] and "127.0.0.1:4001" not in said[-1], said
            assert any("127.0.0.1:4001" in line and "in use" in line for line in said), said
            with urllib.request.urlopen("http://127.0.0.1:2379/version", timeout=LIMIT) as answer:
                assert answer.status == 200
        finally:
            daemon.kill()
            daemon.wait()


def a_silent_store(house):
    until("the first change", lambda: house.ask("PUT", "?value=x")[0] in (200, 201))
    assert house.ask()[0] == 200
    house.store.send_signal(signal.SIGSTOP)
    slowest = 0

    def is_stale():
        nonlocal slowest
        status, headers, seconds = house.ask()
        assert status == 200
        slowest = max(slowest, seconds)
        return "X-Martlet-Stale" in headers
    until("what is known is marked as old", is_stale)
    assert slowest < 2, f"a look took {slowest:.1f} s"
    status, headers, seconds = house.ask("PUT", "?value=y")
    assert status == 503 and headers["Retry-After"] and seconds < 7, f"{status} after {seconds:.1f} s"
    house.store.send_signal(signal.SIGCONT)
    until("changes are taken again", lambda: house.ask("PUT", "?value=z")[0] == 200)
    until("looks are fresh again", lambda: not is_stale())


def tokens(house):
    assert house.call("auth/authenticate", name="root", password="secret")[0] == 412, "nobody is asked yet"
    for path, fields in (("user/add", {"name": "root", "password": "secret"}),
                         ("user/grant", {"user": "root", "role": "root"})):
        status, answer = house.call(f"auth/{path}", **fields)
        assert status == 200, f"{path}: {answer}"
    subprocess.run([os.path.join(programs, "martlet"), "--host", house.host, "--user", "root:secret", "store",
                    "auth", "enable"], check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    assert house.call("auth/authenticate", name="root", password="wrong")[0] == 400
    status, answer = house.call("auth/authenticate", name="root", password="secret")
    assert status == 200 and answer["token"], answer
    until("a token is asked for", lambda: house.call("kv/range", "of nobody", key="YQ==")[0] == 401)
    status, answer = house.call("kv/range", answer["token"], key="YQ==")
    assert status == 200, answer


def main():
    with tempfile.TemporaryDirectory() as place:
        town = House(place)
        try:
            sys.exit(run_tests([mistakes_have_etcds_numbers, a_taken_port, a_silent_store, tokens], town))
        finally:
            town.stop()


if __name__ == "__main__":
    take_port() if "--taken-port" in sys.argv else main()
