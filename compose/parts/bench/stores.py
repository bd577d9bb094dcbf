"""Clusters of stores on this machine, ours and etcd's, that are started, loaded and asked alike."""

import base64
import contextlib
import http.client
import itertools
import json
import os
import re
import resource
import shutil
import socket
import subprocess
import tempfile
import threading
import time
import urllib.request

from ground import BINARIES, STATE, seconds_used


def free_ports(count):
    sockets = [socket.socket() for _ in range(count)]
    for each in sockets:
        each.bind(("127.0.0.1", 0))
    ports = [each.getsockname()[1] for each in sockets]
    for each in sockets:
        each.close()
    return ports


def spelled(data):
    return base64.b64encode(data).decode()


@contextlib.contextmanager
def running(*kinds):
    """A store of each kind; nothing is left of them."""
    os.makedirs(STATE, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix="versus-", dir=STATE) as folder, contextlib.ExitStack() as stack:
        stores = []
        for number, kind in enumerate(kinds):
            own = os.path.join(folder, str(number))
            os.mkdir(own, 0o700)
            stores.append(kind(own))
            stack.callback(stores[-1].stop)
        yield stores


class Members:
    """Processes that are one store together. A kind of them names itself and what it speaks, starts them one by
    one, and knows who leads and whether it answers."""

    name = codec = ""
    # What martlet-load needs to know besides.
    words = []
    # Flags by which a member forgets what was overwritten a minute ago, and those that it is given.
    forgetting = more = ()

    def begin(self, size):
        """Starts all; who is interrupted meanwhile leaves none behind."""
        ports = free_ports(3 * size)
        self.clients, self.peers, self.metrics = ports[:size], ports[size:2 * size], ports[2 * size:]
        self.members = [None] * size
        try:
            for place in range(size):
                self.start(place)
            self.wait()
        except BaseException:
            self.stop()
            raise

    @property
    def hosts(self):
        return ",".join(f"127.0.0.1:{port}" for port in self.clients)

    def tester(self, shape, connections, depth, *more, host=None):
        """How martlet-load is called for it."""
        pids = ",".join(str(member.pid) for member in self.members)
        if shape in ("put", "txn"):
            more += ("--metrics", ",".join(f"127.0.0.1:{port}" for port in self.metrics))
        return [os.path.join(BINARIES, "martlet-load"), shape, "--codec", self.codec, "--host", host or self.hosts,
                "--connections", str(connections), "--depth", str(depth), "--pid", pids, "--keep", *self.words, *more]

    def load(self, shape, *more, host=None):
        """One run of martlet-load; calls that failed are counted in it."""
        words = self.tester(shape, *more, "--json", host=host)
        done = subprocess.run(words, capture_output=True, text=True, timeout=3600)
        row = json.loads(done.stdout or "{}")
        lost_a_member = "--metrics" in words and "syncs_per_1000" not in row
        if not row or row.get("ops") == 0 or lost_a_member:
            raise Failure(f"{self.name} failed under the workload '{shape}': {done.stderr.strip()}")
        return row

    def papers(self, place):
        """What a member needs for TLS."""
        return []

    def memory(self):
        """MiB resident, and of those not backed by a file, of each member."""
        found = []
        for member in self.members:
            with open(f"/proc/{member.pid}/status") as file:
                status = dict(line.split(":", 1) for line in file if ":" in line)
            found.append((int(status["VmRSS"].split()[0]) >> 10,
                          int(status["RssAnon"].split()[0]) >> 10))
        return found

    def rest(self):
        """Waits until all have had next to nothing to do for three seconds; their CPU time so far."""
        used = [seconds_used(self.members)]
        while len(used) < 4 or used[-1] - used[-4] > 0.1 * len(self.members):
            if len(used) > 600:
                raise Failure(f"{self.name} did not become idle")
            time.sleep(1)
            used.append(seconds_used(self.members))
        return used[-1]

    def disk(self):
        """MiB that each member's files take."""
        found = []
        for place in range(len(self.members)):
            files = (os.path.join(folder, name) for folder, _, names in os.walk(self.home(place)) for name in names)
            found.append(sum(os.stat(file).st_blocks for file in files if os.path.exists(file)) >> 11)
        return found

    def recover(self, signal):
        """Seconds from starting all members, after ending them so, to the first linearizable read."""
        for member in self.members:
            member.send_signal(signal)
        for member in self.members:
            member.wait()
        began = time.monotonic()
        for place in range(len(self.members)):
            self.start(place)
        self.wait_for_reads(0)
        return time.monotonic() - began

    def kill_and_check(self, count):
        """Kills all members amid puts, when so many are acknowledged, and asks a quorum without the leader for them.
        How many were acknowledged, and how many of those are lost."""
        leader, prefix = self.known_leader(), f"kill-{time.monotonic_ns()}".encode()
        acknowledged, enough = [], threading.Event()

        def write(writer):
            for number in itertools.count():
                key = b"%s/%d/%d" % (prefix, writer, number)
                if not self.puts(writer % len(self.members), key, key):
                    return enough.set()
                acknowledged.append(key)
                if len(acknowledged) >= count:
                    enough.set()

        writers = [threading.Thread(target=write, args=[number]) for number in range(24)]
        for writer in writers:
            writer.start()
        enough.wait()
        self.stop()
        for writer in writers:
            writer.join()
        others = [place for place in range(len(self.members)) if place != leader]
        for place in others:
            self.start(place)
        self.wait_for_reads(others[0])
        found = self.pairs(others[0], prefix + b"/", prefix + b"0")
        self.start(leader)
        self.wait_for_reads(leader)
        return len(acknowledged), sum(found.get(key) != key for key in acknowledged)

    def wait_for_reads(self, place):
        deadline = time.monotonic() + 600
        while not self.reads(self.clients[place]):
            if self.members[place].poll() is not None or time.monotonic() > deadline:
                raise Failure(f"{self.name} did not recover")
            time.sleep(0.002)

    def known_leader(self):
        """Its place, as soon as there is one."""
        while (leader := self.leader()) is None:
            time.sleep(0.1)
        return leader

    def stop(self):
        """Ends all at once: nobody needs their data any more."""
        members = [member for member in self.members if member]
        for member in members:
            member.kill()
        for member in members:
            member.wait()


class Failure(Exception):
    """A store did not do what is measured."""


class Etcd(Members):
    """Debian's etcd, or another in `programs`, as it is by itself but for its quota."""

    name = codec = "etcd"
    scheme = "http"
    forgetting = ("--auto-compaction-mode", "periodic", "--auto-compaction-retention", "1m")

    def __init__(self, size, folder, programs, more=()):
        self.folder, self.programs, self.more = folder, programs, more
        self.begin(size)

    def home(self, place):
        return os.path.join(self.folder, f"e{place}")

    def start(self, place):
        listing = ",".join(f"e{place}={self.scheme}://127.0.0.1:{port}" for place, port in enumerate(self.peers))
        client, peer = (f"{self.scheme}://127.0.0.1:{ports[place]}" for ports in (self.clients, self.peers))
        with open(os.path.join(self.folder, f"e{place}.log"), "a") as log:
            self.members[place] = subprocess.Popen(
                [os.path.join(self.programs, "etcd"), "--name", f"e{place}",
                 "--data-dir", self.home(place), "--listen-client-urls", client,
                 "--advertise-client-urls", client, "--listen-peer-urls", peer,
                 "--initial-advertise-peer-urls", peer, "--initial-cluster", listing,
                 "--listen-metrics-urls", f"http://127.0.0.1:{self.metrics[place]}", *self.papers(place),
                 "--quota-backend-bytes", str(16 << 30), "--log-level", "error", *self.more],
                stdout=log, stderr=log)

    def wait(self):
        deadline = time.monotonic() + 120
        for port in self.metrics:
            while not self.is_healthy(port):
                if time.monotonic() > deadline:
                    raise Failure("etcd did not start")
                time.sleep(0.05)

    def ask(self, port, path, **question):
        """What etcd's gateway answers; None when it does not."""
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/v3/{path}", json.dumps(question).encode(),
                                        timeout=5) as page:
                return json.load(page)
        except (OSError, http.client.HTTPException):
            return None

    def puts(self, place, key, value):
        """Whether it was acknowledged."""
        return self.ask(self.clients[place], "kv/put", key=spelled(key), value=spelled(value)) is not None

    def pairs(self, place, key, end):
        answer = self.ask(self.clients[place], "kv/range", key=spelled(key), range_end=spelled(end))
        if answer is None:
            raise Failure("cannot read the keys from etcd")
        return {base64.b64decode(pair["key"]): base64.b64decode(pair["value"]) for pair in answer.get("kvs", [])}

    def reads(self, port):
        return self.ask(port, "kv/range", key=spelled(b"0" * 32)) is not None

    def leader(self):
        """Place of the leader, or None."""
        for place, port in enumerate(self.clients):
            status = self.ask(port, "maintenance/status")
            if status and status.get("leader") == status["header"]["member_id"]:
                return place
        return None

    def is_healthy(self, port):
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/health", timeout=5) as page:
                return b'"true"' in page.read()
        except OSError:
            return False


class Cluster(Members):
    name = codec = "martlet"
    forgetting = ("--auto-compaction-age", "1m")

    def __init__(self, size, folder, more=()):
        self.folder, self.more = folder, more
        self.begin(size)

    def home(self, place):
        return os.path.join(self.folder, f"m{place}")

    def wait(self):
        done = self.martlet("status", "--wait")
        if done.returncode != 0:
            raise Failure(f"martlet-store did not start: {done.stderr.decode().strip()}")

    def start(self, place):
        listing = ",".join(f"m{i}=127.0.0.1:{peer}/127.0.0.1:{client}"
                           for i, (peer, client) in enumerate(zip(self.peers, self.clients)))
        with open(os.path.join(self.folder, f"m{place}.log"), "a") as log:
            self.members[place] = subprocess.Popen(
                [os.path.join(BINARIES, "martlet-store"), "--name", f"m{place}",
                 "--data", self.home(place),
                 "--listen", f"127.0.0.1:{self.clients[place]}",
                 "--peer-listen", f"127.0.0.1:{self.peers[place]}", "--initial-cluster", listing,
                 "--metrics-address", f"127.0.0.1:{self.metrics[place]}", *self.papers(place), *self.more],
                stderr=log)

    def martlet(self, *words):
        return subprocess.run([os.path.join(BINARIES, "martlet"), "--host", self.hosts, *self.words, *words],
                              capture_output=True, timeout=120)

    def client(self, place=0, timeout=30.0):
        import martlet_client
        return martlet_client.Client(f"127.0.0.1:{self.clients[place]}", timeout=timeout)

    def puts(self, place, key, value):
        """Whether it was acknowledged."""
        import martlet_client
        try:
            with self.client(place, 5.0) as client:
                client.put(key, value)
                return True
        except (OSError, martlet_client.CallError, martlet_client.Closed):
            return False

    def pairs(self, place, key, end):
        with self.client(place) as client:
            return {pair.key: pair.value for pair in client.range_in_parts(key, end)[0]}

    def reads(self, port):
        import martlet_client
        try:
            with martlet_client.Client(f"127.0.0.1:{port}", timeout=2.0) as client:
                client.range(b"0" * 32)
                return True
        except (OSError, martlet_client.CallError, martlet_client.Closed):
            return False

    def revision(self):
        with self.client() as client:
            return client.status().header.revision

    def leader(self):
        """Place of the leader, or None."""
        import martlet_client
        for place, member in enumerate(self.members):
            if member.poll() is not None:
                continue
            try:
                with self.client(place, 1.0) as client:
                    if client.status().role == 2:
                        return place
            except (OSError, martlet_client.CallError, martlet_client.Closed):
                continue
        return None


class Sealed:
    """Speaks TLS, among its members too, and wants a certificate of everybody."""

    def __init__(self, size, folder, *more):
        self.name += "+TLS"
        self.pki = os.path.join(folder, "pki")
        for words in (["ca", self.pki], ["client", "load", "--dir", self.pki],
                      *(["member", f"m{place}", "--dir", self.pki, "--address", "127.0.0.1"] for place in range(size))):
            subprocess.run([os.path.join(BINARIES, "martlet"), "cert", *words], capture_output=True, check=True)
        self.words = self.told("client-load", "cert", "key", "ca")
        super().__init__(size, folder, *more)

    def told(self, owner, *flags):
        files = [f"{owner}.crt", f"{owner}.key", "ca.crt"]
        return [word for flag, file in zip(flags, files) for word in (f"--{flag}", os.path.join(self.pki, file))]


class SealedCluster(Sealed, Cluster):
    def papers(self, place):
        return self.told(f"member-m{place}", "cert-file", "key-file", "ca-file")


class SealedEtcd(Sealed, Etcd):
    scheme = "https"

    def papers(self, place):
        words = []
        for side in ("", "peer-"):
            words += self.told(f"member-m{place}", f"{side}cert-file", f"{side}key-file", f"{side}trusted-ca-file")
            words += [f"--{side}client-cert-auth"]
        # With TLS, gRPC that shares its port with HTTP is served in a slower way.
        apart = "--listen-client-http-urls"
        if apart in subprocess.run([os.path.join(self.programs, "etcd"), "--help"], stdout=subprocess.PIPE,
                                   stderr=subprocess.STDOUT, text=True).stdout:
            words += [apart, "https://127.0.0.1:0"]
        return words


class Benchmarked:
    """An etcd under the load of etcd's own load tester, which counts calls and not seconds."""

    name = "benchmark"

    def __init__(self, etcd, program):
        self.etcd, self.program = etcd, program

    def load(self, shape, connections, depth, *words, host=None):
        # About as many as etcd bears here.
        count = 10_000 * int(words[words.index("--seconds") + 1])
        words = [self.program, shape, "--endpoints", self.etcd.hosts, "--conns", str(connections),
                 "--clients", str(connections * depth), "--key-size", "32", "--val-size", "256",
                 "--key-space-size", "10000", "--total", str(count)]
        before = self.times()
        done = subprocess.run(words, capture_output=True, text=True, timeout=600)
        members, client, machine = (now - then for now, then in zip(self.times(), before))
        found = {name: re.search(pattern, done.stdout) for name, pattern in (
            ("rate", r"Requests/sec:\s+([\d.]+)"), ("p50_ms", r"\b50% in ([\d.]+)"), ("p99_ms", r"\b99% in ([\d.]+)"))}
        if not all(found.values()) or "Error distribution" in done.stdout:
            raise Failure(f"etcd's benchmark tool failed: {done.stdout[-500:]}{done.stderr[-500:]}")
        rate, *latencies = (float(each[1]) for each in found.values())
        return {"ops": count, "errors": 0,
                "rate": rate, "p50_ms": 1000 * latencies[0], "p99_ms": 1000 * latencies[1],
                "server_us": 1e6 * members / count, "client_us": 1e6 * client / count,
                "foreign_cores": (machine - members - client) * rate / count}

    def times(self):
        """Seconds of CPU so far: of the members, of load testers that have ended, of the machine."""
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        with open("/proc/stat") as file:
            fields = [int(word) for word in file.readline().split()[1:]]
        return (seconds_used(self.etcd.members), usage.ru_utime + usage.ru_stime,
                sum(fields[:3] + fields[5:7]) / os.sysconf("SC_CLK_TCK"))


class Floor:
    """Three members that make the system calls of ours and do nothing else: floor.c."""

    name = "floor"
    hosts = "leader,follower,follower"
    # About the bytes of a request, of what the log has of it, and of its answer.
    sizes = {"put": (317, 301, 52), "lease-keepalive": (27, 8, 59)}

    def __init__(self, folder):
        self.folder, self.program = folder, os.path.join(folder, "floor")
        compiler = next(filter(shutil.which, ("cc", "clang")), None)
        source = os.path.join(os.path.dirname(os.path.abspath(__file__)), "floor.c")
        if not compiler or subprocess.run([compiler, "-O2", "-pthread", source, "-o", self.program]).returncode != 0:
            raise Failure(f"cannot compile '{source}'. It needs 'cc', or the 'clang' that comes with Swift, in PATH.")

    def stands_for(self, cell):
        return cell.members == 3 and cell.shape in self.sizes and not cell.words and cell.through != "a follower"

    def known_leader(self):
        return 0

    def load(self, shape, connections, depth, *words, host=None):
        """What other processes take meanwhile is not measured."""
        numbers = (words[words.index("--seconds") + 1], 1 if host else 3, connections, depth, *self.sizes[shape])
        done = subprocess.run([self.program, self.folder, *map(str, numbers)], capture_output=True, text=True)
        if done.returncode != 0:
            raise Failure(f"the floor failed under the workload '{shape}': {done.stderr.strip() or 'no response'}")
        return json.loads(done.stdout) | {"errors": 0}

    def stop(self):
        """Its members end with each run."""
