#!/usr/bin/env python3
"""martlet-load finds the store as the CLI does, and leaves it as it was.

usage: test_load.py BINARIES   BINARIES is the folder of the programs
"""

import json
import signal

from harness import PATIENCE, until
from processes import BINARIES, STORE, main, martlet, run

LOAD = BINARIES / "martlet-load"
BRIEF = ("--seconds", "1", "--warm-up", "0", "--json")
# The first is also a key of --keep, and the second is beside those of every run.
OWN_KEYS = ["0" * 32, "martlet-load/mine"]


def keys(host):
    return martlet("store", "range", "--all", "--keys-only", host=host).out.split()


def store_with_keys(processes, *flags):
    socket = processes.store(*flags)
    for key in OWN_KEYS:
        martlet("store", "put", key, "kept", host=socket)
    return socket


def test_it_uses_a_context_with_tls(processes):
    pki, context = processes.folder / "pki", processes.folder / ".config/martlet/contexts/staging"
    run(BINARIES / "martlet", "cert", "ca", pki)
    run(BINARIES / "martlet", "cert", "member", "m1", "--dir", pki, "--address", "127.0.0.1")
    run(BINARIES / "martlet", "cert", "client", "ann", "--dir", pki)
    tls = ["--cert-file", pki / "member-m1.crt", "--key-file", pki / "member-m1.key", "--ca-file", pki / "ca.crt"]
    socket = store_with_keys(processes, *tls)
    context.mkdir(parents=True)
    files = f"ca-file = {pki}/ca.crt\ncert-file = {pki}/client-ann.crt\nkey-file = {pki}/client-ann.key\n"
    (context / "config").write_text(f"store = {STORE}\n{files}")
    load = ("env", f"HOME={processes.folder}", LOAD, "put", "--rate", "50", *BRIEF, "--context")
    figures = json.loads(run(*load, "staging").out)
    assert figures["ops"] > 0 and figures["errors"] == 0, figures
    assert keys(socket) == OWN_KEYS
    assert "The contexts are" in run(*load, "prod", code=64).err


def test_every_workload_removes_its_keys(processes):
    socket = store_with_keys(processes)

    def count():
        return json.loads(martlet("status", "--json").out)["members"][0]["keys"]

    before = count()
    for words in ("fill --keys 12000 --depth 256", "txn --keys 50 --rate 50", "watch --watchers 2 --rate 20"):
        run(LOAD, *words.split(), "--host", STORE, *BRIEF)
    run(LOAD, "plan", "--keys", "4096", "--rate", "2", "--host", STORE, *BRIEF)
    assert (keys(socket), count()) == (OWN_KEYS, before)
    assert [martlet("store", "get", key).out for key in OWN_KEYS] == ["kept\n"] * 2
    run(LOAD, "fill", "--keys", "3", "--keep", "--host", STORE)
    assert len(keys(socket)) == 4


def test_an_interrupted_run_removes_its_keys(processes):
    socket = store_with_keys(processes)
    for number in (signal.SIGINT, signal.SIGTERM):
        words = ("put", "--host", STORE, "--connections", "4", "--depth", "64", "--keys", "2000", "--seconds", "600")
        process = processes.start(number.name, LOAD, *words)
        until("it has written", lambda: len(keys(socket)) > len(OWN_KEYS))
        process.send_signal(number)
        assert process.wait(PATIENCE) == 1 and "interrupted" in processes.log(number.name)
        assert keys(socket) == OWN_KEYS


def test_it_authenticates_with_a_password(processes):
    processes.store()
    for words in ("user add root:secret", "user grant-role root root", "auth enable --user root:secret"):
        martlet("store", *words.split())
    assert "Authenticate with --user" in run(LOAD, "--host", STORE, code=1).err
    root = ("--host", STORE, "--user", "root:secret", *BRIEF)
    assert json.loads(run(LOAD, "put", "--rate", "50", *root).out)["errors"] == 0
    martlet("store", "lease", "grant", "600", "--user", "root:secret")
    assert json.loads(run(LOAD, "lease", "--leases", "5", "--ttl", "2", *root).out)["leases"] == 5


def test_bad_options_are_refused(processes):
    assert "--key-size must be at least 27" in run(LOAD, "--key-size", "8", "--host", STORE, code=64).err
    assert "needs etcd's address" in run(LOAD, "--codec", "etcd", code=64).err
    assert "no endpoint is reachable" in run(LOAD, "--host", STORE, code=1).err


main(globals())
