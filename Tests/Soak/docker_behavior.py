"""Docker Compose still gives the recorded answers to the cases of Tests/Cases/docker. MARTLET_REWRITE=1 records them.

The Docker host is the node n1, so the engine and its socket exist only in that node's namespaces.
"""

import json
import os

from behavior_cases import compare, record, recorded
from behavior_run import Run, push_images
from container_images import REGISTRY, serve_registry
from image_nodes import main, node, rig, write
from nodes import cached, copy_folder

# Only this folder of a node is not an overlay, on which Docker would copy every image for every container.
ENGINE = {"data-root": "/var/lib/martlet/docker", "insecure-registries": [REGISTRY], "features": {"cdi": True}}


class DockerRun(Run):
    def compose(self, *words):
        program = "/opt/compose/usr/libexec/docker/cli-plugins/docker-compose"
        return node("n1", "env", "COMPOSE_BAKE=false", program, "-f", f"/opt/{self.project}/compose.yaml", *words)

    def up(self):
        copy_folder(self.folder, "n1", f"/opt/{self.project}")
        self.compose("up", "--detach", "--quiet-pull")

    def down(self):
        self.compose("down", "--volumes")

    def machines(self):
        return {}

    def state(self, service):
        row = json.loads(self.compose("ps", "--all", "--format=json", service).stdout)
        return row["Health"] if row["State"] == "running" else row["State"]


def setup():
    rig("down")
    rig("up", "1", "--root", f"{cached('docker_root')}/root")
    copy_folder(cached("newest_docker_compose"), "n1", "/opt/compose")
    write("n1", "/etc/docker/daemon.json", json.dumps(ENGINE))
    node("n1", "mkdir", "/run/cdi")
    node("n1", "systemctl", "restart", "docker")
    serve_registry()
    push_images()


def check(project):
    answers = DockerRun(project).answers()
    if os.environ.get("MARTLET_REWRITE"):
        record(project, answers)
    compare(answers, recorded(project))


def test_process():
    check("process")


def test_storage():
    check("storage")


def test_names():
    check("names")


def test_networks():
    with DockerRun("neighbour").running():
        check("networks")


def test_lifecycle():
    check("lifecycle")


def test_machine():
    check("machine")


def test_differences():
    check("differences")


main(__doc__, globals(), setup)
