"""The projects of Tests/Cases/docker do under `martlet compose up` what they do under Docker Compose."""

import json

from behavior_cases import compare, recorded
from behavior_run import OUT, Run, push_images
from clusters import TWO_WITH_REGISTRY
from image_nodes import main, node, slow
from releases import martlet


class MartletRun(Run):
    nodes = ("n1", "n2")
    messages = ""

    def compose(self, *words):
        return martlet("compose", "-f", self.folder / "compose.yaml", *words)

    def up(self):
        self.messages = self.compose("up").stderr

    def down(self):
        self.compose("down", "--volumes", "--yes")

    def rows(self):
        return {row["service"]: row for row in json.loads(self.compose("ps", "--json").stdout)["services"]}

    def machines(self):
        return {service: row["machines"][0] for service, row in self.rows().items() if row["machines"]}

    def state(self, service):
        row = self.rows()[service]
        return "exited" if row["state"] == "exited" else "healthy" if row["healthy"] else "unhealthy"


def check(project):
    run = MartletRun(project)
    known = [case for case in run.cases if case.differs is not None]
    compare(run.answers(), recorded(project) | {case.name: case.differs for case in known})
    unannounced = [case.name for case in known if case.warning not in run.messages]
    assert not unannounced, (unannounced, run.messages)


def test_process():
    check("process")


def test_storage():
    check("storage")


def test_names():
    check("names")


@slow
def test_networks():
    with MartletRun("neighbour").running():
        check("networks")


@slow
def test_lifecycle():
    check("lifecycle")


@slow
def test_machine():
    check("machine")


@slow
def test_differences():
    check("differences")


def setup():
    push_images()


def cleanup():
    for name in MartletRun.nodes:
        node(name, "rm", "-rf", OUT, "/run/cdi", "/var/host")


main(__doc__, globals(), setup, cluster=TWO_WITH_REGISTRY, cleanup=cleanup)
