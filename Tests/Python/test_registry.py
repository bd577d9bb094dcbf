#!/usr/bin/env python3
"""Real members of etcd found a cluster with --discovery at martlet-discovery.

usage: test_registry.py ETCD PROGRAMS   PROGRAMS is the folder of martlet, martlet-store, martlet-discovery
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import urllib.error
import urllib.parse
import urllib.request

from harness import run_tests, until
from loopback_ports import free_port

etcd, programs = sys.argv[1], os.path.abspath(sys.argv[2])
LIMIT = 60


def ask(method, url, value=None):
    body = None if value is None else urllib.parse.urlencode({"value": value}).encode()
    request = urllib.request.Request(url, data=body, method=method)
    try:
        with urllib.request.urlopen(request, timeout=LIMIT) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()


class Town:
    """A store, its discovery, and members of etcd, all on loopback."""

    def __init__(self, folder):
        self.folder = folder
        self.running = []
        store, peer, self.keys, self.registry = (free_port() for _ in range(4))
        self.host = f"127.0.0.1:{store}"
        self.start([os.path.join(programs, "martlet-store"), "--data", os.path.join(folder, "store"),
                    "--listen", self.host, "--peer-listen", f"127.0.0.1:{peer}",
                    "--metrics-address", "none"])
        self.start([os.path.join(programs, "martlet-discovery"), "--store", self.host, "--listen",
                    f"127.0.0.1:{self.keys}", "--registry", f"127.0.0.1:{self.registry}"])
        until("the registry answers", lambda: self.answers("/new"))

    def answers(self, path):
        try:
            return ask("GET", f"http://127.0.0.1:{self.registry}{path}")[0] == 200
        except OSError:
            return False

    def start(self, words, log=subprocess.DEVNULL):
        process = subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=log)
        self.running.append(process)
        return process

    def member(self, name, token, peer, *more):
        """One of etcd's, with an empty data directory; and where its clients reach it."""
        client = f"http://127.0.0.1:{free_port()}"
        data = os.path.join(self.folder, name)
        shutil.rmtree(data, ignore_errors=True)
        log = open(data + ".log", "w")
        process = self.start(
            [etcd, "--name", name, "--data-dir", data, "--discovery", token, *more,
             "--listen-client-urls", client, "--advertise-client-urls", client,
             "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer], log)
        return process, client

    def stop(self):
        for process in self.running:
            process.kill()
            process.wait()


def healthy(client):
    try:
        return json.loads(ask("GET", client + "/health")[1]).get("health") == "true"
    except OSError:
        return False


def three_found_a_cluster(town):
    """The first loses its data before the others come, and is let in again; a fourth is one too many."""
    url = subprocess.run(
        [os.path.join(programs, "martlet"), "token", "new", "--host", town.host, "--at",
         f"127.0.0.1:{town.registry}"], capture_output=True, text=True, check=True).stdout.strip()
    peers = [f"http://127.0.0.1:{free_port()}" for _ in range(4)]

    def joined():
        return len(json.loads(ask("GET", url)[1])["node"].get("nodes", []))

    first, _ = town.member("e0", url, peers[0])
    until("the first has joined", lambda: joined() == 1)
    first.kill()
    first.wait()
    clients = [town.member(f"e{place}", url, peers[place])[1] for place in range(3)]
    until("the cluster is well", lambda: all(healthy(client) for client in clients))
    assert joined() == 3
    last, _ = town.member("e3", url, peers[3], "--discovery-fallback", "exit")
    assert last.wait(LIMIT) != 0
    with open(os.path.join(town.folder, "e3.log")) as log:
        assert "cluster is full" in log.read()


def only_tokens_are_served_there(town):
    base = f"http://127.0.0.1:{town.registry}"
    url = ask("GET", base + "/new?size=2")[1]
    assert url.startswith(base + "/"), url
    assert ask("GET", base + "/v2/keys/")[0] == 404
    assert ask("GET", base + "/new?size=x")[0] == 400
    assert json.loads(ask("GET", url + "/_config/size")[1])["node"]["value"] == "2"
    assert ask("PUT", url[:-4] + "0000/8a", "a=http://b:1")[0] == 404
    assert ask("PUT", url + "/8a?prevExist=false", "a=http://b:1")[0] == 201
    assert ask("PUT", url + "/8a?prevExist=false", "a=http://b:1")[0] == 201
    assert ask("PUT", url + "/8a?prevExist=false", "b=http://b:1")[0] == 412
    assert ask("DELETE", url + "/8a")[0] == 200
    assert "_etcd" not in ask("GET", f"http://127.0.0.1:{town.keys}/v2/keys/?recursive=true")[1]


def main():
    folder = tempfile.mkdtemp()
    town = Town(folder)
    try:
        return run_tests([only_tokens_are_served_there, three_found_a_cluster], town)
    finally:
        town.stop()
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main())
