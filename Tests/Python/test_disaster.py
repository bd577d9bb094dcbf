#!/usr/bin/env python3
"""Three members are lost, and a new cluster is made from their backups.

usage: test_disaster.py MARTLET_STORE MARTLET   the paths of the two programs
"""

import json
import os
import signal
import subprocess
import sys
import threading

from harness import run_tests, scratch_folder, until
from loopback_ports import free_ports

program, martlet = sys.argv[1:3] if len(sys.argv) > 2 else ("martlet-store", "martlet")
LIMIT = 60


class Cluster:
    """Members in folders of their own, started with one list."""

    alive = []

    def __init__(self, folder, names, ports):
        self.folder, self.names = folder, names
        self.peers, self.clients = ports[:len(names)], ports[len(names):]
        self.list = ",".join(f"{name}=127.0.0.1:{peer}/127.0.0.1:{client}" for name, peer, client
                             in zip(names, self.peers, self.clients))
        self.host = ",".join(f"127.0.0.1:{client}" for client in self.clients)
        self.processes = []

    def data(self, name):
        return os.path.join(self.folder, name)

    def launch(self, index, *options):
        name, peer, client = self.names[index], self.peers[index], self.clients[index]
        process = subprocess.Popen(
            [program, "--name", name, "--data", self.data(name), "--listen",
             f"127.0.0.1:{client}", "--peer-listen", f"127.0.0.1:{peer}", *options],
            stderr=subprocess.PIPE, text=True)
        threading.Thread(target=process.stderr.read, daemon=True).start()
        self.processes.append(process)
        Cluster.alive.append(process)

    def start(self):
        for index in range(len(self.names)):
            self.launch(index, "--initial-cluster", self.list)
        self.call("status", "--wait", timeout="60s")
        return self

    def join(self):
        """The first member starts alone, and the others join it."""
        for index in range(len(self.names)):
            self.launch(index, *(["--join", f"127.0.0.1:{self.clients[0]}"] if index else []))
            host = ",".join(self.host.split(",")[:index + 1])
            run("status", "--wait", "--host", host, "--timeout", "60s")

            def all_vote():
                members = json.loads(run("store", "member", "list", "--json", "--host", host))["members"]
                return [member["learner"] for member in members] == [False] * (index + 1)

            until(f"{self.names[index]} votes", all_vote)

    def call(self, *words, timeout="20s", code=0):
        return run(*words, "--host", self.host, "--timeout", timeout, code=code)

    def wait_until_on_disk(self, name):
        """A majority has what was acknowledged; this member need not be of it."""
        def has_caught_up():
            members = json.loads(self.call("status", "--wait", "--json"))["members"]
            committed = max(member["commit_index"] for member in members)
            return any(one["name"] == name and one["durable_index"] >= committed for one in members)

        until(f"{name} has caught up", has_caught_up)

    def kill(self):
        for process in self.processes:
            process.send_signal(signal.SIGKILL)
            process.wait(LIMIT)
        self.processes = []


def run(*words, code=0):
    done = subprocess.run([martlet, *words], capture_output=True, text=True, timeout=LIMIT)
    assert done.returncode == code, f"{words}: exit code {done.returncode}: {done.stdout}{done.stderr}"
    return done.stdout if code == 0 else done.stderr


class Load:
    """Writes numbered keys until it is told to stop; knows which were acknowledged."""

    def __init__(self, cluster):
        self.cluster, self.count, self.going = cluster, 0, True
        self.thread = threading.Thread(target=self.run)
        self.thread.start()

    def run(self):
        while self.going:
            self.cluster.call("store", "put", f"load/{self.count:05}", str(self.count))
            self.count += 1

    def wait(self, count):
        until(f"{count} keys are written", lambda: self.count >= count or not self.thread.is_alive())
        assert self.count >= count, "nothing is written"

    def stop(self):
        self.going = False
        self.thread.join(LIMIT)


def all_are_lost(folder):
    old = Cluster(folder, ["m1", "m2", "m3"], free_ports(6)).start()
    old.call("store", "put", "first", "1")
    load = Load(old)
    load.wait(10)
    full = os.path.join(folder, "full.backup")
    before = load.count
    old.call("store", "backup", full)
    assert "exists" in old.call("store", "backup", full, code=1)
    load.wait(before + 10)
    load.stop()
    more = os.path.join(folder, "more.backup")
    answer = json.loads(old.call("store", "backup", more, "--since", full, "--json"))
    wanted = old.call("store", "range", "--all", "--json")
    mistake = json.loads(old.call("store", "put", "first", "oops", "--json"))["revision"]
    last = os.path.join(folder, "last.backup")
    old.call("store", "backup", last, "--since", more)
    words = run("store", "restore", full, "--data-dir", old.data("m1"), "--name", "m1", code=1)
    assert "running member" in words, words
    old.kill()
    assert "intact" in run("store", "verify", "--data-dir", old.data("m1"))
    for file in [full, more, last]:
        verified = json.loads(run("store", "verify", file, "--json"))
        assert verified["sound"] and verified["intact"]
    new = Cluster(os.path.join(folder, "new"), old.names, old.peers + old.clients)
    os.mkdir(new.folder)
    for name in new.names:
        run("store", "restore", full, more, last, "--data-dir", new.data(name), "--name", name,
            "--initial-cluster", new.list, "--to-revision", str(mistake - 1))
    new.start()
    keys = new.call("store", "range", "--all", "--json")
    strip = lambda text: json.loads(text.splitlines()[0]).get("kvs") or text
    assert strip(keys) == strip(wanted), "the restored keys are not those that were there"
    assert load.count >= before + 10 and answer["revision"] == mistake - 1
    new.call("store", "put", "after", "1")
    new.kill()


def an_empty_increment_restores(folder):
    old = Cluster(folder, ["m1"], free_ports(2)).start()
    old.call("store", "put", "first", "1")
    files = [os.path.join(folder, "full.backup")]
    old.call("store", "backup", files[0])

    def add_increment():
        files.append(os.path.join(folder, f"{len(files)}.backup"))
        return old.call("store", "backup", files[-1], "--since", files[-2])

    def restored(name):
        new = Cluster(os.path.join(folder, name), old.names, free_ports(2))
        os.mkdir(new.folder)
        run("store", "restore", *files, "--data-dir", new.data("m1"), "--name", "m1", "--initial-cluster", new.list)
        return new.start().call("store", "range", "--all", "--keys-only").split()

    # A new member also writes entries of its own.
    until("an increment is empty", lambda: "without changes" in add_increment())
    assert json.loads(run("store", "verify", files[-1], "--json"))["sound"]
    assert restored("last") == ["first"]
    old.call("store", "put", "second", "2")
    add_increment()
    assert restored("between") == ["first", "second"]


def all_but_one_are_lost(folder):
    old = Cluster(folder, ["m1", "m2", "m3"], free_ports(6)).start()
    for number in range(20):
        old.call("store", "put", f"k{number}", str(number))
    old.wait_until_on_disk("m2")
    old.kill()
    data = old.data("m2")
    assert "Add --yes" in run("store", "force-new-cluster", "--data-dir", data, code=2)
    answer = json.loads(run("store", "force-new-cluster", "--data-dir", data, "--yes", "--json"))
    assert os.path.isdir(answer["kept"])
    alone = Cluster(folder, ["m2"], [old.peers[1], old.clients[1]])
    # It is started with the flags that it always had.
    alone.list = old.list
    alone.start()
    found = [alone.call("store", "get", f"k{number}").strip() for number in range(20)]
    assert found == [str(number) for number in range(20)], found
    alone.call("store", "put", "after", "1")
    alone.kill()


def the_survivor_has_everything_only_in_its_log(folder):
    old = Cluster(folder, ["m1", "m2", "m3"], free_ports(6))
    old.join()
    old.call("store", "put", "key", "value")
    old.wait_until_on_disk("m3")
    old.kill()
    alone = Cluster(folder, ["m3"], [old.peers[2], old.clients[2]])
    alone.launch(0)
    until("it has the longest log", lambda: "'m3' has the longest log" in subprocess.run(
        [martlet, "status", "--host", alone.host], capture_output=True, text=True).stdout)
    file = os.path.join(folder, "last.backup")
    assert "force-new-cluster" in alone.call("store", "backup", file, "--serializable", code=1)
    alone.kill()
    run("store", "force-new-cluster", "--data-dir", old.data("m3"), "--yes", "--bump-revision", "1000")
    alone.launch(0)
    alone.call("status", "--wait", timeout="60s")
    assert alone.call("store", "get", "key").strip() == "value"
    assert json.loads(alone.call("status", "--json"))["revision"] > 1000
    alone.kill()


sys.exit(run_tests([all_are_lost, an_empty_increment_restores, all_but_one_are_lost, the_survivor_has_everything_only_in_its_log], fixture=lambda: scratch_folder(Cluster.alive)))
