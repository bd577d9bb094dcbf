"""Helpers for tests on a cluster from `martlet cluster init`, which has TLS and access control.

n1 to n3 are members, and n4 is a worker. A test file defines functions named test_*, and ends with
`main(__doc__, globals())`. The tests share one cluster and run in the order of the file.
"""

import json

import image_nodes
from nodes import node, rig, until, write
from sharing import Cluster

MEMBERS = ["n1", "n2", "n3"]
WORKER = "n4"
# The operator works on n3, with the config that `cluster init` installs for this home directory.
OPERATOR = ["env", "HOME=/var/lib/martlet/operator"]
FOLDER = "/var/lib/martlet/operator/cluster"


def martlet(name, *words, check=True, stdin=None):
    """As root on a machine, which has /etc/martlet/cluster.conf."""
    return node(name, "timeout", "120", "martlet", *words, check=check, stdin=stdin)


def operator(*words, check=True, stdin=None):
    return node("n3", *OPERATOR, "timeout", "120", "martlet", *words, check=check, stdin=stdin)


def cloud_config(role, folder=FOLDER):
    return node("n3", "cat", f"{folder}/{role}.yaml").stdout


def provision(name, text):
    write(name, "/run/cloud-config.yaml", text)
    node(name, "martlet", "provision", "apply", "/run/cloud-config.yaml")
    node(name, "systemctl", "enable", "--now", "martlet.target")


def join_status(name):
    return node(name, "cat", "/var/lib/martlet/provision/join", check=False).stdout


def await_joined(name):
    until(f"{name} has joined", lambda: join_status(name).startswith("state = joined"))


def journal(name, unit="martlet-provision.service"):
    return node(name, "journalctl", "--no-pager", "-o", "cat", "-u", unit).stdout


def show(name, unit, key):
    return node(name, "systemctl", "show", "-P", key, unit).stdout.strip()


def is_healthy(name, port):
    url = f"http://127.0.0.1:{port}/health"
    return node(name, "curl", "--silent", "--fail", "--max-time", "5", url, check=False).returncode == 0


def await_voters(count):
    def question():
        done = operator("store", "member", "list", "--json", check=False)
        members = json.loads(done.stdout)["members"] if done.returncode == 0 else []
        return len(members) == count and not any(member["learner"] for member in members)

    until(f"{count} members vote", question)
    until("the cluster is healthy", lambda: operator("status", check=False).returncode == 0)


def await_machines(names):
    def question():
        rows = json.loads(operator("machine", "list", "--json", check=False).stdout or "[]")
        return set(names) <= {row["machine"] for row in rows if row["there"]}

    until(f"{names} take units", question)


def up(worker=False):
    """Replaces the rig with a new cluster, and waits until every machine takes units."""
    names = [*MEMBERS, WORKER] if worker else MEMBERS
    rig("down")
    rig("up", str(len(names)))
    listed = [word for name in MEMBERS for word in ("--member", f"{name}=10.99.0.{name[1:]}")]
    operator("cluster", "init", FOLDER, *listed)
    for name in names:
        provision(name, cloud_config("member" if name in MEMBERS else "worker"))
    for name in names:
        await_joined(name)
    await_voters(len(MEMBERS))
    await_machines(names)


def boot():
    up(worker=True)
    # Otherwise it would depend on the earlier files' time whether a test finds a scheduled backup.
    for name in MEMBERS:
        write(name, "/run/systemd/system/martlet-backup.timer.d/late.conf", "[Timer]\nOnActiveSec=\nOnActiveSec=1d\n")
        node(name, "systemctl", "daemon-reload")


def main(about, tests, cleanup=None):
    image_nodes.main(about, tests, cluster=Cluster("secure", boot, operator), cleanup=cleanup)
