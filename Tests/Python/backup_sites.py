"""A store of one member with a directory from `martlet cluster init`, for tests of scheduled backups."""

import json
import os
import pathlib
import subprocess
import time

from harness import PATIENCE, built_programs, until
from loopback_ports import free_port

PROCESSES = []
PLAIN = "swordfish"
SECRET_KEY = "AHNlY3JldHMvZGI="  # "\0secrets/db"


def martlet(*words, code=0, stdin="", variables=None):
    """Nothing of this machine's environment reaches it."""
    done = subprocess.run([built_programs() / "martlet", *map(str, words)], input=stdin, capture_output=True, text=True,
                          timeout=3 * PATIENCE, check=False, env={"PATH": os.environ["PATH"], **(variables or {})})
    assert code is None or done.returncode == code, f"{words}: exit code {done.returncode}: {done.stdout}{done.stderr}"
    return done


def init(folder, name="cluster"):
    path = pathlib.Path(folder, name)
    martlet("cluster", "init", path, "--member", "m1=10.99.0.1", "--no-install")
    return path


def aged(name, hours):
    """The name that this backup would have if it had been taken that much earlier."""
    stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(time.time() - hours * 3600))
    return f"store-{stamp}-{name.split('-', 2)[2]}"


class Site:
    def __init__(self, folder, cluster, name="m1"):
        self.cluster, self.name = cluster, name
        self.data, self.backups = pathlib.Path(folder, name), pathlib.Path(folder, f"{name}.backups")
        self.host, self.process = f"unix:{folder}/{name}.sock", None

    def start(self):
        self.process = subprocess.Popen(
            [built_programs() / "martlet-store", "--name", self.name, "--data", self.data, "--listen-unix",
             self.host.removeprefix("unix:"), "--peer-listen", f"127.0.0.1:{free_port()}", "--advertise", self.host,
             "--metrics-address", "none"], stderr=subprocess.DEVNULL)
        PROCESSES.append(self.process)
        until("it has a secrets key", lambda: self.call("secret", "save-key", f"{self.data}.saved", code=None).stdout)
        return self

    def fill(self):
        self.call("store", "put", "greeting", "hello")
        self.call("secret", "put", "db", stdin=PLAIN)
        return self

    def kill(self):
        self.process.kill()
        self.process.wait()

    def call(self, *words, **more):
        return martlet(*words, "--host", self.host, "--ca", self.cluster / "pki/ca.crt", "--timeout", "30s", **more)

    def run(self, *words, **more):
        done = self.call("backup", "run", "--json", "--machine", self.name, "--directory", self.backups,
                         "--ca-key", self.cluster / "pki/ca.key", *words, **more)
        return json.loads(done.stdout) | {"errors": done.stderr}

    def files(self):
        return sorted(file.name for file in self.backups.iterdir())

    def problems(self):
        found = json.loads(self.call("health", "--json", code=None).stdout)["problems"]
        return {problem["kind"]: problem["cause"] for problem in found if problem["kind"].startswith("backup")}


def assert_restores(folder, cluster, backup, name="restored"):
    """With nothing but the directory and the file."""
    site = Site(folder, cluster, name)
    done = martlet("store", "restore", backup, "--data-dir", site.data, "--name", name, "--config", cluster / "config")
    assert done.stderr == "", done.stderr
    site.start()
    assert site.call("store", "get", "greeting").stdout == "hello\n"
    assert site.call("store", "get", "--base64", SECRET_KEY).stdout == PLAIN + "\n"
    return site


def offline_names(cluster):
    return [row["name"] for row in json.loads(martlet("backup", "list", "--offline", cluster, "--json").stdout)]


def check_bucket(folder, bucket, variables):
    """What must hold with every S3 server."""
    cluster = init(folder)
    site = Site(folder, cluster).start().fill()
    address = f"s3://{bucket}/site/a"
    for words, change, reason in [
        (address, {"AWS_SECRET_ACCESS_KEY": "wrong"}, "secret access key is wrong"),
        (address, {"AWS_ACCESS_KEY_ID": "UNKNOWNKEY"}, "does not know the access key"),
        (address, {"AWS_ENDPOINT_URL": f"http://127.0.0.1:{free_port()}"}, "the request failed"),
        ("s3://missing", {}, "the bucket does not exist"),
    ]:
        error = site.call("backup", "target", "set", words, variables=variables | change, code=1).stderr
        assert reason in error and (variables | change)["AWS_ACCESS_KEY_ID"] not in error, error
    site.call("backup", "target", "show", code=1)
    assert not list(cluster.glob("backup-target*"))

    site.call("backup", "target", "set", address, "--keep", "4", "--keep-days", "0", variables=variables)
    assert (cluster / "backup-target.json").stat().st_mode & 0o777 == 0o600
    shown = site.call("backup", "target", "show").stdout + site.call("secret", "list").stdout
    assert variables["AWS_SECRET_ACCESS_KEY"] not in shown and "backup-target" not in shown, shown
    # More than libcurl sends at once.
    for number in range(3):
        site.call("store", "put", f"large{number}", "-", stdin="x" * 900_000)
    names = [site.run("--now")["taken"] for _ in range(5)]
    if len({name[:len("store-20270115T12")] for name in names[:2]}) == 2:
        # The first is the last of its hour, and stays.
        earlier, names = names[:1], [*names[1:], site.run("--now")["taken"]]
    else:
        earlier = []
    assert offline_names(cluster) == names[:0:-1] + earlier
    site.kill()

    copy = pathlib.Path(folder, "copy")
    assert "intact" in martlet("backup", "get", "latest", "--offline", cluster, "--output", copy).stdout
    assert copy.read_bytes() == (site.backups / names[-1]).read_bytes()
    error = martlet("backup", "get", names[0], "--offline", cluster, "--output", f"{copy}2", code=1).stderr
    assert "no such file" in error and not list(copy.parent.glob("copy2*")), error
    return assert_restores(folder, cluster, copy)
