"""Limits, user namespaces and iptables of containers, in QEMU: the rig's host may have no cgroup controllers.

usage: container_limits.py IMAGE.raw
"""

import gzip
import io
import json
import pathlib
import subprocess
import sys
import tarfile

import behavior_images
from behavior_cases import CASES, compare, printed, recorded
from container_images import layer
from nodes import ROOT, cached, until

LIMITS = "[Service]\nMemoryMax=96M\nCPUQuota=60%\nOOMPolicy=continue\n"
UNITS = {
    "quadlet": f"[Container]\nImage=localhost/probe\nExec=sleep 999\nContainerName=quadlet\n{LIMITS}",
    "legacy": f"{LIMITS}User=core\nExecStart=/usr/bin/docker run --rm --name legacy probe sleep 999\n"
    "ExecStop=/usr/bin/docker kill legacy\n",
}
HEALTHY = b"""\
services:
  web:
    image: localhost/probe
    pull_policy: never
    command: sh -c "trap exit TERM; touch /ready; sleep 999 & wait"
    healthcheck: {test: [CMD, test, -e, /ready], interval: 2s, timeout: 60s}
"""
HUNGRY = b"""\
services:
  app:
    image: localhost/probe
    pull_policy: never
    init: true
    mem_limit: 64m
    cpus: 0.5
    volumes: [data:/data]
    command: >-
      sh -c "until [ -e /data/eat ]; do dd if=/dev/zero of=/data/file bs=64k count=4 conv=fsync 2>/dev/null; sleep 0.3;
      done; rm /data/eat; echo eating; exec dd if=/dev/zero of=/dev/null bs=150M count=1"
volumes: {data: {}}
"""
GREEDY = ["dd", "if=/dev/zero", "of=/dev/null", "bs=150M", "count=1"]
RULES = b"""\
*nat
-A POSTROUTING -s 10.8.0.0/24 -m comment --comment vpn -j MASQUERADE
-A PREROUTING -p tcp --dport 80 -m addrtype --dst-type LOCAL -j DNAT --to-destination 10.8.0.2
COMMIT
*filter
-A INPUT -m conntrack --ctstate ESTABLISHED -j ACCEPT
-A INPUT -p tcp -m multiport --dports 25,587 -j REJECT
COMMIT
*mangle
-A PREROUTING -p udp -m mark --mark 1 -j CONNMARK --restore-mark
COMMIT
"""


def vm(*words, stdin=b"", check=True):
    done = subprocess.run([ROOT / "compose" / "vm", *words], input=stdin, capture_output=True)
    assert done.returncode == 0 or not check, (words, done.returncode, done.stderr)
    return done


def run(*words, **options):
    return vm("exec", "n1", *words, **options)


def counter(unit, file, name):
    path = f"/sys/fs/cgroup/system.slice/system-units.slice/{unit}.service/{file}"
    lines = run("cat", path).stdout.decode().splitlines()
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


def check_compose():
    """A Compose service sees its limits in its own cgroup, as under Docker."""
    load = ["podman", "import", "--change=ENV PATH=/bin", "-", "localhost/behavior"]
    run(*load, stdin=gzip.compress(behavior_images.root(), 1))
    convert = ["martlet", "compose", "convert", "-p", "limits", "-f", "-", "--output", "/run/limits"]
    run(*convert, stdin=(CASES / "limits" / "compose.yaml").read_bytes())
    run("sh", "-c", "martlet unit start --namespace=limits --timeout 5m /run/limits/*")
    expected = recorded("limits", "expected.txt")

    def answers():
        return printed(run("journalctl", "--output=cat", "--grep=^case ", check=False).stdout.decode())

    until("the probes have answered", lambda: answers().keys() == expected.keys(), patience=300)
    compare(answers(), expected)
    print("ok Compose services see their limits", flush=True)


def check_health():
    """With cgroup2 alone, podman stumbles over the colon in the name of a Compose service's unit."""
    compose = ["martlet", "compose", "-p", "healthy"]
    run(*compose, "-f", "-", "up", "--timeout", "5m", stdin=HEALTHY)
    assert run(*compose, "exec", "-T", "web", "ls", "/ready").stdout == b"/ready\n"
    run(*compose, "down", "--timeout", "5m")
    print("ok a Compose service passes its health check", flush=True)


def check_usage():
    """Only here does the kernel count a cgroup's memory and disk, and kill for its limit."""
    compose = ["martlet", "compose", "-p", "hungry"]

    def output(*words):
        done = run(*words, check=False)
        return (done.stdout + done.stderr).decode()

    def usage():
        return next(iter(json.loads(run(*compose, "stats", "--json").stdout)["services"]), {})

    run(*compose, "-f", "-", "up", "--timeout", "5m", stdin=HUNGRY)
    app = until("its writes are counted", lambda: (row := usage()).get("disk_write") and row, patience=120)
    assert (app["cpu_limit"], app["memory_limit"]) == (0.5, 64 << 20) and 0 < app["memory"] < 64 << 20, app
    assert app["cpu"] > 0 and app["network_in"] is not None and app["oom_kills"] == 0, app
    run(*compose, "exec", "-T", "app", "touch", "/data/eat")
    for words in ([*compose, "ps"], [*compose, "stats"], [*compose, "logs"], ["martlet", "events"]):
        until(f"{words} name the cause", lambda words=words: "out of memory" in output(*words), patience=180)
    assert usage()["oom_kills"] == 1
    run(*compose, "down", "--volumes", "--yes", "--timeout", "5m")
    greedy = {"image": "localhost/probe", "pull_policy": "never", "mem_limit": "64m", "command": GREEDY}
    for keys in ({}, {"deploy": {"mode": "replicated-job"}, "restart": "no"}):
        file = json.dumps({"services": {"app": greedy | keys}}).encode()
        done = run(*compose, "-f", "-", "up", "--timeout", "10m", stdin=file, check=False)
        assert done.returncode == 1 and b"killed: out of memory" in done.stderr.splitlines()[-1], done.stderr
    print("ok usage is counted, and a kill for lack of memory is called that", flush=True)


def check_iptables():
    """The image has the kernel's modules for the rules of a VPN or of fail2ban."""
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w:gz", compresslevel=1) as tar:
        tar.add(cached("iptables_files"), ".", filter=lambda entry: None if "usr/share" in entry.name else entry)
        for name in ("lib", "lib64"):
            link = tarfile.TarInfo(name)
            link.type, link.linkname = tarfile.SYMTYPE, f"usr/{name}"
            tar.addfile(link)
    run("podman", "import", "-", "localhost/iptables", stdin=archive.getvalue())
    # The kernel loads every other module on demand.
    run("modprobe", "ip_tables")
    start = ["podman", "run", "--rm", "--interactive", "--network=none", "--cap-add=NET_ADMIN,NET_RAW", "iptables"]
    for variant in ("nft", "legacy"):
        run(*start, f"/usr/sbin/xtables-{variant}-multi", "iptables-restore", stdin=RULES)
    print("ok a container can use iptables", flush=True)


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
    assert run("cat", "/proc/sys/vm/max_map_count").stdout == b"1048576\n"
    check_compose()
    check_health()
    check_usage()
    check_iptables()


try:
    main(sys.argv[1])
finally:
    vm("down")
