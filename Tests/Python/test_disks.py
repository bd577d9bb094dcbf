#!/usr/bin/env python3
"""Real members with a damaged last write, a full disk, a small volume or another LMDB library.

usage: test_disks.py MARTLET_STORE [TEST...]   martlet lies beside martlet-store. Without names of
tests all are run.
"""

import ctypes
import glob
import json
import os
import shutil
import signal
import struct
import subprocess

import test_start
from harness import Skip, slow, until
from test_scenarios import CLI, ballast, drain, run, says, single, succeeds
from test_start import LIMIT, Member, Trio, mounted, refused

CLONE_NEWNS = 0x20000
GROUP_MAGIC = b"MTJG"
GROUP_HEADER = 64
MEBIBYTE = 1 << 20


# The files of a stopped member

def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82F63B78 * (crc & 1)
    return crc ^ 0xFFFFFFFF


def forget_durable_position(data):
    """Makes the hard state what it is right after a write: it learns of the write a second later."""
    with open(os.path.join(data, "hardstate"), "r+b") as file:
        slots = bytearray(file.read())
        for start in range(0, len(slots), 4096):
            slots[start + 56:start + 64] = bytes(8)
            struct.pack_into("<I", slots, start + 76, crc32c(slots[start:start + 76]))
        file.seek(0)
        file.write(slots)


def change_last_group(data, change):
    """Calls `change` with the start of the newest segment, and where its last group starts and ends."""
    log = os.path.join(data, "log")
    name = max(name for name in os.listdir(log) if name.startswith("segment-"))
    with open(os.path.join(log, name), "r+b") as file:
        content = bytearray(file.read(MEBIBYTE))
        start = end = 4096
        while content[end:end + 4] == GROUP_MAGIC:
            start, end = end, end + GROUP_HEADER + struct.unpack_from("<I", content, end + 8)[0]
        change(content, start, end)
        file.seek(0)
        file.write(content)
    forget_durable_position(data)


def is_logged(data, key):
    """A member may apply an entry, and serve it, before its own log has it."""
    for segment in glob.glob(os.path.join(data, "log", "segment-*")):
        with open(segment, "rb") as file:
            if key in file.read(MEBIBYTE):
                return True
    return False


def flip_payload_bit(content, start, end):
    content[end - 1] ^= 1


def flip_header_bit(content, start, end):
    content[start] ^= 1


def erase(content, start, end):
    content[start:end] = bytes(end - start)


def tear_next_write(content, start, end):
    """Only the first half of the next group's header has reached the disk."""
    sequence, segment = struct.unpack_from("<QQ", content, start + 16)
    struct.pack_into("<4sHHIIQQ", content, end, GROUP_MAGIC, 1, 0, 4096, 1, sequence + 1, segment)


def lose_unsynced_mark(data):
    """As a power cut may, and as in a directory of an older release."""
    os.unlink(os.path.join(data, "wal-mark"))


def kill(trio, *names):
    for name in names:
        trio.members[name].stop(signal.SIGKILL)


def put(port, key, value="1"):
    until(f"'{key}' is written", lambda: succeeds(port, "store", "put", key, value))


def expect_value(port, key, value):
    until("it serves reads", lambda: succeeds(port, "store", "range", key))
    assert run("store", "get", key, "--timeout", "60s", port=port) == value + "\n"


# The last write

@slow
def a_damaged_last_write_is_not_lost(folder):
    trio = Trio(folder)
    data = os.path.join(folder, "b")
    for damage, is_power_cut in [(flip_payload_bit, True), (flip_header_bit, True), (erase, False)]:
        key = damage.__name__
        kill(trio, "c")
        put(trio.ports["a"], key)
        kill(trio, "a", "b")
        change_last_group(data, damage)
        if is_power_cut:
            lose_unsynced_mark(data)
        # The second start finds the damaged group erased, and must still remember it.
        trio.start("b")
        says(trio.members["b"], "may have been acknowledged")
        kill(trio, "b")
        trio.start("b")
        trio.start("c")
        assert not succeeds(trio.ports["c"], "store", "range", key), "a leader was elected"
        trio.start("a")
        for port in trio.ports.values():
            expect_value(port, key, "1")
        trio.heals("b")
    trio.stop()


def a_power_cut_that_tears_every_log_needs_no_operator(folder):
    trio = Trio(folder)
    put(trio.ports["a"], "before")
    for name in trio.peers:
        until(f"'{name}' has logged it", lambda name=name: is_logged(os.path.join(folder, name), b"before"))
    kill(trio, *trio.peers)
    for name in trio.peers:
        change_last_group(os.path.join(folder, name), tear_next_write)
        lose_unsynced_mark(os.path.join(folder, name))
        trio.start(name)
    expect_value(trio.ports["a"], "before", "1")
    trio.heals("a")
    trio.stop()


def a_single_member_says_what_became_of_its_last_write(folder):
    data = os.path.join(folder, "data")
    member, port = single(folder)
    put(port, "kept")
    member.stop(signal.SIGKILL)
    change_last_group(data, tear_next_write)
    member, port = single(folder)
    put(port, "last")
    words = member.stop(signal.SIGKILL)
    assert "normal after a power cut" in words and "check the disk" in words, words

    change_last_group(data, flip_payload_bit)
    refused(Member(folder), "synced to disk, but is unreadable", "store restore", "--repair=truncate")
    member, port = single(folder, "--repair", "truncate")
    put(port, "after")
    words = member.stop(signal.SIGKILL)
    assert "entries are lost" in words, words

    def damage_previous_group(content, start, end):
        content[start - 1] ^= 1

    change_last_group(data, damage_previous_group)
    refused(Member(folder), "checksum mismatch", "--repair=truncate")
    single(folder, "--repair", "truncate")[0].stop()
    member, port = single(folder)
    expect_value(port, "kept", "1")
    member.stop()


# Space

def attempt(*words, **more):
    return subprocess.run([CLI, *words], capture_output=True, text=True, timeout=3 * LIMIT,
                          check=False, **more)


def try_put(port, key, value):
    """The new revision, or None."""
    done = attempt("--host", f"127.0.0.1:{port}", "store", "put", key, "-", "--json", input=value)
    return json.loads(done.stdout)["revision"] if done.returncode == 0 else None


def write_and_compact(port, mebibytes):
    """Overwrites eight keys. A busy machine may delay a compaction or an election, so it retries."""
    revisions = []

    def write():
        revision = try_put(port, f"k{len(revisions) % 8}", "v" * MEBIBYTE)
        revisions.extend([revision] if revision else [])
        if revisions and (not revision or len(revisions) % 8 == 0):
            succeeds(port, "store", "compact", str(revisions[-1]), "--yes")
        return revision

    for number in range(mebibytes):
        until(f"MiB {number} is written", write)


def status(port):
    return json.loads(attempt("--host", f"127.0.0.1:{port}", "status", "--json").stdout)


def with_volumes(folder, names, test):
    """Calls `test` with a volume of 128 MB mounted for each name."""
    if not names:
        return test()
    home = os.path.join(folder, f"volume-{names[0]}")
    os.mkdir(home)

    def on_volume(place):
        os.mkdir(os.path.join(place, "data"), 0o700)
        os.symlink(os.path.join(place, "data"), os.path.join(folder, names[0]))
        with_volumes(folder, names[1:], test)
    return mounted(home, "size=128000000,mode=700", on_volume)


def volume(folder, name):
    return os.path.dirname(os.path.realpath(os.path.join(folder, name)))


@slow
def a_quorum_with_space_goes_on(folder):
    def test():
        trio = Trio(folder)
        for member in trio.members.values():
            drain(member)
        full = json.loads(run("status", "--wait", "--json", port=trio.ports["a"]))["leader_name"]
        second, third = (name for name in trio.peers if name != full)
        port = trio.ports[third]

        def is_named(name):
            return f"no space on member '{name}'" in json.dumps(status(port)["alarms"])

        ballast(volume(folder, full))
        until("the alarm names the member", lambda: is_named(full))
        until("another member leads", lambda: status(port)["leader_name"] in (second, third))
        # More than its remaining segments hold.
        write_and_compact(port, 24)
        put(port, "meanwhile")

        ballast(volume(folder, second))
        until("the second alarm is raised", lambda: is_named(second))
        until("writes are refused",
              lambda: "space" in attempt("--host", f"127.0.0.1:{port}", "store", "put", "refused", "1").stderr)

        for name in (full, second):
            os.unlink(os.path.join(volume(folder, name), "ballast"))
        put(port, "after")
        expect_value(trio.ports[full], "meanwhile", "1")
        until("the alarms clear", lambda: not status(port)["alarms"])
        trio.heals(full)
        trio.stop()
    with_volumes(folder, "abc", test)


@slow
def a_small_volume_takes_more_writes_than_it_holds(folder):
    def test():
        member, port = single(folder)
        drain(member)
        write_and_compact(port, 136)
        expect_value(port, "k7", "v" * MEBIBYTE)
        until("no alarm stands", lambda: not status(port)["alarms"])
    with_volumes(folder, ["data"], test)


# The library

def another_lmdb_version_is_named(folder):
    compiler = next(filter(shutil.which, ("cc", "clang", "gcc")), None)
    if not compiler:
        raise Skip("there is no C compiler")
    library = os.path.join(folder, "version.so")
    source = 'char *mdb_version(int *a, int *b, int *c) { *a = 1; *b = *c = 0; return "1.0.0"; }'
    subprocess.run([compiler, "-shared", "-fPIC", "-xc", "-o", library, "-"], input=source, text=True,
                   check=True)
    environment = dict(os.environ, LD_PRELOAD=library)
    refused(Member(folder, env=environment), "LMDB", "1.0.0 is loaded", "0.9 release is required")
    assert not os.path.exists(os.path.join(folder, "data"))
    data = test_start.founded(folder)
    done = attempt("store", "verify", "--data-dir", data, env=environment)
    assert done.returncode == 1 and "0.9 release is required" in done.stdout + done.stderr, done


def main():
    if ctypes.CDLL(None).unshare(CLONE_NEWNS) == 0:
        subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    tests = [a_damaged_last_write_is_not_lost, a_power_cut_that_tears_every_log_needs_no_operator,
             a_single_member_says_what_became_of_its_last_write, a_quorum_with_space_goes_on,
             a_small_volume_takes_more_writes_than_it_holds, another_lmdb_version_is_named]
    test_start.run_all(tests)


if __name__ == "__main__":
    main()
