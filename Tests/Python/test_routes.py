#!/usr/bin/env python3
"""martlet-discovery as programs meet it that look for a service, on this machine and in a container.

usage: test_routes.py FOLDER   FOLDER holds the programs
"""

import json
import os
import random
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import urllib.error
import urllib.request

import martlet_client
from harness import Skip, run_tests, until
from loopback_ports import free_port

binaries = sys.argv[1] if len(sys.argv) > 1 else ".build/debug"
LIMIT = 60
UNREACHABLE = (OSError, martlet_client.CallError, martlet_client.Closed)


class Instance:
    """Tells everybody its name, and gives back what it is sent."""

    def __init__(self, name):
        self.name = name
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            try:
                connection, _ = self.listener.accept()
            except OSError:
                return
            threading.Thread(target=self.talk, args=[connection], daemon=True).start()

    def talk(self, connection):
        with connection:
            connection.sendall(self.name.encode())
            while part := connection.recv(65536):
                connection.sendall(part)

    def stop(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()


class House:
    """A store of one member, and the daemon."""

    def __init__(self, folder):
        self.folder = folder
        self.store_port, self.keys_port = free_port(), free_port()
        self.route, self.wish = free_port(), free_port()
        self.metrics, self.odd_route = free_port(), free_port()
        self.attach = os.path.join(folder, "attach.sock")
        # A name server that never answers.
        self.silence = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.silence.bind(("127.0.0.1", 0))
        self.processes = []
        self.start("martlet-store", "--data", os.path.join(folder, "data"),
                   "--listen", f"127.0.0.1:{self.store_port}",
                   "--peer-listen", f"127.0.0.1:{free_port()}", "--metrics-address", "none")
        until("the store answers", lambda: self.client().__enter__().status().role == 2, retry_on=UNREACHABLE)
        self.daemon = self.discover()

    def start(self, program, *arguments):
        with open(os.path.join(self.folder, "log"), "a") as log:
            process = subprocess.Popen([os.path.join(binaries, program), *arguments], stderr=log)
        self.processes.append(process)
        return process

    def discover(self):
        daemon = self.start("martlet-discovery", "--store", f"127.0.0.1:{self.store_port}",
                            "--listen", f"127.0.0.1:{self.keys_port}",
                            "--attach-socket", self.attach,
                            "--metrics-address", f"127.0.0.1:{self.metrics}",
                            "--route", f'a"b\\c=127.0.0.1:{self.odd_route}',
                            "--dns-upstream", f"127.0.0.1:{self.silence.getsockname()[1]}",
                            "--route", f"web=127.0.0.1:{self.route},connect=1s")
        until("the keys API answers", lambda: self.keys("GET", "/health")[0] == 200, retry_on=UNREACHABLE)
        return daemon

    def client(self):
        return martlet_client.Client(f"127.0.0.1:{self.store_port}")

    def offer(self, instance, service="web", **more):
        record = martlet_client.catalog.Instance(
            service=service, machine=instance.name, unit="web.service", address="127.0.0.1",
            port=instance.port, **more)
        with self.client() as client:
            client.put(self.key(instance, service), record.SerializeToString())

    def withdraw(self, instance, service="web"):
        with self.client() as client:
            client.delete(self.key(instance, service))

    @staticmethod
    def key(instance, service):
        return f"\0services/{service}/{instance.name}/web.service/{instance.port}".encode()

    def keys(self, method, path, value=None):
        return request(f"http://127.0.0.1:{self.keys_port}{path}", method, value)

    def reached(self, port=None):
        """Who answers at a route; None when nobody does."""
        try:
            with socket.create_connection(("127.0.0.1", port or self.route), timeout=LIMIT) as call:
                return call.recv(100).decode() or None
        except OSError:
            return None

    def stop(self):
        for process in reversed(self.processes):
            process.terminate()
        for process in self.processes:
            process.wait(LIMIT)


def request(url, method, value=None):
    data = None if value is None else f"value={value}".encode()
    try:
        with urllib.request.urlopen(urllib.request.Request(url, data, method=method),
                                    timeout=LIMIT) as answer:
            return answer.status, answer.read()
    except urllib.error.HTTPError as error:
        return error.code, error.read()


def callers_reach_who_is_there(house):
    one, two = Instance("one"), Instance("two")
    assert house.reached() is None
    house.offer(one)
    until("the first is reached", lambda: house.reached() == "one")
    house.offer(two)
    until("both are", lambda: {house.reached(), house.reached()} == {"one", "two"})
    with socket.create_connection(("127.0.0.1", house.route), timeout=LIMIT) as call:
        mine = call.recv(100).decode()
        gone, other = (one, two) if mine == "one" else (two, one)
        house.withdraw(gone)
        until("newcomers go to the other", lambda: house.reached() == other.name)
        much = random.Random(1).randbytes(3_000_000)
        threading.Thread(target=call.sendall, args=[much]).start()
        back = b""
        while len(back) < len(much):
            back += call.recv(1 << 20)
        assert back == much, "who was connected stays so"
    house.offer(gone)
    gone.stop()
    assert all(house.reached() == other.name for _ in range(10)), "a refusal is not the caller's"
    for instance in (one, two):
        house.withdraw(instance)


def routes_have_metrics(house):
    def page():
        return request(f"http://127.0.0.1:{house.metrics}/metrics", "GET")[1].decode()

    def metric(name):
        series = f'martlet_route_{name}{{service="web",address="127.0.0.1:{house.route}",protocol="tcp"}} '
        return int(page().split(series)[1].split()[0])

    def counters():
        return [metric(name) for name in ("connections_total", "failed_connections_total")]

    until("the route is empty", lambda: metric("instances") == metric("open_connections") == 0)
    total, failed = counters()
    assert house.reached() is None
    assert counters() == [total + 1, failed + 1]
    instance = Instance("counted")
    house.offer(instance)
    until("the instance is routable", lambda: metric("instances") == 1)
    with socket.create_connection(("127.0.0.1", house.route), timeout=LIMIT) as call:
        assert call.recv(100) == b"counted"
        assert metric("open_connections") == metric("listening") == 1
    until("the connection is closed", lambda: metric("open_connections") == 0)
    assert counters() == [total + 2, failed + 1]
    refusals = metric("instance_failures_total")
    instance.stop()
    assert house.reached() is None
    assert counters() == [total + 3, failed + 2]
    assert metric("instance_failures_total") > refusals
    assert r'martlet_route_instances{service="a\"b\\c",' in page()
    house.withdraw(instance)


def a_service_gets_the_address_it_asks_for(house):
    instance = Instance("shop")
    label = martlet_client.catalog.Label(name="Route", value=f"127.7.7.7:{house.wish}")
    house.offer(instance, "shop", labels=[label])

    def reached():
        with socket.create_connection(("127.7.7.7", house.wish), timeout=LIMIT) as call:
            return call.recv(100) == b"shop"

    until("it is reached there", reached, retry_on=UNREACHABLE)
    trace = [os.path.join(binaries, "martlet"), "--host", f"127.0.0.1:{house.store_port}", "trace"]
    done = subprocess.run([*trace, "shop"], capture_output=True, text=True, timeout=LIMIT)
    assert done.returncode == 0 and "connected in" in done.stdout, done
    instance.stop()
    done = subprocess.run([*trace, "shop", "--json"], capture_output=True, text=True, timeout=LIMIT)
    assert done.returncode == 1 and not json.loads(done.stdout)["connected"], done
    house.withdraw(instance, "shop")
    assert house.reached() is None


def a_route_opens_when_its_port_becomes_free(house):
    instance = Instance("late")
    with socket.create_server(("127.0.0.1", 0)) as holder, open(os.path.join(house.folder, "log")) as log:
        port = holder.getsockname()[1]
        house.offer(instance, "late", labels=[martlet_client.catalog.Label(name="Route", value=f"127.0.0.1:{port}")])
        until("the failure is logged", lambda: "cannot open a route to 'late'" in log.read())
    until("it is reached", lambda: house.reached(port) == "late")
    house.withdraw(instance, "late")


def start_container():
    """A network with nothing but a loopback; it lives until its input is closed."""
    if os.geteuid() != 0 or not shutil.which("nsenter"):
        raise Skip("it takes root and nsenter")
    inside = "ip link set lo up && echo up && exec cat"
    container = subprocess.Popen(["unshare", "--net", "sh", "-c", inside], stdin=subprocess.PIPE,
                                 stdout=subprocess.PIPE, text=True)
    if container.stdout.readline() != "up\n":
        raise Skip("this machine gives no networks")
    return container


def a_container_cannot_take_all_nor_stay_when_it_is_let_go(house):
    container = start_container()
    porter = house.start("martlet-discovery", "attach", str(container.pid), "--to", house.attach,
                         "--name", "crowd", "--root", "/crowd")
    house.keys("PUT", "/v2/keys/outside", "secret")
    house.keys("PUT", "/v2/keys/crowd/inside", "1")

    def run(program):
        return subprocess.Popen(["nsenter", "-t", str(container.pid), "-n", sys.executable, "-c", program],
                                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)

    until("it is served", lambda: run(STAY).communicate("\n", LIMIT)[0] == "200\n404\n")
    crowd = run(CROWD).communicate(timeout=LIMIT)[0]
    assert crowd == "the first is hung up on\nthe last is refused\n", crowd
    guest = run(STAY)
    assert guest.stdout.readline() == "200\n"
    porter.terminate()
    porter.wait(LIMIT)
    until("it is let go", lambda: run(STAY).communicate("\n", LIMIT)[0] == "")
    assert guest.communicate("\n", LIMIT)[0] == "503\n", "it was somebody's tenant, and is nobody's guest now"
    container.stdin.close()
    container.wait(LIMIT)


def a_container_has_it_on_its_own_loopback(house):
    container = start_container()
    own = subprocess.Popen(["nsenter", "-t", str(container.pid), "-n", sys.executable, "-c", OWN],
                           stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    assert own.stdout.readline() == "taken\n"
    porter = house.start("martlet-discovery", "attach", str(container.pid), "--daemon-socket", house.attach,
                         "--name", "web", "--root", "/apps/web", "--read", "/", "--write", "/state",
                         "--service", "db")

    def ask(method, path, value=None):
        line = ["nsenter", "-t", str(container.pid), "-n", sys.executable, "-c", ASK, method,
                f"http://127.0.0.1:4001{path}", value or ""]
        done = subprocess.run(line, capture_output=True, text=True, timeout=LIMIT)
        status, _, body = done.stdout.partition(" ")
        return int(status or 0), body

    house.keys("PUT", "/v2/keys/apps/web/port", "80")
    house.keys("PUT", "/v2/keys/other", "secret")
    until("it is served", lambda: ask("GET", "/v2/keys/port")[0] == 200)
    node = json.loads(ask("GET", "/v2/keys/port")[1])["node"]
    assert (node["key"], node["value"]) == ("/port", "80"), node
    assert ask("GET", "/v2/keys/other")[0] == 404
    assert ask("GET", "/v2/keys/../../other")[0] in (301, 404)
    assert ask("PUT", "/v2/keys/port", "81")[0] == 401
    assert ask("PUT", "/v2/keys/state/a", "1")[0] == 201
    assert json.loads(house.keys("GET", "/v2/keys/apps/web/state/a")[1])["node"]["value"] == "1"

    # Names, too, by datagram and connection, once the port is free: those that it may know of.
    own.communicate("\n", LIMIT)
    house.keys("PUT", "/v2/keys/skydns/local/skydns/secret", '{"host":"10.9.9.9"}')
    instance = Instance("db")
    for service in ("db", "web"):
        house.offer(instance, service)

    def resolve(name, way):
        line = ["nsenter", "-t", str(container.pid), "-n", sys.executable, "-c", RESOLVE, name, way]
        return subprocess.run(line, capture_output=True, text=True, timeout=LIMIT).stdout.strip()

    until("the database has a name", lambda: resolve("db.service.martlet", "udp") == "0 127.0.0.1")
    assert resolve("db.service.martlet", "tcp") == "0 127.0.0.1"
    assert resolve("web.service.martlet", "udp") == resolve("secret.skydns.local", "tcp") == "3"

    house.daemon.terminate()
    house.daemon.wait(LIMIT)
    answers = []
    waiting = threading.Thread(target=lambda: answers.append(ask("GET", "/v2/keys/port")[0]))
    waiting.start()
    house.daemon = house.discover()
    waiting.join(LIMIT)
    assert answers == [200], "who called meanwhile was kept waiting, not refused"

    container.stdin.close()
    container.wait(LIMIT)
    assert porter.wait(LIMIT) == 0, "it goes with its container"


# What runs in the container's network: method, address and value; prints status and body.
ASK = """
import sys, urllib.error, urllib.request
method, url, value = sys.argv[1:]
data = f"value={value}".encode() if value else None
try:
    answer = urllib.request.urlopen(urllib.request.Request(url, data, method=method), timeout=20)
except urllib.error.HTTPError as error:
    answer = error
print(answer.status, answer.read().decode())
"""

# The same for names: prints the answer's code and its last record's address.
RESOLVE = """
import socket, struct, sys
name, way = sys.argv[1:]
labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
question = struct.pack(">6H", 7, 0x0100, 1, 0, 0, 0) + labels + struct.pack(">BHH", 0, 1, 1)
with socket.socket(type=socket.SOCK_DGRAM if way == "udp" else socket.SOCK_STREAM) as asker:
    asker.settimeout(20)
    asker.connect(("127.0.0.1", 53))
    asker.sendall(question if way == "udp" else struct.pack(">H", len(question)) + question)
    answer = asker.recv(4096)[0 if way == "udp" else 2:]
print(answer[3] & 15, socket.inet_ntoa(answer[-4:]) if answer[7] else "")
"""

# A name server of the container's own.
OWN = """
import socket
with socket.socket(type=socket.SOCK_DGRAM) as own:
    own.bind(("127.0.0.1", 53))
    print("taken", flush=True)
    input()
"""

# One connection, two questions; the second when it is told to.
STAY = """
import http.client
call = http.client.HTTPConnection("127.0.0.1", 4001, timeout=20)
for path in ["/v2/keys/inside", "/v2/keys/outside"]:
    call.request("GET", path)
    answer = call.getresponse()
    answer.read()
    print(answer.status, flush=True)
    path.endswith("inside") and input()
"""

# One more than a container may have, of connections and of questions that others are asked.
CROWD = """
import socket, struct
calls = [socket.create_connection(("127.0.0.1", 53), 20) for _ in range(101)]
try:
    said = calls[0].recv(1)
except ConnectionResetError:
    said = b""
print("the first is hung up on" if not said else said)
with socket.socket(type=socket.SOCK_DGRAM) as asker:
    asker.settimeout(20)
    asker.connect(("127.0.0.1", 53))
    for number in range(101):
        head = struct.pack(">6H", number, 0x0100, 1, 0, 0, 0)
        asker.send(head + b"\\4n%03d\\7example\\0\\0\\1\\0\\1" % number)
    answer = asker.recv(512)
    print("the last is refused" if (answer[1], answer[3] & 15) == (100, 2) else answer)
"""


def label_routes_can_be_switched_off(house):
    instance = Instance("switch")
    config = os.path.join(house.folder, "switch.conf")
    cases = [("", ["--no-label-routes"], False), ("", ["--no-route-wishes"], False),
             ("label-routes = no", [], False), ("route-wishes = no", [], False),
             ("no-route-wishes = yes", [], False), ("route-wishes = no", ["--label-routes"], True),
             ("label-routes = no", ["--route-wishes"], True)]
    house.daemon.terminate()
    house.daemon.wait(LIMIT)
    for text, flags, is_open in cases:
        fixed, labelled = free_port(), free_port()
        house.offer(instance, "switch", labels=[martlet_client.catalog.Label(name="Route", value=str(labelled))])
        with open(config, "w") as file:
            file.write(text + "\n")
        daemon = house.start("martlet-discovery", "--store", f"127.0.0.1:{house.store_port}", "--config", config,
                             "--listen", f"127.0.0.1:{house.keys_port}", "--attach-socket", house.attach,
                             "--socket", os.path.join(house.folder, "switch.sock"), "--dns-listen", "none",
                             "--metrics-address", "none", "--route", f"switch={fixed}", *flags)
        until("the catalog is loaded", lambda: house.reached(fixed) == "switch")
        assert (house.reached(labelled) == "switch") == is_open, (text, flags)
        daemon.terminate()
        daemon.wait(LIMIT)
    house.withdraw(instance, "switch")
    house.daemon = house.discover()


TESTS = [callers_reach_who_is_there, routes_have_metrics, a_service_gets_the_address_it_asks_for,
         label_routes_can_be_switched_off, a_route_opens_when_its_port_becomes_free,
         a_container_has_it_on_its_own_loopback, a_container_cannot_take_all_nor_stay_when_it_is_let_go]


def main():
    with tempfile.TemporaryDirectory(prefix="martlet-routes-") as folder:
        house = House(folder)
        try:
            failed = run_tests(TESTS, house)
        finally:
            house.stop()
        if failed:
            with open(os.path.join(folder, "log")) as log:
                print(log.read(), file=sys.stderr)
    return failed


if __name__ == "__main__":
    sys.exit(main())
