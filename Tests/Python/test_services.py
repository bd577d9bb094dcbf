#!/usr/bin/env python3
"""Services that are registered by hand, looked at, and known over accidents of the daemon and the store.

usage: test_services.py STORE DISCOVERY CLI [--figures] [TEST …]   the paths of the three programs
"""

import base64
import contextlib
import http.client
import http.server
import json
import os
import re
import signal
import shutil
import socket
import ssl
import statistics
import subprocess
import sys
import tempfile
import threading
import time

from harness import run_tests, select, until
from loopback_ports import free_port

store, discovery, cli = sys.argv[1:4]
LIMIT = 60


class Caller(http.client.HTTPConnection):
    """HTTP over a unix socket."""

    def __init__(self, path):
        super().__init__("localhost", timeout=LIMIT)
        self.path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(LIMIT)
        self.sock.connect(self.path)


class House:
    """A store of one member and a discovery daemon, in a folder of their own."""

    def __init__(self, folder):
        self.folder = folder
        self.store_socket = os.path.join(folder, "store.sock")
        self.socket = os.path.join(folder, "discovery.sock")
        self.peer = free_port()
        self.names = free_port()
        self.start_store()
        self.daemon = None
        self.guests = []
        self.start_daemon()

    def start_store(self):
        self.store = subprocess.Popen(
            [store, "--name", "s", "--data", os.path.join(self.folder, "data"), "--listen-unix", self.store_socket,
             "--peer-listen", f"127.0.0.1:{self.peer}", "--metrics-address", "none"], stderr=subprocess.DEVNULL)
        self.martlet("status", "--wait")

    def start_daemon(self):
        self.log = open(os.path.join(self.folder, "log"), "a+")
        self.daemon = subprocess.Popen(
            [discovery, "--store", f"unix:{self.store_socket}", "--listen", f"127.0.0.1:{free_port()}",
             "--socket", self.socket, "--machine", "m1", "--address", "127.0.0.1",
             "--dns-listen", f"127.0.0.1:{self.names}",
             "--registrator", "/services", "--skydns", "cluster.local"], stderr=self.log)
        until("the daemon answers", lambda: self.ask("GET", "/services"))

    def start_guest(self, *words):
        """Another daemon with the same store."""
        guest = subprocess.Popen(
            [discovery, "--store", f"unix:{self.store_socket}", "--listen", f"127.0.0.1:{free_port()}",
             "--dns-listen", "none", "--machine", "m1", *words], stderr=subprocess.PIPE, text=True)
        self.guests.append(guest)
        return guest

    def martlet(self, *words, check=True):
        done = subprocess.run([cli, *words, "--host", f"unix:{self.store_socket}"], capture_output=True, text=True)
        assert not check or done.returncode == 0, done.stderr
        return done.stdout

    def ask(self, method, path, body=None):
        caller = Caller(self.socket)
        try:
            caller.request(method, path, body)
            answer = caller.getresponse()
            return answer.status, json.loads(answer.read())
        except OSError:
            return None
        finally:
            caller.close()

    def instances(self, name):
        """As the daemon knows them."""
        return self.ask("GET", f"/services/{name}")[1]["instances"]

    def recorded(self, name):
        """As the store has them: unit and condition."""
        found = [s for s in json.loads(self.martlet("service", "list", "--json")) if s["name"] == name]
        return [(i["unit"], i["condition"]) for s in found for i in s["instances"]]

    def end(self):
        for process in (*self.guests, self.daemon, self.store):
            process.kill()
            process.wait()


def listener(port=0):
    server = socket.socket()
    server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    server.bind(("127.0.0.1", port))
    server.listen()
    return server


def follows_its_program(house):
    with listener() as server:
        port = server.getsockname()[1]
        house.martlet("service", "register", "web", "--port", str(port), "--machine", "m1", "--set",
                      "CheckInterval=100ms")
        until("it is well", lambda: house.recorded("web") == [("web", "well")])
        house.martlet("service", "check", "web")
    until("it is failing", lambda: house.recorded("web") == [("web", "failing")])
    assert "connection refused" in house.martlet("service", "show", "web")
    with listener(port):
        until("it is well again", lambda: house.recorded("web") == [("web", "well")])
        house.martlet("service", "drain", "web", "--machine", "m1")
        until("it drains", lambda: house.recorded("web") == [("web", "draining")])
        house.martlet("service", "drain", "web", "--machine", "m1", "--undo")
        until("it is back", lambda: house.recorded("web") == [("web", "well")])
    house.martlet("service", "deregister", "web", "--machine", "m1")
    until("it is gone", lambda: house.recorded("web") == [])


def outlives_a_kill(house):
    """No duplicate, no gap; what a former life has left is gone."""
    with listener() as server:
        text = f"[X-Service]\nPort={server.getsockname()[1]}\n"
        assert house.ask("PUT", "/units/shop", text)[0] == 200
        until("it is well", lambda: house.recorded("shop") == [("shop", "well")])
        watch = subprocess.Popen([cli, "service", "watch", "shop", "--json", "--host", f"unix:{house.store_socket}"],
                                 stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        house.daemon.kill()
        house.daemon.wait()
        left = base64.b64encode(b"\0services/old/m1/x/1").decode()
        house.martlet("store", "put", left, "", "--base64")
        house.start_daemon()
        until("the rest is cleaned up", lambda: "services/old" not in house.martlet(
            "store", "range", base64.b64encode(b"\0services/").decode(), "--prefix", "--base64", "--keys-only"))
        assert house.recorded("shop") == [("shop", "well")]
        watch.send_signal(signal.SIGINT)
        told = [json.loads(line) for line in watch.communicate(timeout=LIMIT)[0].splitlines()]
        assert all(one.get("condition") == "well" for one in told), told
        assert all(one.get("health") == "healthy" and one["event"] == "changed" for one in told), told
        house.ask("DELETE", "/units/shop")


def catches_up(house):
    """What happens while the store is away is known here at once, and there as soon as it is back."""
    with listener() as server:
        text = f"[X-Service]\nPort={server.getsockname()[1]}\nCheckInterval=100ms\n"
        house.ask("PUT", "/units/late", text)
        until("it is well", lambda: house.recorded("late") == [("late", "well")])
        house.store.kill()
        house.store.wait()
    until("it is not routable", lambda: house.instances("late")[0]["reason"] == "connection refused")
    house.start_store()
    until("the store knows", lambda: house.recorded("late") == [("late", "failing")])
    house.ask("DELETE", "/units/late")


def hears_programs(house):
    house.ask("PUT", "/units/beat", "[X-Service]\nPort=9\nCheck=ttl\nCheckInterval=200ms\n")
    until("it is routable", lambda: house.ask("PUT", "/units/beat/well")[0] == 200
          and house.instances("beat")[0]["routable"])
    until("its time is over", lambda: "TTL expired" in house.instances("beat")[0]["reason"])
    house.ask("PUT", "/units/beat", "[X-Service]\nPort=9\nCheck=ttl\nCheckInterval=1h\n")
    house.ask("PUT", "/units/beat/ill")
    until("it is believed", lambda: house.recorded("beat") == [("beat", "failing")])
    house.ask("PUT", "/units/beat/well")
    until("it is believed again", lambda: house.recorded("beat") == [("beat", "well")])
    house.ask("PUT", "/units/beat/ill", "out of paper")
    until("once is enough", lambda: house.recorded("beat") == [("beat", "failing")])
    assert house.instances("beat")[0]["reason"] == "out of paper"
    assert house.ask("PUT", "/units/other/well")[0] == 404
    house.ask("PUT", "/units/beat/healthy")
    until("it is healthy", lambda: house.recorded("beat") == [("beat", "well")])
    house.ask("PUT", "/units/beat/unhealthy", "disk full")
    until("it is unhealthy", lambda: house.recorded("beat") == [("beat", "failing")])
    assert house.instances("beat")[0]["reason"] == "disk full"
    assert house.ask("PUT", "/units/other/healthy")[0] == 404
    assert house.ask("PUT", "/units/beat/pre-stop")[0] == 200
    until("it is draining", lambda: house.recorded("beat") == [("beat", "draining")])


class Page(http.server.BaseHTTPRequestHandler):
    """What a service shows: anybody may change it."""
    status, text = 200, b"all is fine"

    def do_GET(self):
        self.send_response(Page.status if self.path == "/health" else 404)
        self.send_header("Content-Length", str(len(Page.text)))
        self.end_headers()
        self.wfile.write(Page.text)

    def log_message(self, *words):
        pass


def looks_at_pages(house):
    papers = os.path.join(house.folder, "pki")
    subprocess.run([cli, "cert", "ca", papers], check=True, capture_output=True)
    subprocess.run([cli, "cert", "member", "shop", "--dir", papers, "--address", "10.0.0.1"], check=True,
                   capture_output=True)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{papers}/member-shop.crt", f"{papers}/member-shop.key")
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Page)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    house.ask("PUT", "/units/page", f"[X-Service]\nPort={server.server_port}\nCheckInterval=100ms\n"
                                    "Check=https:/health 200 body~is fine\n")
    until("it is well", lambda: house.recorded("page") == [("page", "well")])
    for Page.status, Page.text, words in [(503, b"all is fine", "503, expected 200"), (200, b"all is lost", "'is fine'")]:
        until(words, lambda: words in house.instances("page")[0]["reason"])
        until("it is failing", lambda: house.recorded("page") == [("page", "failing")])
    Page.text = b"all is fine again"
    until("it is well again", lambda: house.recorded("page") == [("page", "well")])
    server.shutdown()
    server.server_close()
    until("nobody is there", lambda: "connection refused" in house.instances("page")[0]["reason"])


def asks_name_servers(house):
    # The nearest one is the daemon's own.
    text = f"[X-Service]\nName=%p\nPort={house.names}\nCheckInterval=100ms\nCheck=dns:%p.node.martlet\n"
    house.ask("PUT", "/units/m1", text)
    house.ask("PUT", "/units/m9", text)
    until("it knows the machine", lambda: house.recorded("m1") == [("m1", "well")])
    until("it does not know another", lambda: any(
        "'m9.node.martlet'" in one["reason"] for one in house.instances("m9")))
    assert until("it is recorded", lambda: house.recorded("m9")) == [("m9", "starting")], "it was never found well"


def leaves_before_it_stops(house):
    def leave(unit, command="drain", flag="--daemon-socket"):
        return subprocess.Popen([discovery, command, unit, flag, house.socket])

    with listener() as busy, listener() as idle:
        for unit, server, drain in [("busy", busy, "1h"), ("late", busy, "600ms"), ("idle", idle, "1h")]:
            house.ask("PUT", f"/units/{unit}",
                      f"[X-Service]\nPort={server.getsockname()[1]}\nCheck=none\nDrain={drain}\n")
            until("it is offered", lambda: house.recorded(unit) == [(unit, "well")])
        with socket.create_connection(busy.getsockname()) as caller, busy.accept()[0]:
            leaving = leave("busy")
            until("nobody new is sent to it", lambda: house.recorded("busy") == [("busy", "draining")])
            assert leave("idle").wait(LIMIT) == 0, "without callers there is nothing to wait for"
            assert leave("late", "leave", "--to").wait(LIMIT) == 0, "its time is over"
            until("the aliases drain too", lambda: house.recorded("late") == [("late", "draining")])
            assert leaving.poll() is None, "somebody is connected"
            caller.close()
        assert leaving.wait(LIMIT) == 0
    assert leave("stranger").wait(LIMIT) == 0
    house.daemon.kill()
    house.daemon.wait()
    assert leave("busy").wait(LIMIT) == 0, "nobody is kept from stopping"


def leaves_a_name_to_whoever_has_it(house):
    def says(guest, words):
        while words not in (line := guest.stderr.readline()):
            assert line, f"it never said: {words}"

    house.ask("PUT", "/units/shop", "[X-Service]\nPort=80\nCheck=none\n")
    until("it is offered", lambda: house.recorded("shop") == [("shop", "well")])
    says(house.start_guest("--socket", house.socket), "another martlet-discovery is listening")
    other = os.path.join(house.folder, "other.sock")
    guest = house.start_guest("--socket", other, "--address", "127.0.0.2")
    says(guest, "the machine name 'm1' is in use by a machine at 127.0.0.1")
    assert house.recorded("shop") == [("shop", "well")]
    assert house.ask("GET", "/services"), "the socket is still that of the first"
    house.daemon.kill()
    house.daemon.wait()
    house.martlet("store", "delete", base64.b64encode(b"\0nodes/m1").decode(), "--base64")
    says(guest, "the machine name 'm1' is no longer in conflict")
    until("the other one speaks now", lambda: "127.0.0.2" in house.martlet("service", "show", "shop"))


def has_a_manual(house):
    for program in (store, discovery):
        name = os.path.basename(program)
        subprocess.run([program, "--generate-man-pages", house.folder], check=True)
        path = os.path.join(house.folder, f"{name}.8")
        with open(path) as file:
            page = file.read().replace("\\-", "-")
        told = subprocess.run([program, "--help"], capture_output=True, text=True).stdout
        for setting in re.findall(r"^  (--[a-z-]+)", told, re.MULTILINE):
            assert f"{setting}\\fR" in page, setting
        if shutil.which("groff"):
            done = subprocess.run(["groff", "-man", "-ww", "-z", path], capture_output=True, text=True)
            assert not done.stderr, done.stderr


def speaks_with_old_programs(house):
    house.martlet("keys", "set", "/services/legacy/host:legacy:80", "10.0.0.9:80")
    house.martlet("keys", "set", "/skydns/local/cluster/older/x", '{"host":"10.0.0.8","port":81}')
    until("the first is read", lambda: house.instances("legacy"))
    until("the second is read", lambda: house.instances("older"))
    house.ask("PUT", "/units/new", "[X-Service]\nPort=7\nCheck=none\n")

    def mirror():
        return house.martlet("keys", "get", "/services/new/martlet-7-m1-new", check=False)

    until("ours is shown", lambda: mirror() == "127.0.0.1:7\n")
    assert len(house.instances("new")) == 1
    house.martlet("keys", "rm", "/services/legacy", "--recursive", "--yes")
    until("theirs is gone", lambda: not house.instances("legacy"))
    house.ask("DELETE", "/units/new")
    until("ours is gone", lambda: "martlet-7-m1-new" not in house.martlet("keys", "ls", "/", "--recursive"))


def says_what_is_wrong(house):
    for text, words in (("Port=x", "expected a port"), ("Port=1\nCheck=exec:/bin/true", "only in unit files")):
        house.ask("PUT", "/units/broken", f"[X-Service]\n{text}\n")

        def said():
            house.log.seek(0)
            return words in house.log.read()

        until(words, said)
    assert house.ask("GET", "/services/broken")[1]["instances"] == []


def figures(house):
    def resident():
        with open(f"/proc/{house.daemon.pid}/status") as status:
            return next(int(line.split()[1]) / 1000 for line in status if line.startswith("VmRSS"))

    print(f"idle: {resident():.1f} MB")
    with listener() as server:
        text = f"[X-Service]\nPort={server.getsockname()[1]}\n"
        spans = []
        for number in range(200):
            begun = time.monotonic()
            house.ask("PUT", f"/units/n{number}", text)
            until("it is routable", lambda: [i for i in house.instances(f"n{number}") if i["routable"]],
                  pause=0.0001)
            spans.append((time.monotonic() - begun) * 1000)
        spans.sort()
        print(f"registered by hand -> routable: p50 {statistics.median(spans):.1f} ms, p99 {spans[197]:.1f} ms")
        for number in range(200, 1000):
            house.ask("PUT", f"/units/n{number}", text)
        until("all are known", lambda: len(house.ask("GET", "/services")[1]) >= 1000)
        print(f"with 1,000 services: {resident():.1f} MB")


@contextlib.contextmanager
def new_house():
    with tempfile.TemporaryDirectory() as folder:
        house = House(folder)
        try:
            yield house
        finally:
            house.end()


def main():
    tests = [follows_its_program, outlives_a_kill, catches_up, hears_programs, looks_at_pages, asks_name_servers,
             leaves_before_it_stops, leaves_a_name_to_whoever_has_it, has_a_manual, speaks_with_old_programs, says_what_is_wrong]
    return run_tests([figures] if "--figures" in sys.argv else select(tests, sys.argv[4:]), fixture=new_house)


sys.exit(main())
