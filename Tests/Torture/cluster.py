"""Three real members on this machine that accidents can be done to. All of it ends with this process,
however it ends: members, proxy, network namespaces and mounts belong to processes that die with it."""

import mmap
import os
import shutil
import signal
import socket
import struct
import subprocess
import sys
import threading

from clients import BROKEN, CallError, Client
from harness import until
from power import Recorder

HERE = os.path.dirname(os.path.abspath(__file__))
NAMES = ["m1", "m2", "m3"]
LIMIT = 60  # seconds until something that must happen has happened
ORDERS = ["sync_delay_us", "sync_errno", "sync_failures", "write_delay_us", "write_errno",
          "write_failures", "realtime_offset_ns", "syncs", "writes", "last_sync"]
WITH_ME = ["setpriv", "--pdeathsig", "KILL"]


def build_libraries(folder):
    """The shim and, behind it, the recorder: what fails is not done, and not written down. None where
    nothing compiles C."""
    compiler = next(filter(shutil.which, ("cc", "clang", "gcc")), None)
    if not compiler:
        return None
    libraries = [os.path.join(folder, f"{name}.so") for name in ("shim", "recorder")]
    for library in libraries:
        source = os.path.join(HERE, os.path.basename(library)[:-2] + "c")
        subprocess.run([compiler, "-O2", "-shared", "-fPIC", "-pthread", "-o", library, source, "-ldl"],
                       check=True)
    return libraries


def can_make_spaces():
    try:
        Space().close()
        return True
    except OSError:
        return False


def run(*words):
    subprocess.run(words, check=True, capture_output=True)


class Trouble(Exception):
    """A promise that the driver itself saw broken."""


class Shim:
    """What the library of one member is ordered to do."""

    def __init__(self, path):
        self.path = path
        with open(path, "wb") as file:
            file.write(bytes(8 * len(ORDERS)))
        self.file = open(path, "r+b")
        self.map = mmap.mmap(self.file.fileno(), 8 * len(ORDERS))

    def order(self, **orders):
        for name, value in orders.items():
            struct.pack_into("<q", self.map, 8 * ORDERS.index(name), value)

    def calm(self):
        self.order(**{name: 0 for name in ORDERS[:7]})


class Space:
    """A network and a mount namespace that one process holds open."""

    def __init__(self):
        self.process = subprocess.Popen(
            [*WITH_ME, "unshare", "--net", "--mount", "sh", "-c",
             "ip link set lo up && echo ready && exec cat"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        if self.process.stdout.readline() != b"ready\n":
            raise OSError("cannot create namespaces")
        self.enter = ["nsenter", f"--net=/proc/{self.process.pid}/ns/net",
                      f"--mount=/proc/{self.process.pid}/ns/mnt"]

    def run(self, *words):
        run(*self.enter, *words)

    def close(self):
        self.process.kill()
        self.process.wait()
        self.process.stdin.close()
        self.process.stdout.close()


class Member:
    def __init__(self, cluster, place):
        self.cluster, self.place, self.name = cluster, place, NAMES[place]
        self.folder = cluster.folder
        self.data = os.path.join(self.folder, self.name)
        self.socket = os.path.join(self.folder, f"{self.name}.sock")
        self.shim = Shim(os.path.join(self.folder, f"{self.name}.orders"))
        self.recorder = None
        self.process, self.forgiven, self.stopped = None, False, False
        self.starts = 0

    def start(self):
        words = [*WITH_ME, os.path.join(self.cluster.binaries, "martlet-store"), "--name", self.name,
                 "--data", self.data, "--listen-unix", self.socket, "--peer-listen",
                 self.cluster.listens[self.place], "--initial-cluster", self.cluster.listing,
                 "--metrics-address", "none", "--accept-clock"]
        if self.cluster.spaces:
            words = self.cluster.spaces[self.place].enter + words
        environment = dict(os.environ, MARTLET_SHIM=self.shim.path)
        if self.cluster.libraries:
            environment["LD_PRELOAD"] = ":".join(self.cluster.libraries)
        if self.recorder:
            environment.update(self.recorder.environment)
        with open(os.path.join(self.folder, f"{self.name}.log"), "a") as log:
            self.process = subprocess.Popen(words, stderr=log, stdin=subprocess.DEVNULL,
                                            env=environment)
        self.starts += 1
        self.forgiven = self.stopped = False

    def kill(self):
        self.forgiven = True
        self.process.kill()
        self.process.wait()

    def lose_power(self, chance):
        """What was not synced may be gone. It was killed before."""
        self.recorder.cut(chance)

    def send(self, number):
        if self.process.poll() is None:
            self.process.send_signal(number)
            self.stopped = number == signal.SIGSTOP

    def status(self):
        try:
            with Client("unix:" + self.socket, timeout=2.0) as client:
                return client.status()
        except (CallError, *BROKEN):
            return None

    def has_ended(self):
        return self.process.poll() is not None

    def fell(self):
        """Whether it ended although nobody killed it; a signal is never in order."""
        code = self.process.poll() if self.process else None
        if code is None or self.forgiven:
            return False
        if code < 0 or code > 1:
            raise Trouble(f"member {self.name} exited with code {code}; see {self.name}.log")
        return True


class Cluster:
    """`wall`: each member in namespaces of its own, joined by a cable per pair. Otherwise all on
    loopback, behind one proxy. `power`: it can fail."""

    def __init__(self, folder, binaries, libraries, wall=False, small=None, power=False):
        self.folder, self.binaries, self.libraries = folder, binaries, libraries
        self.spaces, self.proxy, self.halt = [], None, threading.Event()
        self.doors, self.members = [], []
        if wall:
            self.spaces = [Space() for _ in NAMES]
            self.listens = [f"10.77.0.{place + 1}:2380" for place in range(3)]
            self.addresses = self.listens
            self.wire_up()
        else:
            ports = free_ports(6)
            self.listens = [f"127.0.0.1:{port}" for port in ports[:3]]
            self.addresses = [f"127.0.0.1:{port}" for port in ports[3:]]
            self.doors = ports[3:]
            self.open_doors(ports)
        self.listing = ",".join(f"{name}={address}" for name, address
                                in zip(NAMES, self.addresses))
        self.members = [Member(self, place) for place in range(3)]
        if power:
            for member in self.members:
                member.recorder = Recorder(member.data, os.path.join(folder, f"{member.name}.records"))
        if small is not None:
            self.shrink(small)
        for member in self.members:
            member.start()

    # The network

    def wire_up(self):
        for place, space in enumerate(self.spaces):
            space.run("ip", "address", "add", f"10.77.0.{place + 1}/32", "dev", "lo")
        for a, b in ((0, 1), (0, 2), (1, 2)):
            one, other = self.spaces[a], self.spaces[b]
            one.run("ip", "link", "add", f"to{b}", "type", "veth", "peer", "name", f"to{a}",
                    "netns", str(other.process.pid))
            for space, near, far in ((one, a, b), (other, b, a)):
                space.run("ip", "link", "set", f"to{far}", "up")
                self.route(near, far)

    def route(self, near, far):
        self.spaces[near].run("ip", "route", "replace", f"10.77.0.{far + 1}/32", "dev", f"to{far}",
                              "src", f"10.77.0.{near + 1}")

    def silence(self, near, far):
        """Nothing goes from one to the other; the other way all does."""
        self.spaces[near].run("ip", "route", "replace", "blackhole", f"10.77.0.{far + 1}/32")

    def mend(self):
        for near in range(3):
            for far in range(3):
                if near != far:
                    self.route(near, far)

    def open_doors(self, ports):
        pairs = [f"{door}:{port}" for door, port in zip(ports[3:], ports[:3])]
        self.proxy = subprocess.Popen(
            [*WITH_ME, sys.executable, os.path.join(HERE, "proxy.py"), *pairs],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        if self.proxy.stdout.readline() != "ready\n":
            raise OSError("the proxy did not start")

    def door(self, place, mode, number=0):
        self.proxy.stdin.write(f"{self.doors[place]} {mode} {number}\n")
        self.proxy.stdin.flush()

    # Disks

    def shrink(self, place):
        """Puts one member's data on a small disk."""
        data = self.members[place].data
        os.mkdir(data, 0o700)
        self.spaces[place].run("mount", "-t", "tmpfs", "-o", "size=700m,mode=700", "tmpfs", data)

    def inside(self, place):
        """A member's data as its own namespace sees it."""
        member = self.members[place]
        if not self.spaces:
            return member.data
        return f"/proc/{self.spaces[place].process.pid}/root{member.data}"

    # All together

    @property
    def sockets(self):
        return [member.socket for member in self.members]

    def leader(self):
        for member in self.members:
            status = None if member.stopped else member.status()
            if status and status.role == 2:
                return member
        return None

    def revive(self, may_fall=False):
        """Starts whoever is down."""
        for member in self.members:
            if member.fell() and not may_fall:
                raise Trouble(f"member {member.name} exited unexpectedly; see {member.name}.log")
            if member.process.poll() is not None:
                member.start()

    def heal(self, may_fall=False):
        """Undoes every accident."""
        for member in self.members:
            member.shim.calm()
            member.send(signal.SIGCONT)
        if self.spaces:
            self.mend()
        for place in range(len(self.doors)):
            self.door(place, "pass")
        self.revive(may_fall)

    def accepts(self, member):
        try:
            with Client("unix:" + member.socket, timeout=2.0) as client:
                client.range(b"k/00")
                return True
        except (CallError, *BROKEN):
            return False

    def agree(self):
        """Everyone is at the same place, with the same state."""
        found = {}

        def same():
            statuses = [member.status() for member in self.members]
            if not all(statuses) or len({status.applied_index for status in statuses}) != 1:
                return False
            found["digests"] = {status.digest for status in statuses}
            return True

        until("all members to reach the same index", same)
        if len(found["digests"]) != 1:
            raise Trouble("members at the same index have different digests")

    def stop(self):
        """In order; whoever does not end so did wrong."""
        for member in self.members:
            member.send(signal.SIGTERM)
        for member in self.members:
            member.forgiven = True
            try:
                code = member.process.wait(LIMIT)
            except subprocess.TimeoutExpired:
                raise Trouble(f"member {member.name} did not stop") from None
            if code:
                raise Trouble(f"member {member.name} stopped with code {code}")

    def end_members(self):
        """At once."""
        for member in self.members:
            if member.process and member.process.poll() is None:
                member.process.kill()
                member.process.wait()

    def keep(self):
        """Copies what would go with the namespaces."""
        for place, member in enumerate(self.members):
            if self.spaces and os.path.ismount(self.inside(place)):
                shutil.copytree(self.inside(place), member.data + "-small-disk")

    def close(self):
        """Leaves nothing that runs."""
        self.end_members()
        if self.proxy:
            self.proxy.kill()
            self.proxy.wait()
        for space in self.spaces:
            space.close()


def free_ports(count):
    sockets = [socket.socket() for _ in range(count)]
    for each in sockets:
        each.bind(("127.0.0.1", 0))
    ports = [each.getsockname()[1] for each in sockets]
    for each in sockets:
        each.close()
    return ports
