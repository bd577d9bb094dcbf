"""Starts etcd and Martlet side by side on loopback, and sends HTTP requests to them."""

import base64
import contextlib
import http.client
import json
import os
import pathlib
import subprocess
import sys
import tempfile

from keys_api import free_ports

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Python"))
from etcd_version import has_cluster_version  # noqa: E402
from harness import PATIENCE, until  # noqa: E402
from martlet_client import Client  # noqa: E402


def b64(text):
    return base64.b64encode(text.encode("latin-1")).decode()


def basic(user, password):
    return {"Authorization": "Basic " + b64(f"{user}:{password}")}


class Server:
    """An HTTP endpoint, and the processes behind it."""

    def __init__(self, folder):
        self.folder = pathlib.Path(folder)
        self.log = self.folder / "log"
        self.port = 0
        self.processes = []

    def spawn(self, *command):
        with self.log.open("ab") as log:
            self.processes.append(subprocess.Popen(command, stdout=log, stderr=log))

    def stop(self):
        while self.processes:
            process = self.processes.pop()
            process.kill()
            process.wait()

    def is_ready(self):
        try:
            return self.request("GET", "/health")[0] == 200
        except (OSError, http.client.HTTPException):
            return False

    def has_exited(self):
        return any(process.poll() is not None for process in self.processes)

    def open(self, method, target, body=None, headers=None):
        """Sends a request, and returns the response before its body is read."""
        if isinstance(body, (dict, list)):
            body = json.dumps(body)
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE)
        try:
            connection.request(method, target, body, headers or {})
            response = connection.response_class(connection.sock, method=method)
            response.begin()
            return response
        finally:
            connection.close()

    def request(self, method, target, body=None, headers=None):
        """Returns the status, the headers by their lower-case names, and the body."""
        with self.open(method, target, body, headers) as response:
            return response.status, {name.lower(): value for name, value in response.getheaders()}, response.read()

    def call(self, path, message, headers=None):
        """A v3 call that must succeed."""
        status, _, body = self.request("POST", f"/v3/{path}", message, headers)
        assert status == 200, f"{path} {message}: {status} {body}"
        return json.loads(body)

    def token(self, user, password):
        return {"Authorization": self.call("auth/authenticate", {"name": user, "password": password})["token"]}


class Etcd(Server):
    def start(self, program):
        self.port, peer = free_ports(2)
        clients, peers = f"http://127.0.0.1:{self.port}", f"http://127.0.0.1:{peer}"
        self.spawn(program, "--enable-v2", "--data-dir", self.folder / f"data{self.port}", "--bcrypt-cost", "4",
                   "--heartbeat-interval", "20", "--election-timeout", "200", "--strict-reconfig-check=false",
                   "--listen-client-urls", clients, "--advertise-client-urls", clients, "--listen-peer-urls", peers,
                   "--initial-advertise-peer-urls", peers, "--initial-cluster", f"default={peers}")

    def is_ready(self):
        return super().is_ready() and has_cluster_version(self.port)


class Martlet(Server):
    """One member. Discovery uses its unix socket, where it is the user root, as on an installed machine."""

    def store_endpoint(self):
        return f"unix:{self.socket}"

    def start(self, binaries, *flags):
        self.binaries = pathlib.Path(binaries)
        self.port, self.store_port, peer = free_ports(3)
        self.socket = self.folder / "store.sock"
        self.spawn(self.binaries / "martlet-store", "--name", "default", "--data", self.folder / f"data{self.port}",
                   "--listen", f"127.0.0.1:{self.store_port}", "--peer-listen", f"127.0.0.1:{peer}",
                   "--listen-unix", self.socket, "--metrics-address", "none")
        self.spawn(self.binaries / "martlet-discovery", "--store", self.store_endpoint(),
                   "--listen", f"127.0.0.1:{self.port}", "--dns-listen", "none", "--metrics-address", "none",
                   "--socket", self.folder / "discovery.sock", "--attach-socket", self.folder / "attach.sock", *flags)

    def is_ready(self):
        """Whether it serves, and the new cluster has reached the latest cluster version."""
        if not super().is_ready():
            return False
        with self.store() as store:
            status = store.status()
        return status.cluster_version == status.supported_version

    def store(self):
        return contextlib.closing(Client(f"127.0.0.1:{self.store_port}"))

    def system_revisions(self, prefix=b"\0"):
        """When each of the system keys was last written."""
        with self.store() as store:
            return [pair.mod_revision for pair in store.range(prefix, prefix + b"\xff").kvs]

    def cli(self, *words):
        return subprocess.run([self.binaries / "martlet", "--host", f"unix:{self.socket}", *words], check=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=PATIENCE).stdout


class MartletOverTCP(Martlet):
    """Discovery has no identity in the store."""

    def store_endpoint(self):
        return f"127.0.0.1:{self.store_port}"


@contextlib.contextmanager
def running(kind, *arguments):
    with tempfile.TemporaryDirectory(prefix="martlet-etcd-") as folder:
        os.chmod(folder, 0o700)
        server = kind(folder)
        try:
            # A process exits if its port was taken meanwhile.
            for _ in range(3):
                server.stop()
                server.start(*arguments)
                until(f"{kind.__name__} serves", lambda: server.has_exited() or server.is_ready())
                if not server.has_exited():
                    break
            assert not server.has_exited(), "it does not start"
            yield server
        except BaseException:
            print(f"The log of {kind.__name__}:", server.log.read_text()[-3000:], sep="\n", file=sys.stderr)
            raise
        finally:
            server.stop()
