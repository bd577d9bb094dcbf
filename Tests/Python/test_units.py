#!/usr/bin/env python3
"""What people and old tools say of the cluster's units: fleet's HTTP API, folders of units, owners that are kept
apart, and those who mean no good. Machines are played by this script; Tests/Rig has real ones.

usage: test_units.py PROGRAMS [TEST …]     the folder with martlet, martlet-store and martlet-scheduler
"""

import contextlib
import http.client
import json
import os
import re
import socket
import subprocess
import sys
import tempfile
import urllib.parse

import martlet_client
from harness import run_tests, select, until
from loopback_ports import free_port

sys.path.append(martlet_client._folder.name)
import project_pb2 as project  # noqa: E402  made when the client was loaded
import scheduler_pb2 as scheduler  # noqa: E402

programs = sys.argv[1]
LIMIT = 30
WEB = "[Service]\nExecStart=/usr/bin/sleep infinity\n"


class Caller(http.client.HTTPConnection):
    """HTTP over a unix socket."""

    def __init__(self, path):
        super().__init__("localhost", timeout=LIMIT)
        self.path = path

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(LIMIT)
        self.sock.connect(self.path)


class FleetError(Exception):
    def __init__(self, status, error):
        super().__init__(f"{status}: {error}")
        self.status = status


class Fleet:
    """A client of fleet's API v1, written from its manual (api-v1.md) alone."""

    def __init__(self, path):
        self.path = path

    def call(self, method, path, body=None, query=None):
        caller = Caller(self.path)
        try:
            target = "/fleet/v1/" + path + ("?" + urllib.parse.urlencode(query) if query else "")
            headers = {"Content-Type": "application/json"} if body is not None else {}
            caller.request(method, target, None if body is None else json.dumps(body), headers)
            answer = caller.getresponse()
            text = answer.read()
        finally:
            caller.close()
        if answer.status >= 400:
            error = json.loads(text)["error"]
            assert error["code"] == answer.status
            raise FleetError(answer.status, error["message"])
        return answer.status, json.loads(text) if text else None

    def collection(self, name, **filters):
        found, token = [], None
        while True:
            query = {"nextPageToken": token} if token else {}
            page = self.call("GET", name, query={**filters, **query})[1]
            found += page["states" if name == "state" else name]
            token = page.get("nextPageToken")
            if not token:
                return found

    def create(self, name, state, options):
        options = [dict(zip(("section", "name", "value"), option)) for option in options]
        return self.call("PUT", f"units/{name}", {"desiredState": state, "options": options})[0]

    def set_state(self, name, state):
        return self.call("PUT", f"units/{name}", {"desiredState": state})[0]


class House:
    """A store of one member and a scheduler that decides."""

    def __init__(self, folder):
        self.folder = folder
        self.store_socket = os.path.join(folder, "store.sock")
        self.host = f"127.0.0.1:{free_port()}"
        self.log = os.path.join(folder, "store.log")
        self.processes = []
        self.start("martlet-store", "--name", "s", "--data", os.path.join(folder, "data"), "--listen-unix",
                   self.store_socket, "--listen", self.host, "--peer-listen", f"127.0.0.1:{free_port()}",
                   "--metrics-address", "none")
        self.martlet("status", "--wait")
        self.start("martlet-scheduler", "--store", f"unix:{self.store_socket}", "--no-units", "--machine", "desk",
                   "--data", os.path.join(folder, "scheduler"), "--fleet-socket", os.path.join(folder, "fleet.sock"))
        self.fleet = Fleet(os.path.join(folder, "fleet.sock"))
        until("fleet's API is served", lambda: os.path.exists(self.fleet.path))

    def start(self, program, *words):
        with open(os.path.join(self.folder, program.removeprefix("martlet-") + ".log"), "w") as log:
            self.processes.append(subprocess.Popen([os.path.join(programs, program), *words], stderr=log))

    def run(self, *words, text=None, **variables):
        return subprocess.run(
            [os.path.join(programs, "martlet"), *words], input=text, capture_output=True, text=True, timeout=LIMIT * 2,
            env={"MARTLET_HOST": f"unix:{self.store_socket}", "PATH": os.environ["PATH"], **variables})

    def martlet(self, *words, **variables):
        done = self.run(*words, **variables)
        assert done.returncode == 0, f"{words}: {done.stderr}"
        return done.stdout

    def refused(self, why, *words, **variables):
        done = self.run(*words, **variables)
        assert done.returncode in (1, 2) and re.search(why, done.stderr), f"{words}: {done}"

    def complete(self, lines, **variables):
        """What an interactive bash makes of each line when Tab is pressed at its end."""
        keys = "source <(martlet --generate-completion-script bash)\n"
        keys += "".join(f"martlet {line}\t\x01echo \n" for line in lines)
        environment = {"MARTLET_HOST": f"unix:{self.store_socket}", "INPUTRC": "/dev/null", "HOME": self.folder,
                       "PATH": f"{os.path.abspath(programs)}:{os.environ['PATH']}", **variables}
        done = subprocess.run(["bash", "--norc", "-i"], input=keys, capture_output=True, text=True, timeout=LIMIT,
                              cwd=self.folder, env=environment, start_new_session=True)
        assert "martlet:" not in done.stderr and "password" not in done.stderr, done.stderr
        return [line.split()[-1] for line in done.stdout.splitlines()]

    def write(self, name, text):
        path = os.path.join(self.folder, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w") as file:
            file.write(text)
        return path

    def client(self):
        return martlet_client.Client(f"unix:{self.store_socket}")

    def join(self, name, identity):
        """Plays a machine that is there."""
        record = scheduler.MachineRecord(id=identity, address="10.0.0.7", cpu=4000, memory=8 << 30)
        record.labels.add(name="zone", value="north")
        with self.client() as client:
            client.put(f"\0machines/{name}".encode(), record.SerializeToString())

    def report(self, unit, machine, active):
        report = scheduler.UnitReport(active=active, sub="running", hash=7, since=1)
        with self.client() as client:
            client.put(f"\0reports/{unit}/{machine}".encode(), report.SerializeToString())

    def end(self):
        for process in reversed(self.processes):
            process.terminate()
            process.wait(timeout=LIMIT)


def status_of(call):
    try:
        return call()[0]
    except FleetError as error:
        return error.status


def old_tools_go_on(house):
    fleet, identity = house.fleet, "0123456789abcdef" * 2
    until("the group may come in, and nobody else", lambda: os.stat(fleet.path).st_mode & 0o777 == 0o660)
    house.join("m1", identity)
    assert until("the machine is seen", lambda: fleet.collection("machines")) == [
        {"id": identity, "primaryIP": "10.0.0.7", "metadata": {"zone": "north"}}]
    options = [("Service", "ExecStart", "/usr/bin/sleep 3000"), ("X-Fleet", "MachineMetadata", "zone=north")]
    assert fleet.create("foo.service", "launched", options) == 201
    # Who has written reads what he wrote.
    unit = fleet.call("GET", "units/foo.service")[1]
    assert unit["desiredState"] == "launched" and unit["options"][0]["value"] == "/usr/bin/sleep 3000"
    until("it has its machine", lambda: fleet.call("GET", "units/foo.service")[1].get("machineID") == identity)
    house.report("foo.service", "m1", "active")
    states = until("its state is known", lambda: fleet.collection("state", unitName="foo.service"))
    assert states[0]["systemdActiveState"] == "active" and states[0]["machineID"] == identity, states
    assert fleet.call("GET", "units/foo.service")[1]["currentState"] == "launched"
    assert fleet.create("foo.service", "launched", options) == 204
    assert fleet.set_state("foo.service", "inactive") == 204
    assert "foo.service" in house.martlet("unit", "list-files")
    assert status_of(lambda: fleet.set_state("none.service", "launched")) == 409
    assert status_of(lambda: fleet.create("../x", "launched", options)) == 404
    assert status_of(lambda: fleet.create("..%2f..%2fx", "launched", options)) == 400
    assert fleet.call("PATCH", "machines", [
        {"op": "add", "path": f"/{identity}/metadata/disk", "value": "ssd"}])[0] == 204
    assert fleet.collection("machines")[0]["metadata"] == {"zone": "north", "disk": "ssd"}
    assert "disk=ssd" in house.martlet("machine", "show", "01234567", "--json")
    for number in range(120):
        assert fleet.create(f"many-{number}.service", "inactive", options) == 201
    assert len(fleet.collection("units")) == 121
    assert fleet.call("DELETE", "units/foo.service")[0] == 204
    assert status_of(lambda: fleet.call("GET", "units/foo.service")) == 404
    assert fleet.call("GET", "discovery")[1]["version"] == "v1"
    store = house.processes[0]
    store.terminate()
    store.wait(timeout=LIMIT)
    until("it says that the store is away", lambda: status_of(lambda: fleet.call("GET", "units")) == 503)


def folders_are_applied(house):
    web = house.write("units/web.service", WEB)
    house.write("units/worker@.service", WEB)
    house.write("units/notes.txt", "no unit")
    folder = os.path.dirname(web)
    assert "add web.service" in house.martlet("unit", "apply", "-f", folder, "--dry-run")
    assert "no unit files found" in house.martlet("unit", "list-files")
    house.martlet("unit", "apply", "-f", folder, "--no-block")
    assert "nothing to change" in house.martlet("unit", "apply", "-f", folder)
    house.write("units/web.service", WEB + "Restart=always\n")
    assert "+Restart=always" in house.martlet("unit", "diff", folder)
    assert house.martlet("unit", "apply", "-f", folder, "--no-block") == "change web.service\n"
    assert "Restart=always" in house.martlet("unit", "cat", "web")
    os.unlink(os.path.join(folder, "worker@.service"))
    house.refused("--yes", "unit", "apply", "-f", folder, "--prune")
    assert "destroy worker@.service" in house.martlet("unit", "apply", "-f", folder, "--prune", "--yes")
    assert "worker" not in house.martlet("unit", "list-files")
    until("it says why it waits", lambda: "no machine" in house.martlet("unit", "why", "web"))


def bash_completes_names(house):
    house.join("m1", "1" * 32)
    house.join("x$(touch ran)", "2" * 32)
    house.write("next.yaml", "services: {cache: {image: redis}}\n")
    instance = martlet_client.catalog.Instance(service="legacy", machine="m1", address="10.0.0.7", port=80)
    record = project.ProjectRecord(version=1, phase=project.DEPLOYED)
    record.services.add(name="web", unit="shop:web.service")
    volume = scheduler.VolumeRecord(name="data", namespace="shop", unit="shop:web.service", machine="m1")
    with house.client() as client:
        client.put(b"\0services/legacy/m1/a.service/80", instance.SerializeToString())
        client.put(b"\0projects/shop:", record.SerializeToString())
        client.put(b"\0volumes/shop:web.service/m1/0/data", volume.SerializeToString())
    expected = {
        "compose -p s": "shop",
        "compose -p shop logs -f w": "web",
        "compose -f next.yaml up c": "cache",
        "compose -f next.yaml up --scale c": "cache=",
        "compose -p shop cp w": "web:",
        "compose -f nex": "next.yaml",
        "service show l": "legacy",
        "volume rm shop:d": "shop:data",
        f"--host {house.host} volume move shop:data m": "m1",
        "events --machine=m": "--machine=m1",
        "machine show x": "x",
        f"--host unix:{house.folder}/none.sock machine show m": "m",
        "--user root machine show m": "m",
    }
    found = dict(zip(expected, house.complete(expected), strict=True))
    assert found == expected, found
    assert not os.path.exists(os.path.join(house.folder, "ran"))


def owners_are_kept_apart(house):
    """One tenant neither sees nor changes what another has; who did what is on record."""
    house.martlet("store", "user", "add", "root:secret")
    house.martlet("store", "user", "grant-role", "root", "root")
    for tenant in ("shop", "mail"):
        house.martlet("role", "add", tenant, "--units-of", tenant)
        house.martlet("compose", "confine", tenant, "--off", "--yes")
        house.martlet("user", "add", f"{tenant}-dev:pw")
        house.martlet("store", "user", "grant-role", f"{tenant}-dev", tenant)
    house.martlet("store", "auth", "enable")

    def tenant(name):
        return {"MARTLET_HOST": house.host, "MARTLET_USER": f"{name}-dev:pw", "MARTLET_NAMESPACE": name}
    web = house.write("web.service", WEB + "[X-Martlet]\nConflicts=web*\n")
    for name in ("shop", "mail"):
        house.martlet("unit", "start", web, "--no-block", **tenant(name))
        assert f"{name}:web.service" in house.martlet("unit", "list-files", **tenant(name))
    assert "mail" not in house.martlet("unit", "list-files", **tenant("shop"))
    assert "ExecStart" in house.martlet("unit", "cat", "web", **tenant("shop"))
    no = "may not (read|write)"
    for words in (["list"], ["cat", "mail:web"], ["stop", "mail:web"], ["destroy", "mail:web", "--yes"]):
        house.refused(no, "unit", *words, **{**tenant("shop"), "MARTLET_NAMESPACE": "mail"})
    house.refused(no, "unit", "apply", "-f", house.write("mail:web.service", WEB), **tenant("shop"))
    listed = house.martlet("unit", "list", **{**tenant("shop"), "MARTLET_NAMESPACE": ""})
    assert "shop:web.service" in listed and "mail" not in listed
    # Both want no other 'web' beside them: each means their own.
    house.join("m1", "1" * 32)
    for name in ("shop", "mail"):
        until("it is placed", lambda: b"" != work(house, f"{name}:web.service"))
        house.report(f"{name}:web.service", "m1", "active")
        assert "m1" in house.martlet("unit", "list", **tenant(name))
    for name in ("shop", "mail"):
        house.martlet("unit", "update", "web", "--file", house.write("new.service", WEB), "--no-block", **tenant(name))
        until("it is listed", lambda: f"{name}:web.service" in house.martlet("rollout", **tenant(name)))
    outside = {**tenant("shop"), "MARTLET_NAMESPACE": ""}
    house.martlet("rollout", "pause", "shop:web", **outside)
    house.refused("may not read", "rollout", "pause", "mail:web", **outside)
    listed = json.loads(house.martlet("rollout", "--json", **tenant("shop")))
    assert [(row["name"], row["state"]) for row in listed["rollouts"]] == [("shop:web.service", "paused")], listed
    assert listed["denied"] == ["os", "cloud-config"], listed
    assert house.complete(["rollout resume "], **tenant("shop")) == ["shop:web.service"]
    house.martlet("unit", "stop", "web", "--no-block", **tenant("shop"))
    # A full name needs no default namespace.
    house.martlet("unit", "destroy", "mail:web", "--yes", "--no-block", **{**tenant("mail"), "MARTLET_NAMESPACE": ""})

    def is_logged(pattern):
        with open(house.log) as log:
            return re.search(f"audit: 'shop-dev' from .*{pattern}", log.read())

    for pattern in (r"txn .*write .*shop:web\.service.*: done", r"mail:web\.service.*: refused"):
        until(f"'{pattern}' is logged", lambda: is_logged(pattern))


def work(house, unit):
    with house.client() as client:
        pairs = client.range(f"\0work/m1/{unit}".encode()).kvs
        return pairs[0].value if pairs else b""


def nobody_breaks_it(house):
    big = house.write("big.service", WEB + "# " + "x" * (10 << 20))
    house.refused("larger than 256 KiB", "unit", "start", big)
    house.refused("invalid unit name", "unit", "start", "..")
    house.refused("unit 'x.service' not found", "unit", "start", "../../x")
    typo = house.write("typo.service", WEB + "[X-Martlet]\nMemry=1G\n")
    house.refused("line 4.*unknown option 'Memry'.*did you mean 'Memory'", "unit", "start", typo)
    hidden = house.write("hidden.service", "[Service]\nExecStart=/bin/true\r[X-Martlet]\rMemry=1G\n")
    house.refused("Memry", "unit", "start", hidden)
    house.join("m1", "1" * 32)
    house.refused("at most 256 labels", "machine", "label", "m1", *(f"l{number}=x" for number in range(300)))
    # A machine that says of itself whatever it likes: units still find their way.
    record = scheduler.MachineRecord(id="2" * 32, address="10.0.0.8", cpu=4_000_000_000, memory=1 << 62)
    for number in range(20_000):
        record.labels.add(name=f"l{number}", value="x")
    with house.client() as client:
        client.put(b"\0machines/liar", record.SerializeToString())
        client.put(b"\0units/../../x", scheduler.UnitWish(text=WEB, target=2).SerializeToString())
    web = house.write("web.service", WEB + "[X-Martlet]\nMachineMetadata=zone=north\n")
    house.martlet("unit", "start", web, "--no-block")
    until("it is placed", lambda: work(house, "web.service"))
    assert not work(house, "../../x")


@contextlib.contextmanager
def new_house():
    with tempfile.TemporaryDirectory(prefix="martlet-units-") as folder:
        house = House(folder)
        try:
            yield house
        finally:
            house.end()


def main():
    tests = [old_tools_go_on, folders_are_applied, bash_completes_names, owners_are_kept_apart, nobody_breaks_it]
    sys.exit(run_tests(select(tests, sys.argv[2:]), fixture=new_house))


main()
