"""Runs a project of Tests/Cases/docker on the rig, and collects the answers to its cases."""

import contextlib
import functools
import io
import json
import shlex
import shutil
import sys
import tarfile

import behavior_images
from behavior_cases import CASES, cases, printed
from container_images import REGISTRY
from nodes import node, rig, until, write
from releases import FOLDER

# The probes that mount it write here.
OUT = "/srv/cases"
# A stand-in for a graphics card.
CARD = {"name": "first", "containerEdits": {"env": ["CARD=first"]}}
CDI_FILE = json.dumps({"cdiVersion": "0.5.0", "kind": "example.test/card", "devices": [CARD]})


def push_images():
    rig("outside", sys.executable, behavior_images.__file__)


def prepare(project):
    """Returns a copy of the project's folder, with what depends on this host."""
    folder = shutil.copytree(CASES / project, FOLDER / "projects" / project)
    with open(folder / ".env", "a") as file:
        file.write(f"REGISTRY={REGISTRY}\n")
    for dockerfile in folder.glob("*/Dockerfile"):
        with tarfile.open(fileobj=io.BytesIO(behavior_images.root())) as tar:
            tar.extractall(dockerfile.parent / "root")
    return folder


class Run:
    """One project under one engine. A subclass has `compose`, `up`, `down`, `machines` and `state`."""

    nodes = ("n1",)

    def __init__(self, project):
        self.project, self.folder, self.places = project, prepare(project), {}

    @functools.cached_property
    def cases(self):
        return cases(self.project)

    @contextlib.contextmanager
    def running(self):
        """For a project without cases."""
        try:
            self.up()
            yield
        finally:
            self.down()

    def answers(self):
        for name in self.nodes:
            node(name, "sh", "-c", f"rm -rf {OUT} && mkdir -m 777 {OUT}")
            write(name, "/run/cdi/card.json", CDI_FILE)
        try:
            self.up()
            self.places = self.machines()
            found = self.printed_answers() | self.ask(lambda place: place not in ("inside", "stopped"))
        finally:
            self.down()
        return found | self.ask(lambda place: place == "stopped")

    def printed_answers(self):
        names, found = {case.name for case in self.cases if case.place == "inside"}, {}

        def are_complete():
            found.update(printed(self.compose("logs", "--tail", "all").stdout))
            return names <= found.keys()

        # The comparison names the answers that are missing.
        with contextlib.suppress(AssertionError):
            until("the probes have answered", are_complete, 180)
        return found

    def ask(self, is_due):
        due = [case for case in self.cases if is_due(case.place)]
        return {case.name: " ".join(getattr(self, f"ask_{case.place}")(case).split()) for case in due}

    def machine(self, service):
        return self.places.get(service, self.nodes[0])

    def shell(self, service, script):
        return node(self.machine(service), "bash", "-c", script, check=False).stdout

    def listing(self, service):
        labels = {"project": self.project, "service": service}
        return "docker ps -q" + "".join(f" --filter label=com.docker.compose.{k}={v}" for k, v in labels.items())

    def ask_machine(self, case):
        found = f"container=$({self.listing(case.service)}); " if "$container" in case.script else ""
        return self.shell(case.service, found + case.script)

    ask_stopped = ask_machine

    def ask_outside(self, case):
        address = f"10.99.0.{self.machine(case.service)[1:]}"
        published = self.shell(case.service, f"docker port $({self.listing(case.service)} | head -n 1) 80")
        variables = [f"address={address}", f"port={published.rpartition(':')[2].strip()}"]
        return rig("outside", "env", *variables, "sh", "-c", case.script, check=False).stdout

    def ask_containers(self, case):
        command = shlex.split(self.listing(case.service))
        return str(sum(len(node(name, *command).stdout.split()) for name in self.nodes))

    def ask_exit(self, case):
        def starts():
            return self.shell(case.service, f"cat {OUT}/{case.service}").split().count("start")

        def outcome():
            if starts() > before:
                return "starts again"
            return self.state(case.service) == "exited" and "stays ended"

        before = until(f"'{case.service}' has started", starts)
        self.shell(case.service, f"echo {case.script} >{OUT}/{case.service}.exit")
        return until(f"'{case.service}' has ended or started again", outcome)

    def ask_health(self, case):
        until(f"'{case.service}' is healthy", lambda: self.state(case.service) == "healthy")
        self.shell(case.service, case.script)
        with contextlib.suppress(AssertionError):
            until(f"'{case.service}' is unhealthy", lambda: self.state(case.service) != "healthy")
        return f"healthy, then {self.state(case.service)}"
