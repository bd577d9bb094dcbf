#!/usr/bin/env python3
"""What operators and machines do to members, with real ones: see Tests/StoreTests/Scenarios.swift.

usage: test_scenarios.py PROGRAM [TEST...]   PROGRAM is the path of martlet-store; martlet lies
beside it. Without names of tests all are run.
"""

import calendar
import glob
import json
import os
import random
import re
import shutil
import signal
import subprocess
import threading
import time

import test_start
from harness import Skip, slow, until
from test_start import LIMIT, Member, Trio, free_port, mounted, refused

CLI = os.path.join(os.path.dirname(os.path.abspath(test_start.program)), "martlet")


def run(*words, code=0, port=None, **more):
    """What the CLI says: its output when it is to succeed, else its complaint."""
    host = ["--host", f"127.0.0.1:{port}"] if port else []
    done = subprocess.run([CLI, *host, *words], capture_output=True, text=True, timeout=9 * LIMIT,
                          **more)
    assert done.returncode == code, f"{words}: code {done.returncode}: {done.stdout}{done.stderr}"
    return done.stdout if code == 0 else done.stderr


def succeeds(port, *words):
    return subprocess.run([CLI, "--host", f"127.0.0.1:{port}", *words, "--timeout", "2s"],
                          capture_output=True, timeout=LIMIT).returncode == 0


def single(folder, *more, **named):
    """A member alone and the port where it serves."""
    port = free_port()
    member = Member(folder, "--listen", f"127.0.0.1:{port}", "--metrics-address", "none", *more,
                    **named).started()
    run("status", "--wait", port=port)
    return member, port


def import_values(port, count, size, prefix="big"):
    rows = "".join(json.dumps({"key": f"{prefix}{n:05}", "value": "v" * size}) + "\n"
                   for n in range(count))
    run("store", "import", "--timeout", "60s", port=port, input=rows)


def says(member, pattern):
    """Reads what the member says until it is that."""
    heard = []
    timer = threading.Timer(3 * LIMIT, member.process.kill)
    timer.start()
    try:
        for line in member.process.stderr:
            heard.append(line)
            if re.search(pattern, line):
                return line
    finally:
        timer.cancel()
    raise AssertionError(f"'{pattern}' was not said: {''.join(heard)}")


# What a member ends with that must not be started again.
GONE = 4


# Identities

def another_cluster_is_not_joined(folder):
    member, port = single(folder)
    refused(Member(folder, "--join", f"127.0.0.1:{port}", "--cluster", "1234567812345678",
                   name="m2", data=os.path.join(folder, "two")), "cannot join",
            "1234567812345678")
    assert "m2" not in run("store", "member", "list", port=port)
    # A member of another cluster at the door of ours is told so, and both go on.
    other = free_port()
    ours = member.arguments[member.arguments.index("--peer-listen") + 1]
    listing = f"m3=127.0.0.1:{other},m1={ours}"
    stray = Member(folder, "--initial-cluster", listing, "--cluster-token", "other", name="m3",
                   data=os.path.join(folder, "three"), peer=other).started()
    line = says(stray, "this is cluster")
    assert "m1" in line, line
    run("store", "put", "a", "1", port=port)
    stray.stop()
    member.stop()


def a_copied_directory_is_a_twin(folder):
    trio = Trio(folder)
    name = trio.follower()
    trio.members[name].stop(signal.SIGKILL)
    copy = os.path.join(folder, "copy")
    shutil.copytree(os.path.join(folder, name), copy)
    trio.start(name)
    trio.heals(name)
    twin = Member(folder, "--initial-cluster", trio.listing, "--metrics-address", "none",
                  name=name, data=copy)
    refused(twin, f"'{name}'")
    run("store", "put", "a", "1", port=trio.ports[name])
    trio.heals(name)
    trio.stop()


def is_known(trio, name):
    """Whether the cluster would tell this member from another that comes under its name."""
    seen = json.loads(run("status", "--wait", "--json", port=trio.ports[name]))["members"]
    peer = f"127.0.0.1:{trio.peers[name]}"
    # Who was never heard of may be added once more.
    return (all(m.get("cluster_version", 0) > 1 for m in seen)
            and not succeeds(trio.ports[name], "store", "member", "add", name, "--peer", peer))


def a_wiped_member_comes_back(folder):
    trio = Trio(folder)
    run("store", "put", "a", "1", port=trio.ports["a"])
    name = trio.follower()
    other = next(n for n in trio.peers if n != name)
    until(f"'{name}' is known for good", lambda: is_known(trio, name))
    trio.members[name].stop(signal.SIGKILL)
    data = os.path.join(folder, name)
    shutil.rmtree(data)
    again = Member(folder, "--initial-cluster", trio.listing, "--metrics-address", "none",
                   name=name, data=data, peer=trio.peers[name])
    refused(again, "empty|lost|wiped", f"martlet store member replace {name}", code=GONE)
    shutil.rmtree(data)
    # As another member, by the command that it was told.
    peer, client = free_port(), free_port()
    run("store", "member", "replace", name, "d", "--peer", f"127.0.0.1:{peer}", "--yes",
        port=trio.ports[other])
    new = Member(folder, "--join", f"127.0.0.1:{trio.ports[other]}", "--listen",
                 f"127.0.0.1:{client}", "--metrics-address", "none", name="d",
                 data=os.path.join(folder, "d"), peer=peer).started()

    def seats():
        answer = json.loads(run("store", "member", "list", "--json", "--timeout", "30s", port=trio.ports[other]))
        return {m["name"]: m.get("role") or m.get("learner") for m in answer["members"]}

    until("'d' sits in its place", lambda: set(seats()) == (set(trio.peers) - {name}) | {"d"})
    assert run("store", "get", "a", port=client) == "1\n"
    new.stop()
    trio.stop()


# Disks

def remove(port, name):
    """Refused for as long as the leader has not heard of those who would stay."""
    until(f"'{name}' is removed", lambda: succeeds(port, "store", "member", "remove", name, "--yes"))


def a_removed_member_leaves_for_good(folder):
    trio = Trio(folder)
    name = trio.follower()
    other = next(n for n in trio.peers if n != name)
    remove(trio.ports[other], name)
    data = os.path.join(folder, name)
    # Its last line says what to do, now and whenever it is started again.
    for member in [trio.members[name], None]:
        if member is None:
            member = trio.launch(name)
        last = member.ends(GONE).strip().splitlines()[-1]
        assert "removed" in last and data in last and "--join" in last, last
    trio.stop()


def members_are_followed_over_lost_connections(folder):
    trio = Trio(folder)
    run("store", "put", "a", "1", port=trio.ports["a"])
    hosts = ",".join(f"127.0.0.1:{port}" for port in trio.ports.values())
    watch = subprocess.Popen([CLI, "--host", hosts, "store", "member", "watch", "--json"],
                             stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    timer = threading.Timer(4 * LIMIT, watch.kill)
    timer.start()

    def next_is(kind):
        for line in watch.stdout:
            news = json.loads(line)
            if news["type"] == kind:
                return news
        raise AssertionError(f"'{kind}' was not told: {watch.stderr.read()}")

    present = next_is("present")
    names = {member["id"]: member["name"] for member in present["members"]}
    assert set(names.values()) == set(trio.peers), present
    # The leader is lost, and with it the connection of whoever follows there.
    old = names[present["leader"]]
    trio.members[old].stop(signal.SIGKILL)
    new = next_is("leads")["name"]
    assert new != old
    remove(trio.ports[new], old)
    assert next_is("left")["name"] == old
    # Whoever is asked, another tells of what happened since.
    for name in set(trio.peers) - {old}:
        trio.members[name].stop()
        trio.start(name)
    run("status", "--wait", port=trio.ports[new])
    peer = free_port()
    joined = Member(folder, "--join", f"127.0.0.1:{trio.ports[new]}", "--metrics-address", "none",
                    name="d", data=os.path.join(folder, "d"), peer=peer).started()
    assert next_is("joined")["peer_address"] == f"127.0.0.1:{peer}"
    assert next_is("promoted")["name"] == "d"
    watch.send_signal(signal.SIGINT)
    watch.communicate(timeout=LIMIT)
    timer.cancel()
    assert watch.returncode == 0, watch.returncode
    joined.stop()
    trio.stop()


def ballast(place):
    """Fills a disk to its last byte."""
    with open(os.path.join(place, "ballast"), "wb", buffering=0) as file:
        for size in [1 << 20, 4096, 1]:
            try:
                while True:
                    file.write(bytes(size))
            except OSError:
                pass


def a_disk_fills_up_and_clears(folder):
    def test(place):
        member, port = single(folder, data=os.path.join(place, "data"))
        import_values(port, 40, 100_000)
        ballast(place)
        number = 0
        # Segments are made ahead: it may take some writes until the disk is asked.
        while succeeds(port, "store", "put", f"more{number}", "x" * 100_000) or succeeds(
                port, "store", "put", "more", "1"):
            number += 1
            assert number < 2_000, "a full disk takes everything"
        words = run("store", "put", "more", "1", port=port, code=1)
        assert "space" in words, words
        assert run("store", "get", "big00000", port=port).startswith("vvv")
        run("store", "delete", "big", "--prefix", "--yes", port=port)
        revision = json.loads(run("store", "delete", "more0", "--json", port=port))["revision"]
        run("store", "compact", str(revision), "--yes", port=port)
        assert member.process.poll() is None
        os.unlink(os.path.join(place, "ballast"))
        until("it clears by itself", lambda: succeeds(port, "store", "put", "after", "1"))
        member.stop(signal.SIGKILL)
        member = Member(folder, "--listen", f"127.0.0.1:{port}", "--metrics-address", "none",
                        data=os.path.join(place, "data")).started()
        run("status", "--wait", port=port)
        assert run("store", "get", "after", port=port) == "1\n"
        assert run("store", "range", "big", "--prefix", port=port) == ""
        member.stop()
    mounted(folder, "size=700m,mode=700", test)


@slow
def a_disk_fills_up_during_a_snapshot(folder):
    def test(place):
        trio = Trio(folder)
        name = trio.follower()
        other = next(n for n in trio.peers if n != name)
        trio.members[name].stop()
        data = os.path.join(folder, name)
        shutil.move(data, os.path.join(place, name))
        os.symlink(os.path.join(place, name), data)
        # More than the log keeps: only the state as a whole can help.
        import_values(trio.ports[other], 72, 1 << 20)
        ballast(place)
        trio.start(name)
        says(trio.members[name], "out of disk space|snapshot transfer failed|No space")
        assert trio.members[name].process.poll() is None
        run("store", "put", "meanwhile", "1", port=trio.ports[other])

        def attempt(verb):
            words = [CLI, "--host", f"127.0.0.1:{trio.ports[other]}", verb]
            return subprocess.run(words, capture_output=True, text=True, timeout=LIMIT, check=False)
        until("it is a problem", lambda: f"member '{name}' is stuck" in attempt("health").stdout)
        status = attempt("status")
        assert status.returncode == 1 and "degraded" in status.stdout, status
        os.unlink(os.path.join(place, "ballast"))
        drain(trio.members[name])
        trio.heals(name)
        assert run("store", "get", "meanwhile", "--serializable", port=trio.ports[name]) == "1\n"
        trio.stop()
    mounted(folder, "size=700m,mode=700", test)


def drain(member):
    """Lets it say what it wants to."""
    threading.Thread(target=member.process.stderr.read, daemon=True).start()


def a_backup_to_a_full_disk_leaves_nothing(folder):
    member, port = single(folder)
    import_values(port, 20, 100_000)

    def test(place):
        file = os.path.join(place, "full.backup")
        words = run("store", "backup", file, port=port, code=1)
        assert file in words and "No space left" in words and "free up disk space" in words, words
        assert os.listdir(place) == [], os.listdir(place)
        kept = os.path.join(folder, "kept.backup")
        run("store", "backup", kept, port=port)
        words = run("store", "restore", kept, "--data-dir", os.path.join(place, "m"), code=1)
        assert "MiB free" in words, words
        assert os.listdir(place) == [], os.listdir(place)
    mounted(folder, "size=512k,mode=700", test)
    member.stop()


# Backups

def a_damaged_backup_is_named(folder):
    member, port = single(folder)
    import_values(port, 20, 10_000)
    good = os.path.join(folder, "good.backup")
    run("store", "backup", good, port=port)
    member.stop()
    with open(good, "rb") as file:
        content = file.read()
    bad = os.path.join(folder, "bad.backup")
    damaged = [content[:size] for size in (0, 7, 100, len(content) // 2, len(content) - 1)]
    for place in (0, 40, len(content) // 2, len(content) - 5):
        damaged.append(content[:place] + bytes([content[place] ^ 1]) + content[place + 1:])
    damaged.append(content + b"more")
    damaged.append(random.Random(1).randbytes(5_000))
    for number, text in enumerate(damaged):
        with open(bad, "wb") as file:
            file.write(text)
        words = run("store", "verify", bad, code=1)
        assert bad in words, f"{number}: {words}"
        words = run("store", "restore", bad, "--data-dir", os.path.join(folder, "new"), code=1)
        assert bad in words, f"{number}: {words}"
        assert glob.glob(os.path.join(folder, "new*")) == [], f"{number}: it left something"


def backups_are_encrypted(folder):
    member, port = single(folder)
    import_values(port, 20, 10_000)
    key, other = os.path.join(folder, "key"), os.path.join(folder, "other")
    for path, text in [(key, b"correct horse battery\n"), (other, b"correct horse battery?\n")]:
        with open(path, "wb") as file:
            file.write(text)
    full, more = os.path.join(folder, "full.backup"), os.path.join(folder, "more.backup")
    assert "encrypted" in run("store", "backup", full, "--encrypt", key, port=port)
    run("store", "put", "later", "x", port=port)
    assert "--encrypt" in run("store", "backup", more, "--since", full, port=port, code=1)
    answer = json.loads(run("store", "backup", more, "--since", full, "--encrypt", key, "--json",
                            port=port))
    assert answer["encrypted"] and answer["kind"] == "increment", answer
    member.stop()
    with open(full, "rb") as file:
        content = file.read()
    assert b"vvvv" not in content and b"big0" not in content and b"MRTLARCH" not in content
    assert json.loads(run("store", "verify", full, "--decrypt", key, "--json"))["encrypted"]
    new = os.path.join(folder, "new")
    for words, code, hint in [([], 1, "--decrypt"), (["--decrypt", other], 1, "with a different key")]:
        said = run("store", "restore", full, more, "--data-dir", new, *words, code=code)
        assert full in said and hint in said and not os.path.exists(new), said
    cut = os.path.join(folder, "cut.backup")
    with open(cut, "wb") as file:
        file.write(content[:64 + 65_552])
    assert "truncated" in run("store", "verify", cut, "--decrypt", key, code=1)
    # However the key's file ends.
    with open(key, "wb") as file:
        file.write(b"correct horse battery")
    run("store", "restore", full, more, "--data-dir", new, "--decrypt", key, "--name", "m1")
    again = Member(folder, "--listen", f"127.0.0.1:{port}", "--metrics-address", "none",
                   data=new).started()
    run("status", "--wait", port=port)
    assert run("store", "get", "later", port=port) == "x\n"
    again.stop()
    with open(key, "wb") as file:
        file.write(b"short\n")
    assert "too short" in run("store", "verify", full, "--decrypt", key, code=1)


def interrupted_backups_leave_nothing(folder):
    member, port = single(folder)
    import_values(port, 30, 100_000)
    for number in (signal.SIGINT, signal.SIGTERM):
        file = os.path.join(folder, f"slow{number}.backup")
        process = subprocess.Popen(
            [CLI, "--host", f"127.0.0.1:{port}", "store", "backup", file, "--rate", "100KiB"],
            stderr=subprocess.PIPE, text=True)
        until("it writes", lambda: os.path.exists(file + ".partial"))
        process.send_signal(number)
        words = process.communicate(timeout=LIMIT)[1]
        assert process.returncode == 1 and "interrupted" in words and file in words, (
            f"code {process.returncode}: {words}")
        assert glob.glob(file + "*") == [], "it left something"
    # Killed, it cannot tidy up; the next attempt does.
    file = os.path.join(folder, "killed.backup")
    process = subprocess.Popen(
        [CLI, "--host", f"127.0.0.1:{port}", "store", "backup", file, "--rate", "100KiB"])
    until("it writes", lambda: os.path.exists(file + ".partial"))
    process.kill()
    process.wait()
    assert not os.path.exists(file), "it was there before it was whole"
    run("store", "backup", file, port=port)
    assert glob.glob(file + "*") == [file], glob.glob(file + "*")
    run("store", "verify", file)
    member.stop()


@slow
def a_killed_restoration_is_noticed(folder):
    member, port = single(folder)
    import_values(port, 30, 1_000_000)
    kept, new = os.path.join(folder, "kept.backup"), os.path.join(folder, "new")
    run("store", "backup", kept, port=port)
    member.stop()

    def is_killed_in_time():
        process = subprocess.Popen([CLI, "store", "restore", kept, "--data-dir", new, "--name", "m1"],
                                   stdout=subprocess.DEVNULL)
        until("it has begun", lambda: glob.glob(new + ".new/state*") or process.poll() is not None, pause=0.001)
        process.kill()
        process.wait()
        if not os.path.exists(new):
            return True
        assert "intact" in run("store", "verify", "--data-dir", new), "it was there before it was whole"
        shutil.rmtree(new)
        return False

    until("a restore is killed before it ends", is_killed_in_time)
    words = run("store", "verify", "--data-dir", new, code=1)
    assert new in words, words
    run("store", "restore", kept, "--data-dir", new, "--name", "m1")
    assert glob.glob(new + "*") == [new]
    assert "intact" in run("store", "verify", "--data-dir", new)


# Clocks and certificates

# A clock on the wall that is a file's content away from the real one. (faketime changes the
# environment before the program begins, and Swift then misses its arguments.)
CLOCK = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/time.h>
#include <time.h>
static long shift(void) {
    long seconds = 0;
    FILE *file = fopen(getenv("CLOCK_FILE"), "r");
    if (file) { if (fscanf(file, "%ld", &seconds) != 1) seconds = 0; fclose(file); }
    return seconds;
}
int clock_gettime(clockid_t clock, struct timespec *at) {
    static int (*real)(clockid_t, struct timespec *);
    if (!real) real = dlsym(RTLD_NEXT, "clock_gettime");
    int code = real(clock, at);
    if (code == 0 && clock == CLOCK_REALTIME) at->tv_sec += shift();
    return code;
}
int gettimeofday(struct timeval *at, void *zone) {
    struct timespec now;
    int code = clock_gettime(CLOCK_REALTIME, &now);
    at->tv_sec = now.tv_sec;
    at->tv_usec = now.tv_nsec / 1000;
    return code;
}
time_t time(time_t *at) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (at) *at = now.tv_sec;
    return now.tv_sec;
}
"""


def movable_clock(folder):
    """The environment in which the clock on the wall follows a file, and the way to move it."""
    compiler = shutil.which("cc") or shutil.which("clang")
    if compiler is None:
        raise Skip("there is no C compiler")
    library, clock = os.path.join(folder, "clock.so"), os.path.join(folder, "clock")
    subprocess.run([compiler, "-shared", "-fPIC", "-x", "c", "-o", library, "-", "-ldl"],
                   input=CLOCK, text=True, check=True, timeout=LIMIT)

    def move(seconds):
        with open(clock + ".new", "w") as file:
            file.write(f"{seconds}\n")
        os.rename(clock + ".new", clock)

    move(0)
    return {**os.environ, "LD_PRELOAD": library, "CLOCK_FILE": clock}, move


def a_clock_jumps_by_an_hour(folder):
    environment, move = movable_clock(folder)
    member, port = single(folder, env=environment)
    lease = json.loads(run("store", "lease", "grant", "300", "--json", port=port))
    name = str(lease.get("id") or lease.get("lease"))
    run("store", "put", "a", "1", "--lease", name, port=port)

    def left():
        answer = json.loads(run("store", "lease", "ttl", name, "--json", port=port))
        return answer["ttl"]

    for jump in [3600, -3600, 0]:
        move(jump)
        run("store", "put", f"after{jump}", "1", port=port)
        assert run("store", "get", "a", port=port) == "1\n"
        assert 200 < left() <= 300, f"{jump}: {left()} s are left"
        backup = os.path.join(folder, "clock.backup")
        shown = json.loads(run("store", "backup", backup, "--force", "--json", port=port))
        stamp = calendar.timegm(time.strptime(shown["time"][:19], "%Y-%m-%dT%H:%M:%S"))
        assert abs(stamp - time.time() - jump) < 600, f"{jump}: the clock did not jump: {shown}"
    short = json.loads(run("store", "lease", "grant", "5", "--json", port=port))
    began = time.monotonic()
    move(-3600)
    run("store", "put", "b", "1", "--lease", str(short.get("id") or short.get("lease")), port=port)
    until("the lease ends", lambda: run("store", "range", "b", port=port) == "")
    assert time.monotonic() - began < LIMIT
    member.stop()


def an_expired_certificate_is_named(folder):
    if shutil.which("faketime") is None:
        raise Skip("faketime is not installed")
    pki = os.path.join(folder, "pki")

    def run_then(*words):
        subprocess.run(["faketime", "-f", "-30d", CLI, *words], check=True, timeout=LIMIT,
                       stdout=subprocess.DEVNULL)

    run_then("cert", "ca", pki)
    run_then("cert", "member", "m1", "--dir", pki, "--address", "127.0.0.1", "--days", "10")
    papers = ["--cert-file", f"{pki}/member-m1.crt", "--key-file", f"{pki}/member-m1.key",
              "--ca-file", f"{pki}/ca.crt"]
    refused(Member(folder, "--listen", f"127.0.0.1:{free_port()}", *papers), "expired",
            "member-m1.crt")
    os.unlink(f"{pki}/member-m1.crt")
    os.unlink(f"{pki}/member-m1.key")
    run("cert", "member", "m1", "--dir", pki, "--address", "127.0.0.1")
    run_then("cert", "client", "alice", "--dir", pki, "--days", "10")
    port = free_port()
    member = Member(folder, "--listen", f"127.0.0.1:{port}", "--metrics-address", "none",
                    *papers).started()
    words = run("store", "get", "a", port=port, code=1, env={
        **os.environ, "MARTLET_CA": f"{pki}/ca.crt", "MARTLET_CERT": f"{pki}/client-alice.crt",
        "MARTLET_KEY": f"{pki}/client-alice.key"})
    assert "expired" in words, words
    member.stop()


# Strangers at the command line

def nobody_may_use_it(folder):
    if os.geteuid() != 0:
        raise Skip("only root can become somebody else")
    data = os.path.join(folder, "data")
    os.mkdir(data, 0o700)
    done = subprocess.run(
        ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", test_start.program,
         "--name", "m1", "--data", data, "--listen-unix", os.path.join(folder, "s")],
        capture_output=True, text=True, timeout=LIMIT)
    assert done.returncode == 1 and data in done.stderr, done.stderr
    assert "ermission denied" in done.stderr, done.stderr


def sockets_that_cannot_be(folder):
    for path, words in [("x" * 120, "longer than 107 bytes; choose a shorter"),
                        ("nowhere/s", "directory .*nowhere' does not exist; create it")]:
        refused(Member(folder, "--listen-unix", os.path.join(folder, path)), words)


def flags_that_go_with_join(folder):
    for flags in (["--cluster", "12"], ["--learner"]):
        refused(Member(folder, *flags), f"{flags[0]} requires --join", code=2)


def interrupts_end_well(folder):
    member, port = single(folder)
    host = ["--host", f"127.0.0.1:{port}"]
    for words, ready, code in [
            (["store", "lock", "l"], "stdout", 0),
            (["store", "watch", "a"], "stderr", 0),
            (["store", "top"], "stdout", 0)]:
        process = subprocess.Popen([CLI, *host, *words], stdin=subprocess.DEVNULL,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        line = getattr(process, ready).readline()
        assert line, f"{words} says nothing"
        process.send_signal(signal.SIGINT)
        out, err = process.communicate(timeout=LIMIT)
        assert process.returncode == code, f"{words}: {process.returncode}: {out}{err}"
        assert "Traceback" not in err and "Fatal" not in err, err
    assert json.loads(run("store", "range", "--all", "--json", port=port).splitlines()[0]) is not None
    assert run("store", "range", "--all", port=port) == "", "the lock was left behind"
    # A command under a lock gets the signal, and the lock is let go.
    process = subprocess.Popen([CLI, *host, "store", "lock", "l", "--", "cat"],
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    until("it holds", lambda: run("store", "range", "--all", port=port) != "")
    process.stdin.write("held\n")
    process.stdin.flush()
    assert process.stdout.readline() == "held\n"
    process.send_signal(signal.SIGINT)
    # Its input stays open: at the end of it `cat` would end well before the signal comes.
    process.wait(timeout=LIMIT)
    assert process.returncode == 130, process.returncode
    process.communicate()
    until("it is let go", lambda: run("store", "range", "--all", port=port) == "")
    two, second = single(folder, name="m2", data=os.path.join(folder, "two"))
    run("store", "put", "a", "1", port=port)
    process = subprocess.Popen([CLI, *host, "store", "mirror", "--to", f"127.0.0.1:{second}"],
                               stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    until("it is copied", lambda: succeeds(second, "store", "get", "a"))
    process.send_signal(signal.SIGINT)
    process.communicate(timeout=LIMIT)
    assert process.returncode == 0, process.returncode
    two.stop()
    member.stop()


def main():
    tests = [another_cluster_is_not_joined, a_copied_directory_is_a_twin, a_wiped_member_comes_back,
             a_removed_member_leaves_for_good, members_are_followed_over_lost_connections,
             backups_are_encrypted, a_disk_fills_up_and_clears, a_disk_fills_up_during_a_snapshot,
             a_backup_to_a_full_disk_leaves_nothing, a_damaged_backup_is_named,
             interrupted_backups_leave_nothing, a_killed_restoration_is_noticed,
             a_clock_jumps_by_an_hour, an_expired_certificate_is_named, nobody_may_use_it,
             sockets_that_cannot_be, flags_that_go_with_join, interrupts_end_well]
    test_start.run_all(tests)


if __name__ == "__main__":
    main()
