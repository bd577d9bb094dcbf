#!/usr/bin/env python3
"""martlet-discovery while its store suffers: the leader is killed, the quorum is lost, every member is replaced.
And callers in crowds: thousands that wait for one key, some of whom leave.

usage: test_losses.py PROGRAM [TEST...]   PROGRAM is the path of martlet-store; martlet and martlet-discovery
lie beside it. Without names of tests all are run.
"""

import itertools
import json
import os
import re
import resource
import signal
import socket
import subprocess
import urllib.error
import urllib.parse
import urllib.request

import test_start
from harness import Skip, slow, until
from test_scenarios import CLI, run, succeeds
from test_start import LIMIT, Member, Trio, free_port

DISCOVERY = os.path.join(os.path.dirname(os.path.abspath(test_start.program)), "martlet-discovery")


class Daemon:
    """Serves the keys API for the members at `ports`."""

    def __init__(self, folder, ports):
        self.port = free_port()
        self.log = os.path.join(folder, "discovery.log")
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(
                [DISCOVERY, "--store", ",".join(f"127.0.0.1:{port}" for port in ports),
                 "--listen", f"127.0.0.1:{self.port}", "--dns-listen", f"127.0.0.1:{free_port()}",
                 "--socket", os.path.join(folder, "d.sock"),
                 "--attach-socket", os.path.join(folder, "a.sock")], stderr=log)
        Member.alive.append(self.process)
        until("the first change", lambda: self.put("first", "1")[0] in (200, 201))

    def ask(self, method, key, **fields):
        """Status, headers and the answer's JSON; status 0 when nobody answers."""
        place = f"http://127.0.0.1:{self.port}/v2/keys/{key}?{urllib.parse.urlencode(fields)}"
        try:
            with urllib.request.urlopen(
                    urllib.request.Request(place, method=method), timeout=LIMIT) as answer:
                return answer.status, answer.headers, json.load(answer)
        except urllib.error.HTTPError as error:
            return error.code, error.headers, json.load(error)
        except OSError:
            return 0, {}, None

    def put(self, key, value):
        return self.ask("PUT", key, value=value)

    def get(self, key, **fields):
        return self.ask("GET", key, **fields)

    def value(self, key, **fields):
        status, _, answer = self.get(key, **fields)
        return answer["node"]["value"] if status == 200 else None

    def wait(self, query):
        """A caller who waits; what he is told can be read from the connection."""
        line = socket.create_connection(("127.0.0.1", self.port), timeout=3 * LIMIT)
        line.sendall(f"GET /v2/keys/{query} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".encode())
        return line

    def said(self):
        with open(self.log) as log:
            return log.read()


def heard(line, end):
    """All that comes up to `end`."""
    text = b""
    while end not in text:
        part = line.recv(65536)
        assert part, f"the line ended after {text}"
        text += part
    return text


def leader(trio):
    return json.loads(run("status", "--wait", "--json", port=trio.ports[trio.follower()]))["leader_name"]


def state(port):
    """How the cluster is, as a member that may be alone sees it."""
    done = subprocess.run([CLI, "--host", f"127.0.0.1:{port}", "status", "--json"], capture_output=True,
                          text=True, timeout=LIMIT, check=False)
    return json.loads(done.stdout)["state"]


def the_leader_is_killed(folder):
    trio = Trio(folder)
    daemon = Daemon(folder, trio.ports.values())
    stream = daemon.wait("n?wait=true&stream=true&recursive=true")
    heard(stream, b"\r\n\r\n")
    acknowledged = []

    def write(number):
        status, headers, _ = daemon.put(f"n/{number}", number)
        if status == 503:
            assert headers["Retry-After"], "who is refused hears when to come again"
        else:
            assert status in (200, 201), status
            acknowledged.append(number)
        return status != 503

    for number in range(20):
        write(number)
    trio.members[leader(trio)].stop(signal.SIGKILL)
    numbers = itertools.count(20)

    def write_and_read():
        # Reads go on all the time, and never fall behind a change that was acknowledged here.
        is_taken = write(next(numbers))
        assert daemon.value(f"n/{acknowledged[-1]}") == str(acknowledged[-1])
        return is_taken

    while len(acknowledged) < 40:
        until("a change is taken", write_and_read)
    for known in acknowledged:
        assert daemon.value(f"n/{known}", quorum="true") == str(known), f"{known} was acknowledged, and is lost"
    # Whoever waited hears of each change once, in order.
    told = heard(stream, f'"key":"/n/{acknowledged[-1]}"'.encode())
    keys = [int(key) for key in re.findall(rb'"node":{"key":"/n/(\d+)"', told)]
    assert keys == sorted(set(keys)) and set(acknowledged) <= set(keys), keys
    trio.stop()


def the_quorum_is_lost(folder):
    trio = Trio(folder)
    daemon = Daemon(folder, trio.ports.values())
    daemon.put("a", "old")
    assert daemon.value("a") == "old"
    rest, *lost = trio.peers
    for name in lost:
        trio.members[name].stop(signal.SIGKILL)

    def is_stale(key):
        status, headers, answer = daemon.get(key)
        assert status == 200 and answer["node"]["value"], f"reads go on: {status} {answer}"
        return "X-Martlet-Stale" in headers

    until("what is known is marked as old", lambda: is_stale("a"))
    # So is what nobody has read before: the member that is left knows it.
    assert is_stale("first")
    # Once nobody leads, what is refused is not done later either.
    until("the member that is left knows that nobody leads", lambda: state(trio.ports[rest]) == "leaderless")
    for number in range(3):
        status, headers, answer = daemon.put(f"refused/{number}", "x")
        assert status == 503 and headers["Retry-After"] == "1" and answer["errorCode"] == 300, (status, answer)
    status, _, _ = daemon.get("a", quorum="true")
    assert status == 503, "who asks all members is not told what one knows"
    for name in lost:
        trio.start(name)
    until("changes are taken again", lambda: daemon.put("a", "new")[0] == 200)
    until("reads are fresh again", lambda: not is_stale("a"))
    assert daemon.value("a") == "new"
    assert daemon.get("refused", quorum="true")[0] == 404, "what was refused was done later"
    trio.stop()


@slow
def all_members_are_replaced(folder):
    trio = Trio(folder)
    daemon = Daemon(folder, trio.ports.values())
    stream = daemon.wait("n?wait=true&stream=true&recursive=true")
    heard(stream, b"\r\n\r\n")
    ports = dict(trio.ports)
    for number, (old, new) in enumerate(zip(trio.peers, ("d", "e", "f"))):
        other = next(port for name, port in ports.items() if name != old)
        peer, client = free_port(), free_port()
        until(f"'{new}' may take the place of '{old}'", lambda: succeeds(
            other, "store", "member", "replace", old, new, "--peer", f"127.0.0.1:{peer}", "--yes"))
        Member(folder, "--join", f"127.0.0.1:{other}", "--listen", f"127.0.0.1:{client}",
               "--metrics-address", "none", name=new, data=os.path.join(folder, new), peer=peer).started()
        del ports[old]
        ports[new] = client

        def names():
            listed = run("store", "member", "list", "--json", "--timeout", "30s", port=other)
            return {m["name"] for m in json.loads(listed)["members"]}

        until(f"'{new}' sits in the place of '{old}'", lambda: names() == set(ports))
        # It may still be on its way out by itself.
        trio.members[old].process.kill()
        trio.members[old].process.wait()
        until("changes go on", lambda: daemon.put(f"n/{number}", number)[0] in (200, 201))
        assert daemon.value(f"n/{number}") == str(number)
    told = heard(stream, b'"key":"/n/2"')
    assert re.findall(rb'"node":{"key":"/n/(\d)"', told) == [b"0", b"1", b"2"], told
    # With its flags it would find nobody when it starts again: it says so, and what to write.
    until("it says where the members are", lambda: any(
        "Update the configuration" in line and f"127.0.0.1:{ports['f']}" in line for line in daemon.said().splitlines()))


def thousands_wait_for_one_key(folder, count=5_000):
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if hard < count + 500:
        raise Skip(f"only {hard} files may be open at one time")
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    port = free_port()
    Member(folder, "--listen", f"127.0.0.1:{port}", "--metrics-address", "none").started()
    daemon = Daemon(folder, [port])

    def watches():
        """Of the store: those who wait here for one thing are one there."""
        place = f"http://127.0.0.1:{daemon.port}/v2/stats/store"
        with urllib.request.urlopen(place, timeout=LIMIT) as answer:
            return json.load(answer)["watchers"]

    before = watches()
    lines = [daemon.wait("crowd?wait=true") for _ in range(count)]
    for line in lines:
        heard(line, b"\r\n\r\n")
    assert watches() == before + 1, f"{watches() - before} watches for one key"
    # Every third one leaves, in either way that there is.
    gone, stay = lines[::3], [line for place, line in enumerate(lines) if place % 3]
    for place, line in enumerate(gone):
        if place % 2:
            line.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b"\1\0\0\0\0\0\0\0")
        line.close()

    def open_files():
        return len(os.listdir(f"/proc/{daemon.process.pid}/fd"))

    until("the daemon has noticed who left", lambda: open_files() < len(stay) + 100)
    daemon.put("crowd", "now")
    for line in stay:
        text = heard(line, b"0\r\n\r\n")
        assert text.count(b'"value":"now"') == 1, text
    # Their lines are as good as before, and so is the daemon.
    for line in stay[:10]:
        line.sendall(b"GET /v2/keys/crowd HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
        assert b'"value":"now"' in heard(line, b"}}\n")
    for line in stay:
        line.close()
    until("all lines are closed", lambda: open_files() < 100)


def main():
    tests = [the_leader_is_killed, the_quorum_is_lost, all_members_are_replaced, thousands_wait_for_one_key]
    test_start.run_all(tests)


if __name__ == "__main__":
    main()
