#!/usr/bin/env python3
"""Routes that the kernel follows by itself (martlet-discovery --kernel-routes), in a network of our own with
another machine beside it. Takes root; skips without.

usage: test_shortcuts.py FOLDER   FOLDER holds the programs
"""

import atexit
import ctypes
import ctypes.util
import os
import signal
import socket
import subprocess
import sys
import tempfile

from harness import until

CLONE_NEWNET = 0x40000000
SETTING = "/proc/sys/net/ipv4/conf/all/route_localnet"

# Who listens on all addresses, and tells each caller under which port he is seen.
SERVER = """
import socket, sys, threading
listener = socket.create_server(("", int(sys.argv[1])))
print("up", flush=True)
def talk(call, port):
    call.sendall(f"{sys.argv[2]} {port}\\n".encode())
    while part := call.recv(65536): call.sendall(part)
while True:
    call, (_, port) = listener.accept()
    threading.Thread(target=talk, args=[call, port], daemon=True).start()
"""


def run(*words):
    subprocess.run(words, check=True)


class Call:
    """A connection; knows who serves it, and whether somebody stands between."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=20)
        self.file = self.socket.makefile("rw")
        self.name, seen = (self.file.readline() or "nobody 0").split()
        self.is_direct = int(seen) == self.socket.getsockname()[1]

    def goes_on(self):
        self.file.write("still there?\n")
        self.file.flush()
        return self.file.readline() == "still there?\n"


def reached(port):
    try:
        return Call(port)
    except OSError:
        return None


def datagrams():
    door = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    door.bind(("127.0.0.1", 0))
    door.settimeout(0.2)
    return door


def senders_do_not_speak_to_nobody(house):
    """Whoever goes on sending from one port stays with his instance, but not longer than that is there."""
    one, two = datagrams(), datagrams()

    def reaches(caller, instance):
        caller.sendto(b"x", ("127.0.0.1", house.log))
        try:
            return instance.recvfrom(1)[1] == caller.getsockname() and caller
        except TimeoutError:
            return None

    callers = []
    house.offer("one", "127.0.0.1", one.getsockname()[1], "log")
    until("the kernel sends datagrams on", lambda: callers.append(reaches(datagrams(), one)) or callers[-1])
    house.offer("two", "127.0.0.1", two.getsockname()[1], "log")
    house.put("one", one.getsockname()[1], None, "log")
    until("the sender reaches the other", lambda: reaches(callers[-1], two))


def main(binaries):
    import test_routes
    from test_routes import free_port

    class House(test_routes.House):
        log = free_port()

        def start(self, program, *arguments):
            if program == "martlet-discovery":
                # A limit for connecting would be the relay's.
                arguments = [word.removesuffix(",connect=1s") for word in arguments]
                arguments += ("--kernel-routes", "--socket", os.path.join(self.folder, "socket"),
                              "--dns-listen", f"127.0.0.1:{free_port()}",
                              "--route", f"log=127.0.0.1:{self.log},transport=udp")
            return super().start(program, *arguments)

        def offer(self, name, address, port, service="web"):
            self.put(name, port, martlet_client.catalog.Instance(
                service=service, machine=name, unit="u", address=address, port=port).SerializeToString(),
                service)

        def put(self, name, port, value, service="web"):
            key = f"\0services/{service}/{name}/u/{port}".encode()
            with self.client() as client:
                client.put(key, value) if value else client.delete(key)

    import martlet_client
    other = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo up; exec cat"], stdin=subprocess.PIPE,
                             stdout=subprocess.PIPE)
    atexit.register(other.stdin.close)
    other.stdout.readline()
    inside = ["nsenter", "-t", str(other.pid), "-n"]
    run("ip", "link", "add", "here", "type", "veth", "peer", "name", "there", "netns", str(other.pid))
    run("ip", "address", "add", "10.9.0.1/24", "dev", "here")
    run("ip", "link", "set", "here", "up")
    run(*inside, "ip", "address", "add", "10.9.0.2/24", "dev", "there")
    run(*inside, "ip", "link", "set", "there", "up")
    port = free_port()
    servers = [subprocess.Popen([*before, sys.executable, "-c", SERVER, str(port), name], stdout=subprocess.PIPE)
               for name, before in (("near", []), ("far", inside))]
    for server in servers:
        atexit.register(server.kill)
        server.stdout.readline()
    with tempfile.TemporaryDirectory(prefix="martlet-shortcuts-") as folder:
        house = House(folder)
        try:
            def calls_by(name, is_direct=True):
                call = reached(house.route)
                return call and call.name == name and call.is_direct == is_direct

            house.offer("near", "127.0.0.1", port)
            until("the kernel sends callers on", lambda: calls_by("near"))
            old = Call(house.route)
            house.offer("far", "10.9.0.2", port)
            # To another machine the kernel takes a port of its own choice, most often the caller's.
            until("they reach another machine", lambda: Call(house.route).name == "far", retry_on=(OSError,))
            far = next(call for call in iter(lambda: Call(house.route), None) if call.name == "far")
            house.put("near", port, None)
            until("only the other is left", lambda: {Call(house.route).name for _ in range(4)} == {"far"},
                  retry_on=(OSError,))
            assert old.goes_on() and far.goes_on(), "who is connected stays so"
            house.offer("near", "127.0.0.1", port)
            until("both are there", lambda: {Call(house.route).name for _ in range(4)} == {"near", "far"},
                  retry_on=(OSError,))

            senders_do_not_speak_to_nobody(house)
            house.daemon.send_signal(signal.SIGKILL)
            house.daemon.wait()
            assert {Call(house.route).name for _ in range(4)} == {"near", "far"}, "it goes on without the daemon"
            house.daemon = house.discover()
            assert old.goes_on() and far.goes_on(), "and when that is back"
            with open(SETTING) as setting:
                assert setting.read() == "1\n"
            house.daemon.terminate()
            house.daemon.wait(20)
            with open(SETTING) as setting:
                assert setting.read() == "0\n", "what was changed is undone"
            assert reached(house.route) is None, "the table goes with the daemon"
            print("ok      the_kernel_sends_callers_on")
        except Exception:
            with open(os.path.join(folder, "log")) as log:
                print(log.read(), file=sys.stderr)
            raise
        finally:
            house.stop()


if __name__ == "__main__":
    if os.geteuid() != 0 or not ctypes.util.find_library("nftables") \
            or ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        print("skipped the_kernel_sends_callers_on: it takes root, a network of its own and libnftables1")
        sys.exit()
    run("ip", "link", "set", "lo", "up")
    try:
        main(sys.argv[1] if len(sys.argv) > 1 else ".build/debug")
    except Exception as error:
        print(f"FAILED  the_kernel_sends_callers_on: {error!r}")
        sys.exit(1)
