"""Times the sample application on three rig nodes, under Martlet and under Docker Swarm.

Both get Tests/Application/compose.yaml, twice on new nodes. First it has images that every node has pulled before.
The database is on n1, and the cache on another node, which is crashed. Then it has its `build` sections, and is
deployed again without a change and with one.
"""

import argparse
import contextlib
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any, Protocol

import yaml  # type: ignore[import-untyped]
from harness import ROOT, built_programs, until

APPLICATION = ROOT / "Tests" / "Application"
REGISTRY = "10.99.0.254:5000"
ADDRESSES = {"n1": "10.99.0.1", "n2": "10.99.0.2", "n3": "10.99.0.3"}
CACHE_NODES = ("n2", "n3")
# Seconds between two questions to a cluster. A shorter pause would take the processors from it.
PAUSE = 0.25
# Runs in a web container until a request has reached both the database and the cache.
PROBE = """
import json, time, urllib.request, uuid
deadline = time.monotonic() + 120
while time.monotonic() < deadline:
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:8080/rows/{uuid.uuid4()}", b"", timeout=2) as answer:
            if json.load(answer)["visits"]:
                break
    except OSError:
        pass
    time.sleep(0.05)
else:
    raise SystemExit("the application does not answer")
"""
# Runs in a container beside the web tier, and logs the time and the answer of each request. A failed one has null.
CLIENT = """
import json, random, socket, time, urllib.request
with open("/tmp/answers", "w", buffering=1) as log:
    while True:
        try:
            address = random.choice(socket.gethostbyname_ex("web")[2])
            with urllib.request.urlopen(f"http://{address}:8080/", timeout=2) as answer:
                greeting = json.load(answer)
        except Exception:
            greeting = None
        print(json.dumps([time.time(), greeting]), file=log)
        time.sleep(0.05)
"""
# The line of images/web/server.py that is changed. Each new replica has its own greeting.
OLD_GREETING = "Hello from the shop"
CHANGE = (f'"{OLD_GREETING}"', '"Welcome from " + os.urandom(8).hex()')
FAILURES = "a changed line, failed requests"

Project = dict[str, Any]


def run(*words: object) -> str:
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(map(str, words))}: code {done.returncode}: {done.stdout}{done.stderr}")
    return done.stdout


def rig(*words: object) -> str:
    return run(ROOT / "compose" / "rig", *words)


def write(node: str, path: str, text: str) -> None:
    rig("exec", node, "sh", "-c", 'printf %s "$2" >"$1"', "sh", path, text)


def sample_project() -> Project:
    project: Project = yaml.safe_load((APPLICATION / "compose.yaml").read_text())
    services = project["services"]
    # These two only serve the tests' ledger.
    del services["invoices"], services["seed"]
    for service in services.values():
        service["image"] = f"{REGISTRY}/shop/{service.pop('build')['target']}:1"
    for name, constraint in (("db", "node.hostname == n1"), ("cache", "node.labels.cache == yes")):
        services[name].setdefault("deploy", {})["placement"] = {"constraints": [constraint]}
    # The image of push.py would keep its data in a volume.
    services["cache"]["command"] = ["redis-server", "--protected-mode", "no"]
    # The rig has no CA, and Swarm no ingress.
    del services["web"]["x-martlet"]
    return project


def built_project() -> Project:
    """The whole application with its `build` sections, and a container for CLIENT."""
    project: Project = yaml.safe_load((APPLICATION / "compose.yaml").read_text())
    project["services"]["web"]["deploy"]["update_config"] = {"order": "start-first"}
    project["services"]["client"] = {
        "image": f"{REGISTRY}/shop/web:1",
        "restart": "always",
        "deploy": {"placement": {"constraints": ["node.hostname == n1"]}},
    }
    return project


class System(Protocol):
    name: str
    # The nodes' command for containers.
    engine: str

    def boot(self, folder: pathlib.Path) -> None:
        """Starts an empty cluster, with the label 'cache' on CACHE_NODES."""

    def prepare(self, project: Project) -> None:
        """Writes the project's files."""

    def up(self) -> None:
        """Returns when the system calls the project healthy."""

    def take_sources(self, folder: pathlib.Path) -> None:
        """Puts the build context where the system builds."""

    def build_and_up(self, changed: str | None = None) -> None:
        """Builds all images, or at least that of one service, and deploys them."""

    def await_update(self) -> None:
        """Returns when the system has ended the update of the web tier."""


class Martlet:
    name, engine = "Martlet", "podman"

    def __init__(self, image: str) -> None:
        self.image, self.folder, self.program = image, pathlib.Path(), built_programs() / "martlet"

    def martlet(self, *words: object) -> str:
        return rig("outside", self.program, "--config", self.folder / "cluster" / "config", *words)

    def boot(self, folder: pathlib.Path) -> None:
        self.folder = folder
        members = [f"--member={name}={address}" for name, address in ADDRESSES.items()]
        run(self.program, "cluster", "init", folder / "cluster", *members, "--no-install")
        config = folder / "cluster" / "member.yaml"
        registries = f'  registries: [{{host: "{REGISTRY}", insecure: true}}]\n'
        config.write_text(config.read_text().replace("\nmartlet:\n", f"\nmartlet:\n{registries}"))
        rig("up", len(ADDRESSES), "--image", self.image, "--config", config)

        def online() -> int:
            return sum(row["there"] for row in json.loads(self.martlet("machine", "list", "--json")))

        until("all machines are online", lambda: online() == len(ADDRESSES), retry_on=(RuntimeError,))
        until("the cluster is healthy", lambda: self.martlet("health"), retry_on=(RuntimeError,))
        for node in CACHE_NODES:
            self.martlet("machine", "label", node, "cache=yes")

    def prepare(self, project: Project) -> None:
        (self.folder / "compose.yaml").write_text(yaml.safe_dump(project))
        (self.folder / "db-password.txt").write_text("secret\n")

    def up(self) -> None:
        self.martlet("compose", "up", "-f", self.folder / "compose.yaml")

    def take_sources(self, folder: pathlib.Path) -> None:
        shutil.copytree(folder, self.folder / "images", dirs_exist_ok=True)
        # The rig's folder can hold an overlay, and is deleted with the nodes.
        store, settings = pathlib.Path(os.environ["MARTLET_RIG"], "builder"), self.folder / "storage.conf"
        settings.write_text(f'[storage]\ndriver = "overlay"\ngraphroot = "{store}/graph"\nrunroot = "{store}/run"\n')
        os.environ.update(
            CONTAINERS_STORAGE_CONF=str(settings), MARTLET_BUILDER="buildah", XDG_CACHE_HOME=str(self.folder / "cache")
        )

    def build_and_up(self, changed: str | None = None) -> None:
        self.up()

    def await_update(self) -> None:
        """`up` has waited for it."""


class Swarm:
    name, engine = "Docker Swarm", "docker"

    def __init__(self, root: str) -> None:
        self.root = root
        # The target of each service that is built.
        self.targets: dict[str, str] = {}

    def docker(self, *words: object) -> str:
        return rig("exec", "n1", "docker", *words)

    def boot(self, folder: pathlib.Path) -> None:
        rig("up", len(ADDRESSES), "--root", self.root)
        # Only this folder of a node is not an overlay, on which Docker would copy every image for every container.
        settings = json.dumps({"data-root": "/var/lib/martlet/docker", "insecure-registries": [REGISTRY]})
        for node in ADDRESSES:
            write(node, "/etc/docker/daemon.json", settings)
            rig("exec", node, "systemctl", "restart", "docker")
        self.docker("swarm", "init", "--advertise-addr", ADDRESSES["n1"])
        token = self.docker("swarm", "join-token", "--quiet", "manager").strip()
        for node in CACHE_NODES:
            rig("exec", node, "docker", "swarm", "join", "--token", token, ADDRESSES["n1"])
            self.docker("node", "update", "--label-add", "cache=yes", node)

    def prepare(self, project: Project) -> None:
        del project["name"]
        self.targets = {}
        for name, service in project["services"].items():
            if "build" in service:
                self.targets[name] = service.pop("build")["target"]
                service["image"] = f"{REGISTRY}/built/{self.targets[name]}"
            # Swarm has no order of starts. Its service addresses need IPVS, which the host's kernel may lack.
            service.pop("depends_on", None)
            service.setdefault("deploy", {})["endpoint_mode"] = "dnsrr"
            if "schedule" in service.pop("x-martlet", {}) or service.get("restart") == "no":
                service["deploy"]["replicas"] = 0
        write("n1", "/opt/compose.yaml", yaml.safe_dump(project))
        write("n1", "/opt/db-password.txt", "secret\n")

    def up(self) -> None:
        # Docker's own wait adds 5 s for each service. A task counts as running once it is healthy.
        self.docker("stack", "deploy", "--detach", "--compose-file", "/opt/compose.yaml", "shop")

        def is_running() -> bool:
            counts = [text.split("/") for text in self.docker("service", "ls", "--format", "{{.Replicas}}").split()]
            return all(running == wanted for running, wanted in counts)

        until("all tasks run", is_running, pause=PAUSE)

    def take_sources(self, folder: pathlib.Path) -> None:
        archive = subprocess.check_output(["tar", "--create", "--directory", folder, "."])
        script = "mkdir -p /opt/images && tar --extract --directory /opt/images"
        subprocess.run([ROOT / "compose" / "rig", "exec", "n1", "sh", "-c", script], input=archive, check=True)

    def build_and_up(self, changed: str | None = None) -> None:
        for target in [self.targets[changed]] if changed else sorted(set(self.targets.values())):
            self.docker("build", "--target", target, "--tag", f"{REGISTRY}/built/{target}", "/opt/images")
            self.docker("push", f"{REGISTRY}/built/{target}")
        self.up()

    def await_update(self) -> None:
        state = ("service", "inspect", "--format", "{{json .UpdateStatus}}", "shop_web")
        until("the update has ended", lambda: '"completed"' in self.docker(*state), pause=PAUSE)


def containers(system: System, service: str, nodes: list[str]) -> list[tuple[str, str]]:
    """The node and the name of each running container of a service."""
    listed = {node: rig("exec", node, system.engine, "ps", "--format", "{{.Names}}").split() for node in nodes}
    return [(node, name) for node in nodes for name in listed[node] if name.startswith(f"shop_{service}")]


def probe(system: System, node: str, container: str) -> None:
    rig("exec", node, system.engine, "exec", container, "python3", "-c", PROBE)


def cache_images(system: System, project: Project, layers: str, folder: pathlib.Path) -> None:
    rig("spawn", ROOT / "compose" / "parts" / "images" / "registry.py", "serve", REGISTRY, folder / "registry")
    push = ("outside", sys.executable, APPLICATION / "push.py", REGISTRY, layers)
    until("the registry has the images", lambda: rig(*push) == "", retry_on=(RuntimeError,))
    for node in ADDRESSES:
        for image in sorted({service["image"] for service in project["services"].values() if "image" in service}):
            rig("exec", node, system.engine, "pull", "--quiet", image)


def time_up(system: System) -> dict[str, float]:
    began = time.monotonic()
    system.up()
    probe(system, *containers(system, "web", list(ADDRESSES))[0])
    return {"up, until it is healthy and answers": time.monotonic() - began}


def time_crash(system: System, replicas: int) -> dict[str, float]:
    [(victim, _)] = containers(system, "cache", list(CACHE_NODES))
    survivors = [node for node in ADDRESSES if node != victim]
    before = containers(system, "web", survivors)
    began = time.monotonic()
    rig("crash", victim)
    probe(system, *before[0])
    answering = time.monotonic() - began
    until("web has its replicas", lambda: len(containers(system, "web", survivors)) == replicas, pause=PAUSE)
    for place in set(containers(system, "web", survivors)) - set(before):
        probe(system, *place)
    return {
        "a crash, until web and cache answer": answering,
        "a crash, until every replica answers": time.monotonic() - began,
    }


def time_unchanged(system: System) -> dict[str, float]:
    began = time.monotonic()
    system.build_and_up()
    return {"up without a change": time.monotonic() - began}


def time_change(system: System, sources: pathlib.Path, replicas: int) -> dict[str, float]:
    """The change has arrived when so many new replicas have answered, and no old one does any more."""
    [(node, client)] = containers(system, "client", ["n1"])

    def answers() -> list[tuple[float, str | None]]:
        lines = rig("exec", node, system.engine, "exec", client, "cat", "/tmp/answers").split("\n")[:-1]
        return [tuple(json.loads(line)) for line in lines]

    def arrivals() -> list[float]:
        first = {text: at for at, text in reversed(answers()) if text not in (None, OLD_GREETING)}
        return sorted(first.values())

    rig("exec", node, system.engine, "exec", "--detach", client, "python3", "-c", CLIENT)
    until("the client is answered", lambda: any(text for _, text in answers()), retry_on=(RuntimeError,))
    code = sources / "web" / "server.py"
    code.write_text(code.read_text().replace(*CHANGE))
    system.take_sources(sources)
    began = time.time()
    system.build_and_up("web")
    # These questions are rare, to leave the processors to the update. The client's log has the times.
    until("each new replica has answered", lambda: len(arrivals()) >= replicas, patience=300, pause=2)
    system.await_update()
    until("the old replicas are gone", lambda: len(containers(system, "web", list(ADDRESSES))) == replicas)
    log = [(at, text) for at, text in answers() if at >= began]
    ended = max([arrivals()[replicas - 1]] + [at for at, text in log if text == OLD_GREETING])
    return {"a changed line, until all serve it": ended - began, FAILURES: sum(text is None for _, text in log)}


@contextlib.contextmanager
def new_nodes(system: System, project: Project, layers: str) -> Iterator[pathlib.Path]:
    with tempfile.TemporaryDirectory(prefix="martlet-compose-") as name:
        try:
            rig("down")
            system.boot(pathlib.Path(name))
            cache_images(system, project, layers, pathlib.Path(name))
            system.prepare(project)
            yield pathlib.Path(name)
        finally:
            rig("down")


def measure_start(system: System, layers: str, crashes: bool) -> dict[str, float]:
    project = sample_project()
    with new_nodes(system, project, layers):
        replicas = project["services"]["web"]["deploy"]["replicas"]
        return time_up(system) | (time_crash(system, replicas) if crashes else {})


def measure_changes(system: System, layers: str) -> dict[str, float]:
    project = built_project()
    with new_nodes(system, project, layers) as folder:
        sources = folder / "sources"
        shutil.copytree(APPLICATION / "images", sources, ignore=shutil.ignore_patterns("base", "__pycache__"))
        shutil.copytree(layers, sources / "base")
        system.take_sources(sources)
        system.build_and_up()
        return time_unchanged(system) | time_change(system, sources, project["services"]["web"]["deploy"]["replicas"])


def summary(title: str, values: list[float]) -> str:
    if title == FAILURES:
        return f"{sum(values)} (sum of {', '.join(map(str, values))})"
    return f"{statistics.median(values):.1f} s (median of {', '.join(f'{seconds:.1f}' for seconds in values)})"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, required=True)
    parser.add_argument("--layers", required=True, help="the folder that Tests/Application/layers prints")
    parser.add_argument("--image", help="Martlet's disk image")
    parser.add_argument("--docker-root", help="the tree of compose/os/docker-root")
    parser.add_argument("--no-crash", action="store_true", help="time only the deployments")
    flags = parser.parse_args()
    systems: list[System] = [Martlet(flags.image)] if flags.image else []
    systems += [Swarm(flags.docker_root)] if flags.docker_root else []
    figures: dict[tuple[str, str], list[float]] = {}
    for _ in range(flags.rounds):
        for system in systems:
            found = measure_start(system, flags.layers, not flags.no_crash) | measure_changes(system, flags.layers)
            for title, value in found.items():
                figures.setdefault((title, system.name), []).append(value)
    for (title, name), values in sorted(figures.items()):
        print(f"{title}: {name} {summary(title, values)}")


if __name__ == "__main__":
    try:
        main()
    except (AssertionError, RuntimeError) as error:
        sys.exit(f"compose_figures: {error}")
