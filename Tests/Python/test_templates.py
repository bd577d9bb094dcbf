#!/usr/bin/env python3
"""Files that martlet-discovery keeps as templates want them, and what must not spoil them.

usage: test_templates.py PROGRAMS   PROGRAMS is the folder of martlet, martlet-store, martlet-discovery
"""

import contextlib
import os
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import time

from harness import run_tests, until
from loopback_ports import free_port

programs = os.path.abspath(sys.argv[1])
LIMIT = 30


def read(path):
    try:
        with open(path) as file:
            return file.read()
    except FileNotFoundError:
        return None


class House:
    """A store, and a folder of templates that a keeper looks after."""

    def __init__(self, folder):
        self.folder = folder
        self.data = os.path.join(folder, "store")
        self.port, self.peer = free_port(), free_port()
        self.store = self.keeper = None
        self.templates = os.path.join(folder, "templates")
        os.mkdir(self.templates)
        self.start_store()

    def start_store(self):
        self.store = subprocess.Popen(
            [os.path.join(programs, "martlet-store"), "--data", self.data, "--listen",
             f"127.0.0.1:{self.port}", "--peer-listen", f"127.0.0.1:{self.peer}",
             "--metrics-address", "none"], stderr=subprocess.DEVNULL)
        self.run("status", "--wait")

    def stop_store(self):
        self.store.kill()
        self.store.wait()

    def run(self, *words, code=0):
        done = subprocess.run(
            [os.path.join(programs, "martlet"), "--host", f"127.0.0.1:{self.port}", *words],
            capture_output=True, text=True, timeout=LIMIT)
        assert done.returncode == code, f"exit code {done.returncode}: {done.stderr}"
        return done.stdout if code == 0 else done.stderr

    def path(self, name):
        return os.path.join(self.folder, name)

    def order(self, name, text, *lines, target=None):
        """A template and its configuration; the path of what it makes."""
        target = target or self.path(name)
        with open(os.path.join(self.templates, name + ".tmpl"), "w") as file:
            file.write(text)
        with open(os.path.join(self.templates, name + ".conf"), "w") as file:
            file.write("\n".join([f"template = {name}.tmpl", f"target = {target}", *lines]) + "\n")
        return target

    def keep(self):
        """Starts the keeper with what lies in the folder."""
        self.heard = ""
        self.keeper = subprocess.Popen(
            [os.path.join(programs, "martlet-discovery"), "--store", f"127.0.0.1:{self.port}",
             "--templates", self.templates], stderr=subprocess.PIPE)

    def says(self, words):
        """Reads what the keeper says until it has said `words`."""
        deadline = time.monotonic() + LIMIT
        while words not in self.heard:
            left = deadline - time.monotonic()
            ready = select.select([self.keeper.stderr], [], [], max(0, left))[0]
            piece = os.read(self.keeper.stderr.fileno(), 65536).decode() if ready else ""
            assert piece, f"it did not say '{words}', but: {self.heard}"
            self.heard += piece

    def leave(self):
        if self.keeper is None:
            return
        self.keeper.send_signal(signal.SIGINT)
        assert self.keeper.wait(LIMIT) == 0
        self.keeper.stderr.close()
        self.keeper = None
        shutil.rmtree(self.templates)
        os.mkdir(self.templates)


def a_file_follows_the_store(house):
    """Keys of both kinds; every change is told of, also what changed while nobody looked."""
    house.run("keys", "set", "/live/app/name", "shop")
    house.run("store", "put", "/live/flag/a", "1")
    told = house.path("told")
    target = house.order(
        "web", '{{getv "/app/name"}} {{range gets "/flag/*"}}{{.Value}}{{end}}\n', "prefix = /live",
        "keys = /app", "store-keys = /flag/", "mode = 0640", "check = grep -q . {{.src}}",
        f"reload = cat {house.path('web')} >> {told}")
    house.keep()
    until("it is made", lambda: read(told) == "shop 1\n")
    assert os.stat(target).st_mode & 0o777 == 0o640
    house.run("store", "put", "/live/flag/b", "2")
    until("it follows", lambda: read(told) == "shop 1\nshop 12\n")
    house.stop_store()
    house.says("until the store is available")
    assert read(target) == "shop 12\n"
    house.start_store()
    house.run("keys", "set", "/live/app/name", "mill")
    until("it catches up", lambda: read(target) == "mill 12\n")
    shown = house.run("template", "render", os.path.join(house.templates, "web.conf"))
    assert shown == "mill 12\n"
    house.run("keys", "set", "/live/app/name", "inn")
    until("it follows again", lambda: read(target) == "inn 12\n")
    with open(target, "w") as file:
        file.write("old\n")
    shown = house.run("template", "render", os.path.join(house.templates, "web.conf"), "--diff")
    assert shown.endswith("@@ -1,1 +1,1 @@\n-old\n+inn 12\n"), shown


def what_is_wrong_spoils_nothing(house):
    """A broken template, a missing key, a check that says no or hangs, a folder that is not ours."""
    cases = {
        "broken": ('a\n{{if}}', [], "broken.tmpl:2: missing value after 'if'"),
        "missing": ('{{getv "/no"}}', ["keys = /"], "missing.tmpl:1: key '/no' not found"),
        "bad": ("new", ["check = false"], "exited with code 1; keeping the old file"),
        "slow": ("new", ["check = sleep 600", "timeout = 100ms"], "timed out after 100 ms"),
        "owner": ("new", ["owner = nobody-has-this-name"], "user 'nobody-has-this-name' not found"),
    }
    for name, (text, lines, _) in cases.items():
        with open(house.order(name, text, *lines), "w") as file:
            file.write("old")
    house.order("nowhere", "new", target="/proc/nowhere/file")
    house.order("zweb", "new", target=house.path("bad"))
    house.keep()
    for name, (_, _, words) in cases.items():
        house.says(words)
        assert read(house.path(name)) == "old", name
    house.says("cannot write '/proc/nowhere/.file.new'")
    house.says("is already the target of")
    until("no temporary file is left", lambda: not any(name.endswith(".new") for name in os.listdir(house.folder)))


def a_full_disk_spoils_nothing(house):
    place = house.path("small")
    os.mkdir(place)
    if os.geteuid() != 0 or subprocess.run(
            ["mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", place]).returncode:
        return
    try:
        target = house.order("full", '{{range seq 1 40000}}{{.}}{{end}}', target=place + "/file")
        with open(target, "w") as file:
            file.write("old")
        house.keep()
        house.says("No space left on device".lower())
        assert read(target) == "old" and os.listdir(place) == ["file"]
    finally:
        house.leave()
        subprocess.run(["umount", "-l", place], check=True)


def who_was_not_told_is_told_later(house):
    """Interrupted while it tells a program of the new file, it does so when it is there again."""
    begun, told = house.path("begun"), house.path("later")
    target = house.order("late", "new", f"reload = touch {begun}; test -e {told}.may || exec sleep 600; "
                                        f"touch {told}")
    order = os.path.join(house.templates, "late.conf")
    kept = read(order)
    house.keep()
    until("it tells of it", lambda: os.path.exists(begun))
    assert read(target) == "new"
    house.leave()
    house.order("late", "new")
    with open(order, "w") as file:
        file.write(kept)
    with open(told + ".may", "w"):
        pass
    house.keep()
    until("it tells of it again", lambda: os.path.exists(told))


def main():
    folder = tempfile.mkdtemp()
    house = House(folder)

    @contextlib.contextmanager
    def keeper_leaves():
        try:
            yield house
            house.leave()
        finally:
            if house.keeper:
                house.keeper.kill()
                house.keeper.wait()
                house.keeper = None

    try:
        return run_tests([a_file_follows_the_store, what_is_wrong_spoils_nothing, a_full_disk_spoils_nothing,
                          who_was_not_told_is_told_later], fixture=keeper_leaves)
    finally:
        house.store.kill()
        house.store.wait()
        shutil.rmtree(folder, ignore_errors=True)


if __name__ == "__main__":
    sys.exit(main())
