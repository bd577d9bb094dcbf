"""A small Compose project, deployed with the commands of 3a990213 and checked with any later release.

`web` is on n1 and has the domains, and `db` is on n2. Each has a volume with a standby copy, and in it a note that
tells the copies apart. The image is Tests/Compatibility/file_server.c. `run` is the CLI of one release.
"""

import json
import re
import subprocess

import acme
from container_images import image_archive
from nodes import node, until
from released_disks import FIXTURES
from releases import FOLDER, query, sh
from volume_copies import VOLUMES

FILE = FOLDER / "shop" / "compose.yaml"
SERVICES = {"web": "n1", "db": "n2"}
DOMAINS = ["ordered.test", "own.test"]
PASSWORD, GREETING = "correct-horse-battery-staple", "Hello from the shop"

PROJECT = """\
name: shop
x-server: &server
  image: files:{version}
  stop_grace_period: 0s
  secrets: [password]
  configs: [greeting]
services:
  web:
    <<: *server
    volumes: [web:/data]
    x-martlet: {{port: 8080, domains: {domains}}}
  db:
    <<: *server
    volumes: [db:/data]
    x-martlet: {{port: 8080}}
volumes:
  web: &volume {volume}
  db: *volume
secrets:
  password: {{file: password.txt}}
configs:
  greeting: {{content: {greeting}}}
"""


def build_image(name, source, files, **settings):
    """An archive in the format of `docker save`. `files` has texts by their names, and `source` becomes /serve."""
    folder = FOLDER / name.replace(":", "-")
    (folder / "root").mkdir(parents=True)
    for file, text in files.items():
        (folder / "root" / file).write_text(text)
    options = ["-Os", "-static", "-nostdlib", "-fno-stack-protector", "-s", "-Wall", "-Werror"]
    subprocess.run(["cc", *options, "-o", folder / "root" / "serve", FIXTURES / source], check=True)
    layer = subprocess.check_output(["tar", "--numeric-owner", "-c", "-C", folder / "root", "."])
    return image_archive(name, layer, **settings)


def push(run, version):
    """Pushes files:VERSION, which has that text in /version."""
    run("image", "push", build_image(f"files:{version}", "file_server.c", {"version": version}, Cmd=["/serve"]))


def compose_up(run, *services, version="1", password=PASSWORD, has_standby=True):
    volume = {"x-martlet": {"standby": "1h pause=1m"}} if has_standby else {}
    FILE.parent.mkdir(exist_ok=True)
    FILE.write_text(PROJECT.format(version=version, domains=DOMAINS, volume=json.dumps(volume), greeting=GREETING))
    FILE.with_name("password.txt").write_text(password)
    return run("compose", "-f", FILE, "up", *services)


def assert_next_up_keeps_images_and_data(run, note):
    """After 3a990213, the first `up` of this release adds Docker's defaults, and the second changes nothing."""
    changes = json.loads(compose_up(run, "--json").stdout)["changes"]
    assert {row["service"] for row in changes} == set(SERVICES), changes
    for row in changes:
        assert "Sysctl" in row["changes"] and row["image"].split("@")[1] == row["previous_image"].split("@")[1], row
        await_service(row["service"], note)
    assert "nothing to change" in compose_up(run).stdout


def deploy(run, machines):
    """The standby copies get the note "copied"."""
    push(run, "1")
    for service, home in SERVICES.items():
        others = [name for name in machines if name != home]
        run("machine", "cordon", *others)
        compose_up(run, service, has_standby=False)
        run("machine", "uncordon", *others)
    write_notes("copied")
    compose_up(run)
    until("both volumes have a standby copy", lambda: sum(row["state"] == "standby" for row in volumes(run)) == 2)


def volume(service):
    return f"shop:shop_{service}"


def volumes(run):
    return json.loads(run("volume", "list", "--json", code=None).stdout or "[]")


def copies(run, service):
    """The machines that have the service's volume, each with the state of its copy."""
    return sorted((row["machine"], row["state"]) for row in volumes(run) if row["name"] == f"shop_{service}")


def write_notes(text, homes=SERVICES):
    for service, home in homes.items():
        sh(home, f"printf '{service} {text}' >{VOLUMES}/shop_{service}/_data/note")


def await_file(service, path, text, machine="n1", project="shop"):
    """Asks the service by its name, through the container network."""
    words = ["curl", "--silent", "--max-time", "4", f"http://{service}.{project}.svc.martlet:8080{path}"]
    until(f"'{service}' has '{text}' in {path}", lambda: node(machine, *words, check=False).stdout == text)


def await_service(service, note, version="1", password=PASSWORD, machine="n1"):
    files = {"/data/note": f"{service} {note}", "/version": version, "/run/secrets/password": password}
    for path, text in {**files, "/greeting": GREETING}.items():
        await_file(service, path, text, machine)


def certificate(domain, address="10.99.0.1"):
    """The certificate with which the ingress there serves the greeting of `web`."""

    def question():
        answer = acme.curl(f"https://{domain}/greeting", address, "--write-out", "%{certs}", ca=None).stdout
        return answer.startswith(GREETING) and re.search("-----BEGIN.*?-----END", answer, re.DOTALL)[0]

    return until(f"'{domain}' is served at {address}", question)


def addresses():
    """The addresses that the network has given to the services and their containers."""
    rows = {service: query("service", "show", f"shop:{service}") or {} for service in SERVICES}
    return {
        service: [row.get("address"), *(instance["container_address"] for instance in row.get("instances", []))]
        for service, row in rows.items()
    }


def states(run):
    """The phase of the project, and the state and the machines of each service."""
    answer = json.loads(run("compose", "ps", "-p", "shop", "--json", code=None).stdout or "{}")
    return answer.get("phase"), {row["service"]: [row["state"], *row["machines"]] for row in answer.get("services", [])}


def await_health(run, homes=SERVICES):
    healthy = {service: ["healthy", home] for service, home in homes.items()}
    until(f"the project is healthy on {homes}", lambda: states(run) == ("deployed", healthy))
