"""Loses members of a cluster from `releases.cluster` for good, and recovers it as the manual says."""

import json
import subprocess

from nodes import rig, rig_folder, until
from releases import FOLDER, martlet, query

MEMBERS = ["n1", "n2", "n3"]
DIRECTORY = FOLDER / "cluster"


def replace(names):
    """Blank machines with the same addresses and cloud-configs take the places of these."""
    for name in names:
        rig("crash", name)
    for name in names:
        erase_and_start(name)


def erase_and_start(name):
    state = rig_folder() / name / "state"
    user_data = state / "lib/martlet/provision/user-data"
    text = user_data.read_text()
    subprocess.run(["find", state, "-mindepth", "1", "-delete"], check=True)
    user_data.parent.mkdir(parents=True)
    user_data.write_text(text)
    rig("start", name)


def await_blank(names):
    """Waits until their join ports respond. Without --yes, the command only surveys them."""

    def question():
        table = martlet("cluster", "recover", code=None).stderr
        return all(f" {name} " in table for name in names)

    until(f"{names} have booted", question)


def recover(*options):
    return json.loads(martlet("cluster", "recover", DIRECTORY, "--yes", "--json", *options).stdout)


def await_whole(machines):
    def question():
        status, listed = query("status") or {}, query("machine", "list") or []
        online = sorted(row["machine"] for row in listed if row["there"])
        return status.get("store_healthy") and len(status["members"]) == len(MEMBERS) and online == machines

    until("the store is healthy, and every machine is online", question)
