#!/usr/bin/env python3
"""What a member leaves behind that dies by its own doing, and how it goes on with damaged pages.

usage: test_traps.py MARTLET_STORE MARTLET MARTLET_SIMULATE   the paths of the three programs
"""

import json
import os
import re
import signal
import subprocess
import sys
import threading

from harness import run_tests, scratch_folder
from loopback_ports import free_ports

program, martlet, simulate = sys.argv[1:4]
LIMIT = 60
PAGE = 4096


class Member:
    """One member and what it says."""

    alive = []

    def __init__(self, folder, name, client, peer, members):
        self.name, self.client, self.data = name, client, os.path.join(folder, name)
        self.arguments = [
            program, "--name", name, "--data", self.data, "--listen", f"127.0.0.1:{client}",
            "--peer-listen", f"127.0.0.1:{peer}", "--initial-cluster", members,
            "--metrics-address", "none"]

    def start(self):
        self.lines, self.news = [], threading.Condition()
        self.process = subprocess.Popen(self.arguments, stderr=subprocess.PIPE, text=True)
        Member.alive.append(self.process)
        threading.Thread(target=self.read, args=(self.process.stderr, self.lines, self.news),
                         daemon=True).start()
        return self

    @staticmethod
    def read(stream, lines, news):
        """Of one life: what an earlier one says last is not taken for this one's."""
        for line in stream:
            with news:
                lines.append(line)
                news.notify_all()
        with news:
            lines.append(None)
            news.notify_all()

    def hears(self, pattern):
        def found():
            return [line for line in self.lines if line and re.search(pattern, line)]
        with self.news:
            self.news.wait_for(lambda: found() or self.lines[-1:] == [None], LIMIT)
            assert found(), f"'{pattern}' was not said: {self.lines}"

    def die(self, number):
        self.process.send_signal(number)
        assert self.process.wait(LIMIT) == -number, self.process.returncode

    @property
    def host(self):
        return f"127.0.0.1:{self.client}"


def members(folder, count):
    ports = free_ports(2 * count)
    listing = ",".join(f"m{n + 1}=127.0.0.1:{ports[n]}/127.0.0.1:{ports[count + n]}"
                       for n in range(count))
    return [Member(folder, f"m{n + 1}", ports[count + n], ports[n], listing) for n in range(count)]


def call(host, *words, code=0, data=None):
    done = subprocess.run([martlet, *words, "--host", host, "--timeout", "30s"], input=data,
                          capture_output=True, text=True, timeout=LIMIT)
    assert done.returncode == code, f"{words}: {done.returncode}: {done.stdout}{done.stderr}"
    return done.stdout if code == 0 else done.stderr


def fill(host, count=400):
    lines = "".join(json.dumps({"key": f"k{n:05}", "value": "v" * 200}) + "\n" for n in range(count))
    call(host, "store", "import", "-", data=lines)


def a_trap_leaves_a_recording(folder, number):
    [member] = members(folder, 1)
    member.start().hears("became leader in term")
    for key in range(20):
        call(member.host, "store", "put", f"k{key}", "v")
    member.die(number)
    file = os.path.join(member.data, "recording.fatal")
    done = subprocess.run([simulate, "--recording", file], capture_output=True, text=True,
                          timeout=LIMIT)
    assert done.returncode == 0 and "replayed from startup: identical results" in done.stdout, done.stdout
    member.start().hears(f"crashed with signal {int(number)} .*recording.fatal")
    member.hears("became leader in term")
    assert call(member.host, "store", "get", "k19").strip() == "v"
    member.die(signal.SIGKILL)
    member.start().hears("did not shut down cleanly")
    member.hears("became leader in term")
    member.process.send_signal(signal.SIGTERM)
    assert member.process.wait(LIMIT) == 0
    member.start().hears("became leader in term")
    assert not [line for line in member.lines if line and "previous run" in line]
    member.die(signal.SIGKILL)


def spoil(member):
    """Leaves whose values are ours no longer say which page they are."""
    path = os.path.join(member.data, "state")
    with open(path, "r+b") as file:
        pages = os.path.getsize(path) // PAGE
        spoilt = 0
        for page in range(2, pages):
            file.seek(page * PAGE)
            content = file.read(PAGE)
            if content[10] == 2 and content.count(b"vvvvvvvv") > 40:
                file.seek(page * PAGE)
                file.write(b"\xff")
                spoilt += 1
    assert spoilt > 3, "the state has no such pages"


def stopped(member):
    member.process.send_signal(signal.SIGTERM)
    assert member.process.wait(LIMIT) == 0


def checkpointed(all_members):
    """A backup begins with a checkpoint."""
    for member in all_members:
        call(member.host, "store", "backup", os.path.join(member.data, "..", f"{member.name}.b"))


def alone_with_damage(folder):
    [member] = members(folder, 1)
    member.start().hears("became leader in term")
    fill(member.host)
    checkpointed([member])
    member.die(signal.SIGSEGV)
    spoil(member)
    member.start().hears("database in .* is corrupt: page .*verify.*restore")
    assert member.process.wait(LIMIT) == 1
    verify = subprocess.run([martlet, "store", "verify", "--data-dir", member.data],
                            capture_output=True, text=True, timeout=LIMIT)
    assert verify.returncode == 1 and "pages" in verify.stdout, verify.stdout


def damage_is_mended_by_others(folder):
    three = members(folder, 3)
    for member in three:
        member.start()
    host = ",".join(member.host for member in three)
    call(host, "status", "--wait")
    fill(host)
    checkpointed(three)
    bad = three[1]
    bad.die(signal.SIGBUS)
    spoil(bad)
    bad.start().hears("disk corruption detected: database file: page")
    bad.hears("is healthy again")
    stopped(bad)
    verify = subprocess.run([martlet, "store", "verify", "--data-dir", bad.data],
                            capture_output=True, text=True, timeout=LIMIT)
    assert verify.returncode == 0, verify.stdout + verify.stderr
    bad.start().hears("(following leader|became leader)")
    found = call(bad.host, "store", "range", "--all", "--json")
    assert found.count("k00") >= 400
    for member in three:
        member.die(signal.SIGKILL)


def flip(member):
    """One letter of many values; the pages stay as they should be."""
    path = os.path.join(member.data, "state")
    with open(path, "rb") as file:
        content = bytearray(file.read())
    place, flipped = content.find(b"v" * 200), 0
    while place >= 0:
        content[place + 100] ^= 1
        flipped += 1
        place = content.find(b"v" * 200, place + 200)
    assert flipped >= 400, "the state has no such values"
    with open(path, "r+b") as file:
        file.write(content)


def changed_values_are_never_told(folder):
    three = members(folder, 3)
    for member in three:
        member.start()
    host = ",".join(member.host for member in three)
    call(host, "status", "--wait")
    fill(host)
    checkpointed(three)
    bad = three[1]
    bad.die(signal.SIGKILL)
    flip(bad)
    bad.start().hears("(following leader|became leader)")
    told = subprocess.run(
        [martlet, "store", "get", "k00001", "--serializable", "--host", bad.host, "--timeout", "20s"],
        capture_output=True, text=True, timeout=LIMIT)
    assert told.returncode != 0 or told.stdout.strip() == "v" * 200, told.stdout
    bad.hears("disk corruption detected: database file: a record that was read")
    bad.hears("is healthy again")
    assert call(bad.host, "store", "get", "k00001", "--serializable").strip() == "v" * 200
    for member in three:
        member.die(signal.SIGKILL)


def main():
    def trap(number):
        def test(folder):
            a_trap_leaves_a_recording(folder, number)

        test.__name__ = f"a_trap_leaves_a_recording_{number.name}"
        return test

    tests = [*map(trap, [signal.SIGSEGV, signal.SIGBUS, signal.SIGABRT, signal.SIGTRAP]),
             alone_with_damage, damage_is_mended_by_others, changed_values_are_never_told]
    sys.exit(run_tests(tests, fixture=lambda: scratch_folder(Member.alive)))


main()
