"""Limits and user namespaces of containers, in QEMU: the rig's host may have no cgroup controllers.

usage: container_limits.py IMAGE.raw
"""

import gzip
import pathlib
import subprocess
import sys

from container_images import layer
from nodes import ROOT, until

LIMITS = "[Service]\nMemoryMax=96M\nCPUQuota=60%\nOOMPolicy=continue\n"
UNITS = {
    "quadlet": f"[Container]\nImage=localhost/probe\nExec=sleep 999\nContainerName=quadlet\n{LIMITS}",
    "legacy": f"{LIMITS}User=core\nExecStart=/usr/bin/docker run --rm --name legacy probe sleep 999\n"
    "ExecStop=/usr/bin/docker kill legacy\n",
}
GREEDY = ["dd", "if=/dev/zero", "of=/dev/null", "bs=150M", "count=1"]


def vm(*words, stdin=b"", check=True):
    done = subprocess.run([ROOT / "compose" / "vm", *words], input=stdin, capture_output=True)
    assert done.returncode == 0 or not check, (words, done.returncode, done.stderr)
    return done


def run(*words, **options):
    return vm("exec", "n1", *words, **options)


def counter(unit, file, name):
    lines = run("cat", f"/sys/fs/cgroup/system.slice/{unit}.service/{file}").stdout.decode().splitlines()
    return int(dict(line.split() for line in lines)[name])


def check(unit, text):
    run("tee", f"/run/{unit}.service", stdin=text.encode())
    run("martlet", "unit", "start", f"/run/{unit}.service", "--timeout", "5m")
    until("it runs", lambda: run("docker", "exec", unit, "true", check=False).returncode == 0, patience=180)
    for kills, entrance in enumerate((["docker", "exec", unit], ["martlet", "unit", "exec", unit, "--"]), 1):
        assert run(*entrance, *GREEDY, check=False).returncode == 137, entrance
        assert counter(unit, "memory.events", "oom_kill") == kills
    before = counter(unit, "cpu.stat", "nr_throttled")
    run("martlet", "unit", "exec", unit, "--", "timeout", "2", "sh", "-c", "while :; do :; done", check=False)
    assert counter(unit, "cpu.stat", "nr_throttled") > before
    run("martlet", "unit", "destroy", "--yes", unit, "--timeout", "5m")
    assert run("podman", "ps", "--all", "--quiet").stdout == b""
    assert run("pgrep", "conmon", check=False).returncode == 1
    print(f"ok the limits of '{unit}' bind, and nothing is left", flush=True)


def main(image):
    config = pathlib.Path(image).with_suffix(".limits.yaml")
    config.write_text("#cloud-config\nhostname: n1\n")
    vm("up", "1", "--image", image, "--config", config, "--memory", "768")
    until("it takes units", lambda: b"ready" in run("martlet", "machine", "list", check=False).stdout, patience=300)
    run("podman", "import", "--change=ENV PATH=/bin", "-", "localhost/probe", stdin=gzip.compress(layer(), 1))
    for unit, text in UNITS.items():
        check(unit, text)
    ask = "for try in 1 2 3 4 5 6 7 8 9; do wget -qO- http://127.0.0.1:4001/version && break; sleep 1; done"
    assert b"etcdserver" in run("podman", "run", "--uidmap=0:100000:65536", "probe", "sh", "-c", ask).stdout
    print("ok a container with a user namespace reaches the keys", flush=True)


try:
    main(sys.argv[1])
finally:
    vm("down")
