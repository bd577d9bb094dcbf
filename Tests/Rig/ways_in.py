"""The five ways to a cluster, each as its guide has it and with no option.

Each is a context in which the machine n1 takes units.
"""

import contextlib
import dataclasses
import os
import pathlib
import re
import shutil
import subprocess
import sys
from collections.abc import Callable
from unittest import mock

import ssh_hosts
from image_nodes import add, image, node, rig, until, up
from nodes import ROOT, built_programs, cached, rig_command
from releases import FOLDER, KEY, MARTLET, STATE, cluster, martlet, query, sh

DIRECTORY = FOLDER / "cluster"


def search_n1(text):
    return bool(node("n1", "grep", "-rlsF", "-D", "skip", "-e", text, "/etc", "/root", "/var", check=False).stdout)


def reach_etcd_api_on_n1(*words):
    return node("n1", "curl", *words, "http://127.0.0.1:4001/v2/keys/greeting", check=False)


@dataclasses.dataclass
class Cluster:
    # Takes n1 out of service for good.
    retire: Callable[[], object]
    martlet: Callable = martlet
    # It has `pki`.
    directory: pathlib.Path = DIRECTORY
    store: str = "10.99.0.1:2390"
    # Whether a file on the disk of n1 has this text.
    disk_has: Callable[[str], bool] = search_n1
    # Runs curl with these options for a key of etcd's API on the loopback.
    curl: Callable = reach_etcd_api_on_n1


def await_machines(*names):
    until(
        f"{names} take units",
        lambda: [row["machine"] for row in query("machine", "list") or [] if row["there"]] == list(names),
    )


def retire_for_n2():
    await_machines("n1", "n2")
    members = ("store", "member", "list")
    until("both vote", lambda: [row["learner"] for row in (query(*members) or {}).get("members", [])] == [False] * 2)
    martlet("machine", "retire", "n1", "--yes")


def add_n2_and_retire():
    add("n2", (DIRECTORY / "member.yaml").read_text())
    retire_for_n2()


def restore_builder():
    """A node's state is an empty directory, where the image's disk has this file."""
    builder = pathlib.Path(image()).with_suffix(".builder.tar")
    path = f"/var/lib/martlet-builder/{builder.name}"
    script = f"install -D -m 644 /dev/stdin {path}; systemctl try-restart martlet-update"
    with builder.open("rb") as content:
        subprocess.run(rig_command("exec", "n1", "sh", "-ec", script), stdin=content, check=True)


def fetch_directory():
    """From a machine that has begun a cluster by itself."""
    sh("n1", "martlet status --wait && martlet cluster init /run/cluster --no-install")
    archive = subprocess.check_output(rig_command("exec", "n1", "tar", "-cC", "/run", "cluster"))
    subprocess.run(["tar", "-xC", FOLDER], input=archive, check=True)
    await_machines("n1")


def clear():
    rig("down")
    shutil.rmtree(DIRECTORY, ignore_errors=True)


@contextlib.contextmanager
def cluster_create():
    clear()
    ssh_hosts.boot(2)
    restore_builder()
    for name in ("n1", "n2"):
        until(f"{name} has booted", lambda name=name: sh(name, "systemctl is-system-running || :") == "running")
    assert "installs Debian's updates by itself" in ssh_hosts.create("core@10.99.0.1").stdout
    yield Cluster(lambda: ssh_hosts.operator("machine", "replace", "n1", "core@10.99.0.2", "--yes"))


@contextlib.contextmanager
def cluster_init():
    clear()
    cluster(1)
    restore_builder()
    yield Cluster(add_n2_and_retire)


@contextlib.contextmanager
def bare_image():
    clear()
    up(1)
    restore_builder()
    fetch_directory()
    yield Cluster(add_n2_and_retire)


def install_package(name):
    package = subprocess.check_output([ROOT / "compose/package"], text=True).strip()
    with open(package, "rb") as content:
        script = "cat >/run/martlet.deb && dpkg --install /run/martlet.deb >/dev/null"
        subprocess.run(rig_command("exec", name, "sh", "-c", script), stdin=content, check=True)


@contextlib.contextmanager
def package(prepare_host=lambda: None):
    def retire():
        add("n2")
        install_package("n2")
        node("n2", "martlet", "provision", "apply", "-", stdin=(DIRECTORY / "member.yaml").read_text())
        retire_for_n2()

    clear()
    rig("up", "1", "--root", cached("debian_packages") + "/root")
    prepare_host()
    install_package("n1")
    sh("n1", "systemctl start martlet.target")
    fetch_directory()
    yield Cluster(retire)


@contextlib.contextmanager
def compose_up():
    """Its machine is this host, on which `compose/down --purge` stands for the retirement."""
    clear()
    state = STATE / "up-defaults"
    folder = state / "up"
    state.mkdir(exist_ok=True)
    if not (state / "packages").is_symlink():
        (state / "packages").symlink_to(STATE / "packages")
    port = subprocess.check_output([sys.executable, ROOT / "compose/parts/cluster/ports.py"], text=True).strip()
    settings = {"MARTLET_STATE": state, "MARTLET_CACHE": os.environ.get("MARTLET_CACHE") or STATE / "cache"}
    settings |= {"MARTLET_PORT": port, "MARTLET_RELEASE_KEY": KEY, "MARTLET_BINARIES": built_programs()}
    settings |= {"MARTLET_RIG": folder / "rig", "MARTLET_CONFIG": folder / "config"}

    def run(*words, code=0):
        done = subprocess.run(list(map(str, words)), stdin=subprocess.DEVNULL, capture_output=True, text=True)
        assert code in (None, done.returncode), f"{words}: code {done.returncode}: {done.stdout}{done.stderr}"
        return done

    def purge():
        run(ROOT / "compose/down", "--purge")

    def disk_has(text):
        return bool(run("grep", "-rlsF", "-D", "skip", "--exclude=slot-?", "-e", text, folder, code=None).stdout)

    with mock.patch.dict(os.environ, {name: str(value) for name, value in settings.items()}):
        purge()
        try:
            (keys,) = re.findall(r"curl (\S+/v2/keys/greeting)", run(ROOT / "compose/up").stdout)
            yield Cluster(
                purge,
                lambda *words, code=0: run(MARTLET, *words, code=code),
                folder,
                f"127.0.0.1:{port}",
                disk_has,
                lambda *words: run("curl", "--noproxy", "*", *words, keys, code=None),
            )
        finally:
            purge()
