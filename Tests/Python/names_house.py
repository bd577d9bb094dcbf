"""A store and a martlet-discovery that serves names, for tests and figures."""

import os
import subprocess
import sys

import martlet_client
from loopback_ports import free_port

sys.path.append(martlet_client._folder.name)
import catalog_pb2  # noqa: E402  made when the client was loaded


class House:
    """Programs are found in the folder `binaries`; their data and logs go to `folder`."""

    def __init__(self, binaries, folder, *more):
        self.binaries = binaries
        self.processes = []
        self.store, self.keys, self.port = free_port(), free_port(), free_port()
        self.start("martlet-store", folder, "--data", os.path.join(folder, "data"),
                   "--listen", f"127.0.0.1:{self.store}", "--peer-listen", f"127.0.0.1:{free_port()}",
                   "--metrics-address", "none")
        self.martlet("status", "--wait", "--host", f"127.0.0.1:{self.store}")
        self.discovery = self.start(
            "martlet-discovery", folder, "--store", f"127.0.0.1:{self.store}",
            "--listen", f"127.0.0.1:{self.keys}", "--dns-listen", f"127.0.0.1:{self.port}", *more)

    def start(self, program, folder, *arguments):
        with open(os.path.join(folder, program + ".log"), "w") as log:
            process = subprocess.Popen([os.path.join(self.binaries, program), *arguments], stderr=log)
        self.processes.append(process)
        return process

    def martlet(self, *words):
        return subprocess.run([os.path.join(self.binaries, "martlet"), *words],
                              capture_output=True, text=True, timeout=60)

    def resolve(self, name, *more):
        return self.martlet("dns", "resolve", name, "--server", f"127.0.0.1:{self.port}", *more)

    def offer(self, services):
        """Puts instances, as a machine that runs them does: (service, machine, address, port)."""
        with martlet_client.Client(f"127.0.0.1:{self.store}") as client:
            for service, machine, address, port in services:
                instance = catalog_pb2.Instance(service=service, machine=machine, unit="u",
                                                address=address, port=port)
                client.put(f"\0services/{service}/{machine}/u/{port}".encode(),
                           instance.SerializeToString())

    def stop(self):
        for process in reversed(self.processes):
            process.terminate()
            process.wait(timeout=30)
