#!/usr/bin/env python3
"""Runs programs that were written for etcd, unchanged, against martlet-discovery.

usage: real_clients.py FOLDER ETCDCTL BINARIES
FOLDER holds python-etcd's source distribution, unpacked: its own integration tests are run, with `etcd`
beside this file as the program that they start. Then come etcdctl of the first API, and the examples of
etcd's documentation as curl sends them.
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import types
import unittest
import urllib.request

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parent / "Python"))
from harness import until  # noqa: E402

HTTP = 6001


def without_what_is_dead():
    """nose is no more, and certificates are made by none of the tests that run."""
    nose, tools, ssl = (types.ModuleType(name) for name in ("nose", "nose.tools", "OpenSSL"))
    tools.nottest, nose.tools, ssl.crypto = (lambda test: test), tools, None
    sys.modules.update({"nose": nose, "nose.tools": tools, "OpenSSL": ssl})


def own_tests(folder):
    sys.path.insert(0, str(next(pathlib.Path(folder).glob("*/src"))))
    without_what_is_dead()
    suite = unittest.defaultTestLoader.loadTestsFromName("etcd.tests.integration.test_simple")
    result = unittest.TextTestRunner(verbosity=0).run(suite)
    bad = result.failures + result.errors
    for test, _ in bad:
        print(f"FAILED python-etcd: {test}")
    print(f"{'ok' if not bad else 'FAILED'} python-etcd's own tests: {result.testsRun - len(bad)} of {result.testsRun}")
    return not bad


# What etcdctl is told, and what it must say; in order.
TOLD = [
    ("set /message hello", "hello"), ("get /message", "hello"), ("mk /message other", None),
    ("mk /new new", "new"), ("update /message two", "two"), ("set /message three --swap-with-value two", "three"),
    ("set /message x --swap-with-value two", None), ("mkdir /dir", ""), ("mkdir /dir", None), ("set /dir/a 1", "1"),
    ("ls --sort /", "/dir\n/message\n/new"), ("ls /dir", "/dir/a"), ("rmdir /dir", None), ("rm --recursive /dir", ""),
    ("get /dir/a", None), ("set /short x --ttl 100", "x"), ("rm /new", "PrevNode.Value: new"),
    ("setdir /made", ""), ("updatedir /made --ttl 100", ""), ("cluster-health", r"(?s).*cluster is healthy"),
    ("member list", r"[0-9a-f]+: name=\S* peerURLs=http://\S+ clientURLs=http://\S+ isLeader=true"),
]


def etcdctl(program):
    right = True
    environment = {**os.environ, "ETCDCTL_API": "2"}
    for words, wanted in TOLD:
        done = subprocess.run([program, "--endpoints", f"http://127.0.0.1:{HTTP}", *words.split()],
                              env=environment, capture_output=True, text=True, timeout=20, check=False)
        said = done.stdout.strip()
        fits = done.returncode != 0 if wanted is None else done.returncode == 0 and (
            said == wanted or re.fullmatch(wanted, said) is not None)
        if not fits:
            right = False
            print(f"FAILED etcdctl {words}: code {done.returncode}, {said!r} {done.stderr!r}")
    print(f"{'ok' if right else 'FAILED'} etcdctl of the first API: {len(TOLD)} commands")
    return right


# Method, path and form, then what the answer has: a status, and members of its JSON. Indexes differ.
EXAMPLES = [
    ("PUT", "/v2/keys/message", "value=Hello world", 200, {"action": "set", "node.value": "Hello world"}),
    ("GET", "/v2/keys/message", None, 200, {"action": "get", "node.key": "/message"}),
    ("PUT", "/v2/keys/message", "value=Hello etcd", 200, {"prevNode.value": "Hello world"}),
    ("DELETE", "/v2/keys/message", None, 200, {"action": "delete", "prevNode.value": "Hello etcd"}),
    ("PUT", "/v2/keys/foo", "value=bar&ttl=5", 201, {"node.ttl": 5}),
    ("PUT", "/v2/keys/foo", "value=bar&ttl=&prevExist=true", 200, {"action": "update", "prevNode.value": "bar"}),
    ("PUT", "/v2/keys/foo", "ttl=50&refresh=true&prevExist=true", 200, {"node.value": "bar", "node.ttl": 50}),
    ("POST", "/v2/keys/queue", "value=Job1", 201, {"action": "create"}),
    ("POST", "/v2/keys/queue", "value=Job2", 201, {"action": "create"}),
    ("GET", "/v2/keys/queue?recursive=true&sorted=true", None, 200, {"node.nodes.0.value": "Job1"}),
    ("PUT", "/v2/keys/dir", "ttl=30&dir=true", 201, {"node.dir": True}),
    ("PUT", "/v2/keys/dir", "ttl=30&dir=true&prevExist=true", 200, {"action": "update"}),
    ("PUT", "/v2/keys/foo?prevExist=false", "value=three", 412, {"errorCode": 105, "cause": "/foo"}),
    ("PUT", "/v2/keys/foo?prevValue=two", "value=three", 412, {"errorCode": 101, "cause": "[two != bar]"}),
    ("PUT", "/v2/keys/foo?prevValue=bar", "value=two", 200, {"action": "compareAndSwap"}),
    ("DELETE", "/v2/keys/foo?prevValue=two", None, 200, {"action": "compareAndDelete"}),
    ("PUT", "/v2/keys/foo_dir/foo", "value=bar", 201, {"node.key": "/foo_dir/foo"}),
    ("DELETE", "/v2/keys/foo_dir?dir=true", None, 403, {"errorCode": 108, "cause": "/foo_dir"}),
    ("DELETE", "/v2/keys/foo_dir?recursive=true", None, 200, {"node.dir": True}),
    ("PUT", "/v2/keys/_message", "value=Hello hidden world", 201, {"node.key": "/_message"}),
    ("GET", "/v2/stats/store", None, 200, {}), ("GET", "/v2/stats/self", None, 200, {"state": "StateLeader"}),
    ("GET", "/v2/stats/leader", None, 200, {"followers": {}}), ("GET", "/health", None, 200, {"health": "true"}),
    ("GET", "/v2/members", None, 200, {}),
]


def member(value, path):
    for name in path.split("."):
        value = value[int(name)] if name.isdigit() else value.get(name)
    return value


def examples():
    right = True
    for method, path, form, status, members in EXAMPLES:
        call = ["curl", "-s", "-w", "\n%{http_code}", "-X", method, f"http://127.0.0.1:{HTTP}{path}"]
        for field in form.split("&") if form else []:
            call += ["-d", field]
        body, _, code = subprocess.run(call, capture_output=True, text=True, check=True).stdout.rpartition("\n")
        found = {name: member(json.loads(body), name) for name in members}
        if int(code) != status or found != members:
            right = False
            print(f"FAILED {method} {path} {form}: {code} {body}")
    print(f"{'ok' if right else 'FAILED'} examples of the documentation: {len(EXAMPLES)}")
    return right


def await_health():
    until("it answers", lambda: urllib.request.urlopen(f"http://127.0.0.1:{HTTP}/health", timeout=2), retry_on=(OSError,))


def alone(*parts):
    """With one member of its own."""
    with tempfile.TemporaryDirectory(prefix="martlet-real-") as folder:
        os.chmod(folder, 0o700)
        server = subprocess.Popen([
            str(HERE / "etcd"), "-name", "test-node-0", "-data-dir", folder, "-listen-client-urls",
            f"http://127.0.0.1:{HTTP}", "-initial-cluster", f"test-node-0=http://127.0.0.1:{HTTP + 2000}"],
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        try:
            await_health()
            return [part() for part in parts]
        finally:
            server.kill()
            server.wait()


def main():
    folder, program, binaries = sys.argv[1:4]
    os.environ["MARTLET_BINARIES"] = binaries
    os.environ["PATH"] = f"{HERE}:{os.environ['PATH']}"
    results = alone(lambda: etcdctl(program), examples)
    results.append(own_tests(folder))
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
