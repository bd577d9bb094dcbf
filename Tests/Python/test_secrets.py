#!/usr/bin/env python3
"""Secrets are encrypted on disk, in backups and in flight recordings, old ones migrate, and the key rotates.

usage: test_secrets.py PROGRAM [TEST...]   PROGRAM is the path of martlet-store; martlet lies beside it.
The migration starts from members with --highest-version 2, or from the older martlet-store and martlet in the
directory $MARTLET_OLD_BINARIES.
"""

import base64
import json
import mmap
import os
import pathlib
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor

import test_start
from harness import PATIENCE, slow, until
from martlet_client import CallError, Client, store, wire
from test_start import Member, free_port

STORE = os.path.abspath(test_start.program)
CLI = os.path.join(os.path.dirname(STORE), "martlet")
OLD = os.environ.get("MARTLET_OLD_BINARIES")
OLD_STORE = [f"{OLD}/martlet-store"] if OLD else [STORE, "--highest-version", "2"]
OLD_CLI = f"{OLD}/martlet" if OLD else CLI
# Every secret of these tests contains it.
PLAIN = "swordfish"
NAME = b"\0secrets/db"
PURGED = "plain text was removed"


def run(*words, stdin="", code=0, cli=CLI):
    done = subprocess.run([cli, *map(str, words)], input=stdin, capture_output=True, text=True,
                          timeout=2 * PATIENCE, check=False)
    assert code is None or done.returncode == code, f"{words}: exit code {done.returncode}: {done.stdout}{done.stderr}"
    return done


class Node:
    """A member that can be started again, with its log in a file."""

    def __init__(self, folder, name):
        self.name, self.peer = name, f"127.0.0.1:{free_port()}"
        self.data, self.key, self.log, self.socket = (
            pathlib.Path(folder, name + end) for end in ("", ".secrets-key", ".log", ".sock"))
        self.host, self.process = f"unix:{self.socket}", None

    def start(self, *more, program=(STORE,)):
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                [*program, "--name", self.name, "--data", self.data, "--listen-unix", self.socket, "--peer-listen",
                 self.peer, "--advertise", self.host, "--metrics-address", "none", "--election-ms", "1000", *more],
                stderr=log)
        Member.alive.append(self.process)
        self.await_log("started")
        return self

    def kill(self):
        self.process.kill()
        self.process.wait()

    def await_log(self, words):
        def question():
            assert self.process.poll() is None, self.log.read_text()
            return words in self.log.read_text()

        until(f"{self.name} logs '{words}'", question)

    def call(self, *words, timeout=PATIENCE, **more):
        return run(*words, "--host", self.host, "--timeout", f"{timeout}s", **more)

    def read(self, name, *words, **more):
        key = base64.b64encode(b"\0secrets/" + name.encode()).decode()
        return self.call("store", "get", "--base64", key, *words, **more)

    def secret(self, name, *words, **more):
        return self.read(name, *words, **more).stdout.removesuffix("\n")

    def put(self, name, value, **more):
        """Repeats the write, which a change of leader may fail."""
        until(f"{name} is stored",
              lambda: not self.call("secret", "put", name, stdin=value, code=None, **more).returncode)

    def await_version(self, version):
        def question():
            done = self.call("store", "version", "--json", code=None)
            return done.returncode == 0 and json.loads(done.stdout)["cluster_version"] == version

        until(f"the cluster version is {version}", question)


def plain_files(*paths):
    found = []
    for file in [file for path in paths for file in [path, *path.rglob("*")]]:
        try:
            with file.open("rb") as opened, mmap.mmap(opened.fileno(), 0, prot=mmap.PROT_READ) as content:
                if content.find(PLAIN.encode()) >= 0:
                    found.append(str(file))
        except (FileNotFoundError, IsADirectoryError, ValueError):  # removed meanwhile, or empty
            pass
    return found


def assert_no_plain_text(node):
    backup, recording = (node.data.with_suffix(end) for end in (".backup", ".recording"))
    assert "save-key" in node.call("store", "backup", backup, "--force").stderr
    recording.unlink(missing_ok=True)
    node.call("store", "recording", recording)
    assert plain_files(node.data, backup, recording, node.log) == []
    return backup


def clients_see_plain_text_and_files_do_not(folder):
    node = Node(folder, "m1").start()
    node.put("db", PLAIN + "1")
    assert node.key.stat().st_mode & 0o777 == 0o600
    one, two = (f"{PLAIN}{number}".encode() for number in (1, 2))
    with Client(node.host, timeout=PATIENCE, stream_credit=600, connection_credit=600) as client:
        watch = client.watch(NAME, previous=True)
        compare = store.Compare(target=store.VALUE, key=NAME, value=one)
        put = store.Operation(put=store.PutRequest(key=NAME, value=two, previous=True))
        answer = client.txn([compare], [put, store.Operation(range=store.RangeRequest(key=NAME))])
        assert answer.succeeded and answer.responses[0].put.previous.value == one, answer
        assert answer.responses[1].range.kvs[0].value == two, answer
        event = watch.next().events[0]
        assert (event.previous.value, event.kv.value) == (one, two), event
        # More events than the window would carry if the difference to the ciphertext were not returned.
        for _ in range(20):
            assert client.put(NAME, two, previous=True).previous.value == two
            assert watch.next().events[0].kv.value == two
    backup = assert_no_plain_text(node)
    key = node.key.read_text().split()[-1]
    for file in [backup, node.data / "state", node.data.with_suffix(".recording")]:
        assert base64.b64decode(key) not in file.read_bytes() and key.encode() not in file.read_bytes()
    node.kill()
    run("store", "force-new-cluster", "--data-dir", node.data, "--yes")
    assert node.start().secret("db") == PLAIN + "2"


def a_restore_needs_the_key_for_secrets_only(folder):
    node = Node(folder, "m1").start()
    node.put("db", PLAIN)
    node.call("store", "put", "k", "v")
    backup, saved = pathlib.Path(folder, "backup"), pathlib.Path(folder, "saved.key")
    size = json.loads(node.call("store", "backup", backup, "--json").stdout)["bytes"]
    assert size == json.loads(run("store", "verify", backup, "--json").stdout)["bytes"] == backup.stat().st_size
    node.call("secret", "save-key", saved)
    assert saved.stat().st_mode & 0o777 == 0o600
    node.kill()

    whole, keyless = Node(folder, "m2"), Node(folder, "m3")
    restore = ["store", "restore", backup, "--data-dir"]
    assert "as a secrets key" in run(*restore, whole.data, "--secrets-key", backup, code=1).stderr
    assert run(*restore, whole.data, "--name", "m2", "--secrets-key", saved).stderr == ""
    assert whole.start().secret("db") == PLAIN
    whole.kill()

    assert "load-key" in run(*restore, keyless.data, "--name", "m3").stderr
    keyless.start().await_log("secrets that cannot be decrypted: 1")
    assert keyless.call("store", "get", "k").stdout == "v\n"

    def is_refused():
        # The CLI looks for a member with the key until its timeout.
        done = keyless.read("db", code=1, timeout=1)
        assert done.stdout == "", done
        return "does not have the secrets key" in done.stderr

    until("the read is refused", is_refused)
    with Client(keyless.host, timeout=PATIENCE) as client:
        try:
            raise AssertionError(client.watch(NAME, start_revision=1).next())
        except CallError as error:
            assert error.code == wire.INTERNAL, error
    keyless.put("new", PLAIN + "2")
    keyless.call("secret", "load-key", saved)
    keyless.kill()
    assert (keyless.start().secret("db"), keyless.secret("new")) == (PLAIN, PLAIN + "2")


def an_upgraded_cluster_migrates(folder):
    nodes = [Node(folder, name) for name in ("m1", "m2", "m3")]
    listed = ["--initial-cluster", ",".join(f"{node.name}={node.peer}" for node in nodes)]
    for node in nodes:
        node.start(*listed, program=OLD_STORE)
    first, second, last = nodes
    first.await_version(2)
    first.put("db", PLAIN + "-old", cli=OLD_CLI)
    revision = str(json.loads(first.call("store", "put", "k", "old", "--json").stdout)["revision"])
    first.put("gone", PLAIN * 2000, cli=OLD_CLI)
    old_backup = pathlib.Path(folder, "old.backup")
    first.call("store", "backup", old_backup, cli=OLD_CLI)
    first.call("secret", "remove", "gone", "--yes", cli=OLD_CLI)
    first.call("store", "put", "k", "new")
    for node in (first, second):
        node.kill()
        node.start(*listed).await_version(2)
    first.put("db", PLAIN + "-new")
    first.await_log("secrets are not encrypted yet")
    assert "not encrypted yet" in first.call("secret", "list").stderr
    assert last.secret("db", cli=OLD_CLI) == PLAIN + "-new"
    assert plain_files(first.data) and not first.key.exists()

    last.kill()
    last.start(*listed)
    for node in nodes:
        node.await_log(PURGED)
        assert_no_plain_text(node)
        assert node.secret("db", cli=OLD_CLI) == PLAIN + "-new"
        assert node.secret("db", "--revision", revision) == PLAIN + "-old"
        assert node.call("store", "get", "k", "--revision", revision).stdout == "old\n"
    assert first.call("secret", "list").stderr == ""
    until("the digests match", lambda: first.call("store", "digest", code=None).returncode == 0)

    last.kill()
    last.key.unlink()
    assert "CORRUPT" not in run("store", "verify", "--data-dir", last.data).stdout
    joiner = Node(folder, "m4")
    last.start(*listed)
    until("m3 has the key again", last.key.exists)
    first.call("status", "--wait")
    joiner.start("--join", first.host)
    until("m4 reads the secret", lambda: joiner.read("db", code=None).returncode == 0)
    assert joiner.secret("db") == PLAIN + "-new" and joiner.key.read_text() == first.key.read_text()
    assert plain_files(joiner.data) == []
    for node in [*nodes, joiner]:
        node.kill()
        shutil.rmtree(node.data)

    restored = Node(folder, "m5")
    run("store", "restore", old_backup, "--data-dir", restored.data, "--name", "m5")
    restored.start().await_log(PURGED)
    assert_no_plain_text(restored)
    assert restored.secret("gone") == PLAIN * 2000


def a_backup_key_file_may_be_saved_by_any_editor(folder):
    node = Node(folder, "m1").start()
    text, key, backup = "a key of some length\n", pathlib.Path(folder, "key"), pathlib.Path(folder, "backup")
    windows = text.replace("\n", "\r\n")
    key.write_bytes(windows.encode("utf-8-sig"))
    node.call("store", "backup", backup, "--encrypt", key)
    for content in (text.encode(), f"{text} \n\n".encode(), windows.encode("utf-16")):
        key.write_bytes(content)
        run("store", "verify", backup, "--decrypt", key)
    if OLD:
        node.call("store", "backup", backup, "--encrypt", key, "--force", cli=OLD_CLI)
        run("store", "verify", backup, "--decrypt", key)


def key_ids(node):
    return [line.split()[-1] for line in node.key.read_text().splitlines() if line.startswith("#")]


def three_members(folder):
    nodes = [Node(folder, name) for name in ("m1", "m2", "m3")]
    listed = ["--initial-cluster", ",".join(f"{node.name}={node.peer}" for node in nodes)]
    for node in nodes:
        node.start(*listed)
    nodes[0].put("db", PLAIN)
    until("all members have the key", lambda: all(node.key.exists() for node in nodes))
    return nodes, listed


def a_rotation_fails_no_request_and_reaches_a_member_that_was_down(folder):
    (first, second, last), listed = three_members(folder)
    backup, saved = pathlib.Path(folder, "backup"), pathlib.Path(folder, "saved.key")
    first.call("store", "backup", backup)
    first.call("secret", "save-key", saved)
    old = key_ids(first)
    last.kill()
    first.put("busy", "0")
    with Client(second.host, timeout=PATIENCE) as client, ThreadPoolExecutor() as pool:
        revision = client.range(NAME).kvs[0].mod_revision
        for number in range(150):
            client.put(NAME + b"-%d" % number, b"%d" % number)
        rotation = pool.submit(first.call, "secret", "rotate-key", "--json")

        def is_rotated():
            value = os.urandom(8)
            client.put(b"\0secrets/busy", value)
            assert client.range(b"\0secrets/busy").kvs[0].value == value
            assert client.range(NAME).kvs[0].value == PLAIN.encode()
            return rotation.done()

        until("the key is rotated", is_rotated, pause=0.02)
        result = json.loads(rotation.result().stdout)
        assert (result["secrets"], result["absent_members"], result["resumed"]) == (152, ["m3"], False), result
        assert key_ids(first) == key_ids(second) == [result["key"]] != old == key_ids(last)
        assert all(pair.key == NAME + b"-" + pair.value for pair in client.range(NAME + b"-", NAME + b".").kvs)
        try:
            raise AssertionError(client.range(NAME, revision=revision))
        except CallError as error:
            assert error.code == wire.COMPACTED and "rotated" in str(error), error

    first.call("secret", "load-key", saved)
    last.start(*listed)
    until("all drop the old key", lambda: all(key_ids(node) == [result["key"]] for node in (first, second, last)))
    assert last.secret("db") == PLAIN

    # The backup from before needs the key of its time, also where the new one is.
    for node in (first, second, last):
        node.kill()
    shutil.rmtree(first.data)
    run("store", "restore", backup, "--data-dir", first.data, "--name", "m1", "--secrets-key", saved)
    assert first.start().secret("db") == PLAIN


@slow
def a_rotation_survives_crashes_and_leaves_out_a_removed_member(folder):
    (first, second, removed), listed = three_members(folder)
    old = key_ids(first)
    until("m3 is removed", lambda: not first.call("store", "member", "remove", "m3", "--yes", code=None).returncode)
    with Client(first.host, timeout=PATIENCE) as client:
        with subprocess.Popen([CLI, "secret", "rotate-key", "--host", first.host]) as command:
            until("the new key is active", lambda: client.range(b"\0keyring").kvs, pause=0.01)
            for process in (command, first, second):
                process.kill()
    for node in (first, second):
        node.start(*listed)
    result = json.loads(second.call("secret", "rotate-key", "--json").stdout)
    assert result["resumed"] and key_ids(first) == key_ids(second) == [result["key"]], result
    assert key_ids(removed) == old != [result["key"]] and first.secret("db") == PLAIN
    again = json.loads(second.call("secret", "rotate-key", "--json").stdout)
    assert not again["resumed"] and key_ids(first) == [again["key"]] != [result["key"]], again

    second.kill()
    assert "cannot rotate" in first.call("secret", "rotate-key", timeout=2, code=1).stderr
    assert key_ids(first) == [again["key"]]


@slow
def a_member_of_an_older_release_prevents_a_rotation(folder):
    """$MARTLET_PREVIOUS_STORE is a martlet-store that encrypts secrets, but cannot rotate their key."""
    previous = os.environ.get("MARTLET_PREVIOUS_STORE")
    program = (previous,) if previous else (STORE, "--highest-version", "2")
    nodes = [Node(folder, name) for name in ("m1", "m2")]
    listed = ["--initial-cluster", ",".join(f"{node.name}={node.peer}" for node in nodes)]
    new, old = nodes[0].start(*listed), nodes[1].start(*listed, program=program)
    new.put("db", PLAIN)
    for node in nodes:
        refusal = node.call("secret", "rotate-key", code=1).stderr
        assert ("upgrade all members" if previous else "version") in refusal, refusal
    old.kill()
    old.start(*listed).await_version(3)
    new.call("secret", "rotate-key")
    if previous:
        old.kill()
        assert old.start(*listed, program=program).secret("db") == PLAIN


def main():
    tests = [clients_see_plain_text_and_files_do_not, a_restore_needs_the_key_for_secrets_only,
             an_upgraded_cluster_migrates, a_backup_key_file_may_be_saved_by_any_editor,
             a_rotation_fails_no_request_and_reaches_a_member_that_was_down,
             a_rotation_survives_crashes_and_leaves_out_a_removed_member,
             a_member_of_an_older_release_prevents_a_rotation]
    test_start.run_all(tests)


if __name__ == "__main__":
    main()
