"""The project of year.py, in a Git repository with two checkouts.

`web` is built from the checkout and has the front page. `book` has the rows, `admin` a domain that only one network may
reach, and `broker` a public port. `api` and the workers are idle.
"""

import dataclasses
import json
import pathlib
import shutil
import subprocess

from container_images import registry
from image_archives import pack
from nodes import ROOT
from releases import FOLDER, martlet

REPLICAS = {"web": 2, "api": 3}
NAMED = ["web", "api", "book", "admin", "broker"]
BOOK = ROOT / "Tests" / "Rig" / "book"
DOCKERFILE = (BOOK / "Dockerfile").read_text() + "COPY release /\n"


def push_image():
    """box:1 answers as Tests/Rig/book does."""
    files = registry.root_file_system(["sh", "sleep"], {"bin/serve": (BOOK / "serve").read_bytes()})
    command = ["/bin/busybox", "nc", "-ll", "-p", "8080", "-e", "/bin/sh", "/bin/serve"]
    martlet("image", "push", pack("box:1", "box", *registry.image(files, {"Env": ["PATH=/bin"], "Cmd": command}))[0])


@dataclasses.dataclass
class Protections:
    """What the newest commit and its `.env` ask for."""

    key: int = 1
    has_standby: bool = False
    kept_backups: int = 3
    is_admin_closed: bool = False


def compose_file(protections, editions):
    """`editions` has a number for each worker."""
    server = {"image": "box:1", "init": True, "expose": [8080], "environment": {"EPOCH": "${EPOCH}"}}
    idle = server | {"command": ["sleep", "infinity"], "expose": [], "restart": "always"}
    admin = {"domain": "admin.${DOMAIN}"} | ({"allow": ["192.0.2.0/24"]} if protections.is_admin_closed else {})
    services = {
        "web": {"build": ".", "init": True, "expose": [8080], "env_file": ".env", "scale": REPLICAS["web"]}
        | {"x-martlet": {"domains": ["${DOMAIN}"]}},
        "api": idle | {"scale": REPLICAS["api"]},
        "book": server | {"volumes": ["rows:/data"], "x-martlet": {"domains": ["book.${DOMAIN}"]}},
        "admin": server | {"x-martlet": {"domains": [admin]}},
        "broker": server | {"ports": ["${PORT}:8080"]},
    }
    for number, edition in enumerate(editions):
        services[f"worker{number}"] = idle | {"environment": {"EPOCH": "${EPOCH}", "EDITION": str(edition)}}
    rows = {"backup": {"keep": protections.kept_backups}} | ({"standby": "30s"} if protections.has_standby else {})
    return json.dumps({"name": "year", "services": services, "volumes": {"rows": {"x-martlet": rows}}}, indent=1)


@dataclasses.dataclass
class Checkout:
    folder: pathlib.Path

    def git(self, *words):
        identity = ["-c", "user.name=test", "-c", "user.email=test@example.org"]
        subprocess.run(["git", *identity, "-C", self.folder, *words], check=True, capture_output=True)

    def compose(self, *words, code=0):
        return martlet("compose", "-f", self.folder / "compose.yaml", *words, code=code)

    def commit(self, files, variables):
        """The variables go into `.env`, which Git ignores."""
        for name, text in files.items():
            (self.folder / name).write_text(text)
        self.write_variables(variables)
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message", "a release")

    def write_variables(self, variables, name=".env"):
        (self.folder / name).write_text("".join(f"{key}={value}\n" for key, value in variables.items()))

    def pull(self, other):
        self.git("pull", "--ff-only", other.folder, "main")


def checkouts():
    first, second = Checkout(FOLDER / "first"), Checkout(FOLDER / "second")
    first.folder.mkdir()
    first.git("init", "--initial-branch=main")
    for path in (registry.BUSYBOX, BOOK / "serve"):
        shutil.copy(path, first.folder)
    first.commit({"Dockerfile": DOCKERFILE, "release": "0", ".gitignore": "*.env\n"}, {})
    first.git("clone", ".", second.folder)
    return [first, second]
