#!/usr/bin/env python3
"""Tickets for what is done on machines: who gets one, and what it is good for.

usage: test_calls.py BINARIES   BINARIES is the folder of the programs
"""

import base64
import os
import subprocess
import sys
import tempfile

import martlet_client
from harness import collect, run_tests, until
from names_house import free_port

sys.path.append(martlet_client._folder.name)
import machine_pb2 as machine  # noqa: E402  made when the client was loaded
import scheduler_pb2 as scheduler  # noqa: E402

wire = martlet_client.wire
LIMIT = 30
SECRET = bytes(range(32))
martlet_client.RESPONSES |= {
    wire.MACHINE_STATUS: machine.MachineStatusResponse,
    wire.MACHINE_REACH: machine.MachineReachResponse,
    wire.MACHINE_CALL: machine.MachineCallResponse,
}


class Cluster:
    """A store, and a scheduler that runs no units."""

    def __init__(self, binaries, folder):
        self.binaries, self.folder, self.processes = binaries, folder, []
        self.address = f"127.0.0.1:{free_port()}"
        self.port = f"127.0.0.1:{free_port()}"
        self.socket = os.path.join(folder, "store.sock")
        self.start("martlet-store", "--data", os.path.join(folder, "data"), "--listen", self.address,
                   "--listen-unix", self.socket, "--peer-listen", f"127.0.0.1:{free_port()}",
                   "--metrics-address", "none")
        self.martlet("status", "--wait")
        self.start("martlet-scheduler", "--store", f"unix:{self.socket}", "--machine", "m1", "--no-units",
                   "--listen", self.port, "--data", os.path.join(folder, "scheduler"))
        until("the scheduler listens", lambda: self.ask(wire.MACHINE_STATUS, machine.MachineStatusRequest()),
              retry_on=(OSError,))

    def start(self, program, *arguments):
        log = open(os.path.join(self.folder, program + ".log"), "w")
        self.processes.append(subprocess.Popen([os.path.join(self.binaries, program), *arguments], stderr=log))

    def martlet(self, *words, check=True):
        done = subprocess.run([os.path.join(self.binaries, "martlet"), "--host", self.address, "--timeout", "30s",
                               *words],
                              capture_output=True, text=True, timeout=60)
        assert not check or done.returncode == 0, done.stderr
        return done

    def ask(self, method, request):
        with martlet_client.Client(self.port) as client:
            return client.call(method, request)

    def ticket(self, path, **fields):
        with martlet_client.Client(self.address) as client:
            ticket = machine.CallTicket(secret=SECRET, **fields)
            client.put(f"\0calls/{path}".encode(), ticket.SerializeToString(), lease=client.grant(10).id)

    def call(self, path, secret=SECRET):
        """What came of a call: its exit code, or the code of its refusal."""
        request = machine.MachineCallRequest(key=f"\0calls/{path}".encode(), secret=secret)
        with martlet_client.Client(self.port) as client:
            stream = client.open(wire.MACHINE_CALL, request)
            try:
                while True:
                    frame = client.next(stream)
                    if frame.type == wire.RESPONSE:
                        return machine.MachineCallResponse.FromString(frame.body).code
            except martlet_client.CallError as error:
                return wire.ErrorCode.Name(error.code)

    def log(self, program):
        with open(os.path.join(self.folder, program + ".log")) as log:
            return log.read()

    def stop(self):
        for process in reversed(self.processes):
            process.terminate()
            process.wait(timeout=LIMIT)


def test_a_machine_says_who_it_is(cluster):
    status = cluster.ask(wire.MACHINE_STATUS, machine.MachineStatusRequest())
    assert status.machine == "m1" and status.memory > status.memory_available > 0, status

    def reached(address, name):
        return cluster.ask(wire.MACHINE_REACH, machine.MachineReachRequest(address=address, machine=name)).reached

    assert reached(cluster.port, "m1")
    assert not reached(cluster.port, "m2"), "another machine answers there"
    assert not reached(f"127.0.0.1:{free_port()}", "m1")


def test_a_ticket_is_good_once(cluster):
    path = "journal/none.service/m1/once"
    cluster.ticket(path, lines=1)
    assert cluster.call(path, bytes(32)) == "NOT_PERMITTED", "a wrong secret does not use it up"
    assert cluster.call(path) in (0, 1)
    assert cluster.call(path) == "NOT_PERMITTED"


def test_no_ticket_opens_another_door(cluster):
    cluster.ticket("journal/none.service/m2/other")
    assert cluster.call("journal/none.service/m2/other") == "INVALID_ARGUMENT"
    cluster.ticket("shell/m1/empty", arguments=[""])
    assert cluster.call("shell/m1/empty") == "INVALID_ARGUMENT"
    assert cluster.call("shell/m1/never-sold") == "NOT_PERMITTED"
    for path in ("", "shell", "shell/m1", "root/m1/1", "exec/../m1/1"):
        assert cluster.call(path) == "INVALID_ARGUMENT", path


def test_the_store_decides_who_gets_one_and_tells(cluster):
    for words in (["user", "add", "root:secret"], ["user", "grant-role", "root", "root"],
                  ["role", "add", "reader"], ["role", "grant", "reader", "--call", "journal"],
                  ["user", "add", "ann:secret"], ["user", "grant-role", "ann", "reader"],
                  ["auth", "enable", "--user", "root:secret"]):
        cluster.martlet("store", *words)
    record = scheduler.MachineRecord(id="x", listen=cluster.port).SerializeToString()
    report = scheduler.UnitReport(active="active", sub="running").SerializeToString()
    for key, value in ((b"\0machines/m1", record), (b"\0reports/web.service/m1", report)):
        cluster.martlet("store", "put", "--base64", base64.b64encode(key).decode(),
                        base64.b64encode(value).decode(), "--user", "root:secret")
    refused = cluster.martlet("machine", "shell", "m1", "--user", "ann:secret", "--", "true", check=False)
    assert refused.returncode == 1 and "may not run commands on the machines" in refused.stderr, refused.stderr
    # The store responds before it logs.
    until("who tried is told", lambda: "ann" in (log := cluster.log("martlet-store")) and "calls/shell/m1/" in log)


def main():
    with tempfile.TemporaryDirectory(prefix="martlet-calls-") as folder:
        cluster = Cluster(sys.argv[1], folder)
        try:
            sys.exit(run_tests(collect(globals()), cluster))
        finally:
            cluster.stop()


main()
