"""The keys API over HTTP, beside etcd 3.4's own in the same run: requests a second, and what one costs all
server processes together. The two take turns, so that both see the same machine; what counts is the ratio.

Needs wrk (Debian: wrk) and what compose/parts/stages/etcd.sh fetches.
"""

import os
import re
import resource
import socket
import statistics
import subprocess
import tempfile
import time
import urllib.request

from ground import seconds_used
from names_house import free_port

KEYS = 100
ROUNDS = 3
# The requests are made beforehand, so that the caller costs as little as it can.
SCRIPT = """
wrk.headers["Content-Type"] = "application/x-www-form-urlencoded"
local made, place = {{}}, 0
function init()
    for key = 1, {keys} do
        made[key] = wrk.format("{method}", "/v2/keys/figures/" .. key, nil, {body})
    end
end
function request()
    place = place % {keys} + 1
    return made[place]
end
"""
BODIES = {"PUT": '"value=" .. string.rep("x", 64)', "GET": "nil"}


class Side:
    """Somebody who serves the keys API, by any number of processes."""

    def __init__(self, name, port, commands):
        self.name, self.port = name, port
        self.processes = [subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                          for words in commands]
        deadline = time.monotonic() + 30
        while not self.answers():
            assert time.monotonic() < deadline, f"{name} does not respond"
            time.sleep(0.01)

    def answers(self):
        try:
            for key in range(1, KEYS + 1):
                place = f"http://127.0.0.1:{self.port}/v2/keys/figures/{key}?value=x"
                urllib.request.urlopen(urllib.request.Request(place, method="PUT"), timeout=5).close()
            return True
        except OSError:
            return False

    def load(self, script, connections, seconds):
        """Requests a second, µs of CPU for one, and the median latency in ms."""
        before = seconds_used(self.processes)
        said = subprocess.run(
            ["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "--latency", "-s", script,
             f"http://127.0.0.1:{self.port}"], capture_output=True, text=True, check=True).stdout
        used = seconds_used(self.processes) - before
        assert "Non-2xx" not in said and "Socket errors" not in said, said
        count = int(re.search(r"(\d+) requests in", said)[1])
        rate = float(re.search(r"Requests/sec:\s+([\d.]+)", said)[1])
        median, unit = re.search(r"50%\s+([\d.]+)(us|ms|s)", said).groups()
        return rate, used * 1e6 / count, float(median) * {"us": 1e-3, "ms": 1, "s": 1e3}[unit]

    def stop(self):
        for process in self.processes:
            process.terminate()
            process.wait()


class Waiters:
    """Long polls for one key, on a connection each. They are read after the fact: the kernel notes when
    the last byte of an answer arrived, so that this program's own slowness is not measured."""

    ASK = b"GET /v2/keys/waited?wait=true HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n"
    TIMESTAMPS = 35  # SO_TIMESTAMPNS

    def __init__(self, port, count):
        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, count + 100), hard))
        self.port = port
        self.lines = [socket.create_connection(("127.0.0.1", port)) for _ in range(count)]
        for line in self.lines:
            line.settimeout(10)
            line.setsockopt(socket.SOL_SOCKET, self.TIMESTAMPS, 1)

    def delays(self):
        """Milliseconds from a write, as it leaves, to each answer."""
        for line in self.lines:
            line.sendall(self.ASK)
        for line in self.lines:
            assert line.recv(4096).endswith(b"\r\n\r\n")
        began = time.time_ns()
        place = f"http://127.0.0.1:{self.port}/v2/keys/waited?value=x"
        urllib.request.urlopen(urllib.request.Request(place, method="PUT"), timeout=10).close()
        time.sleep(0.3)
        return [(self.arrival(line) - began) / 1e6 for line in self.lines]

    def arrival(self, line):
        answer, latest = b"", 0
        while not answer.endswith(b"0\r\n\r\n"):
            part, notes, _, _ = line.recvmsg(4096, 64)
            answer += part
            for _, _, words in notes:
                latest = max(latest, int.from_bytes(words[:8], "little") * 10**9
                             + int.from_bytes(words[8:16], "little"))
        return latest

    def close(self):
        for line in self.lines:
            line.close()


def measure_waiters(both, count=5_000, rounds=10):
    for side in both:
        waiters = Waiters(side.port, count)
        delays = [delay for _ in range(rounds) for delay in waiters.delays()]
        cuts = statistics.quantiles(delays, n=100)
        memory = ", ".join(f"{resident(process):.0f}" for process in side.processes)
        waiters.close()
        print(f"keys API, {count:,} long polls on one key, {side.name:8} p50 {cuts[49]:6.1f}  p99 {cuts[98]:6.1f}  "
              f"longest {max(delays):6.1f} ms; MiB resident {memory}", flush=True)


def resident(process):
    with open(f"/proc/{process.pid}/status") as status:
        return int(re.search(r"VmRSS:\s+(\d+)", status.read())[1]) / 1024


def sides(binaries, etcd, folder):
    ports = [free_port() for _ in range(5)]
    theirs, peer, store, store_peer, ours = ports
    return [
        Side("martlet", ours, [
            [f"{binaries}/martlet-store", "--data", f"{folder}/store", "--listen", f"127.0.0.1:{store}",
             "--peer-listen", f"127.0.0.1:{store_peer}", "--metrics-address", "none"],
            [f"{binaries}/martlet-discovery", "--store", f"127.0.0.1:{store}",
             "--listen", f"127.0.0.1:{ours}"]]),
        Side("etcd", theirs, [
            [f"{etcd}/etcd", "--enable-v2", "--data-dir", f"{folder}/etcd",
             "--listen-client-urls", f"http://127.0.0.1:{theirs}",
             "--advertise-client-urls", f"http://127.0.0.1:{theirs}",
             "--listen-peer-urls", f"http://127.0.0.1:{peer}",
             "--initial-advertise-peer-urls", f"http://127.0.0.1:{peer}",
             "--initial-cluster", f"default=http://127.0.0.1:{peer}"]])]


def measure(binaries, etcd, seconds, rounds=ROUNDS, shapes=(("GET", 1), ("GET", 100), ("PUT", 1), ("PUT", 100))):
    with tempfile.TemporaryDirectory(prefix="martlet-figures-") as folder:
        both = sides(binaries, etcd, folder)
        try:
            for method, connections in shapes:
                script = os.path.join(folder, "script.lua")
                with open(script, "w") as file:
                    file.write(SCRIPT.format(method=method, keys=KEYS, body=BODIES[method]))
                found = {side.name: [] for side in both}
                for _ in range(rounds):
                    for side in both:
                        found[side.name].append(side.load(script, connections, seconds))
                report(f"{method} {connections}", found)
            measure_waiters(both)
        finally:
            for side in both:
                side.stop()


def report(what, found):
    middle = {name: [statistics.median(column) for column in zip(*rows)] for name, rows in found.items()}
    for name, (rate, cost, latency) in middle.items():
        print(f"keys API, {what:8} {name:8} {rate:8,.0f}/s  {cost:6.1f} us of CPU  p50 {latency:7.3f} ms",
              flush=True)
    ours, theirs = middle["martlet"], middle["etcd"]
    ratios = [one[0] / other[0] for one, other in zip(found["martlet"], found["etcd"])]
    print(f"keys API, {what:8} {ours[0] / theirs[0]:.2f}x the requests "
          f"({min(ratios):.2f} to {max(ratios):.2f}), {ours[1] / theirs[1]:.2f}x the CPU", flush=True)
