"""The measurements of compose/bench provision. usage: provision_figures.py CLOUD-INIT-ROOT PACKAGE"""

import json
import pathlib
import statistics
import subprocess
import sys
import time

from image_nodes import image, node, rig, write
from nodes import RIG
from releases import FOLDER, MARTLET, cluster

UNIT = "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=true\n[Install]\nWantedBy=multi-user.target\n"
SEED = "/var/lib/cloud/seed/nocloud"
CLOUD_INIT = (
    "cloud-init init --local; cloud-init init; cloud-init modules --mode config; cloud-init modules --mode final"
)
# Only NoCloud, so that it asks no metadata service, and only the modules that this work needs.
SETTINGS = """datasource_list: [NoCloud]
network: {config: disabled}
cloud_init_modules: [write_files]
cloud_config_modules: [runcmd]
cloud_final_modules: [scripts_user]
"""


def texts(run):
    """The same 64 files and 20 enabled and started units, for Martlet and for cloud-init."""
    both = []
    for tool in ("martlet", "peer"):
        files = [{"path": f"/etc/{tool}-{run}/{number}", "content": "a" * 999} for number in range(64)]
        names = [f"{tool}-{run}-{number}.service" for number in range(20)]
        if tool == "martlet":
            units = [{"name": name, "content": UNIT, "enable": True, "command": "start"} for name in names]
            both.append({"write_files": files, "coreos": {"units": units}})
        else:
            files += [{"path": f"/etc/systemd/system/{name}", "content": UNIT} for name in names]
            both.append({"write_files": files, "runcmd": [["systemctl", "enable", "--now", *names]]})
    return ["#cloud-config\n" + json.dumps(config) for config in both]


def milliseconds(script):
    timed = f"start=$EPOCHREALTIME; {{ {script}; }} >/dev/null 2>&1; echo $start $EPOCHREALTIME"
    start, end = node("n1", "bash", "-c", timed).stdout.split()
    return (float(end) - float(start)) * 1000


def systemd_alone(run):
    names = [f"alone-{run}-{number}.service" for number in range(20)]
    write("n1", "/run/alone", UNIT)
    node("n1", "sh", "-c", f"cd /etc/systemd/system && tee {' '.join(names)} </run/alone")
    return milliseconds(f"systemctl enable --now {' '.join(names)}")


def applies(root, package):
    rig("down")
    rig("up", "1", "--root", root)
    with open(package, "rb") as file:
        subprocess.run([RIG, "exec", "n1", "sh", "-c", "cat >/run/m.deb && dpkg -i /run/m.deb"], stdin=file, check=True)
    write("n1", "/etc/cloud/cloud.cfg.d/99-benchmark.cfg", SETTINGS)
    rows = []
    for run in range(5):
        ours, theirs = texts(run)
        write("n1", "/run/ours", ours)
        write("n1", f"{SEED}/user-data", theirs)
        write("n1", f"{SEED}/meta-data", f"instance-id: i-{run}\n")
        node("n1", "sh", "-c", "rm -rf /var/lib/martlet/provision /run/cloud-init /var/lib/cloud/instance*")
        apply = "martlet provision apply /run/ours"
        rows.append([milliseconds(apply), milliseconds(CLOUD_INIT), milliseconds(apply), systemd_alone(run)])
        node("n1", "systemctl", "is-active", f"martlet-{run}-19")
        node("n1", "systemctl", "is-active", f"peer-{run}-19")
    first, peer, again, floor = map(statistics.median, zip(*rows, strict=True))
    print(f"apply: {first:.0f} ms; cloud-init: {peer:.0f} ms ({peer / first:.1f} times); unchanged: {again:.0f} ms")
    print(f"'systemctl enable --now' of 20 such units alone: {floor:.0f} ms")


def validations():
    for lines in (2_500, 10_000):
        items = "".join(
            f"- path: /etc/a/{n}\n  permissions: 0644\n  content: |\n    $private_ipv4\n" for n in range(lines // 4)
        )
        pathlib.Path(FOLDER, "large").write_text("#cloud-config\nwrite_files:\n" + items)
        times = []
        for _ in range(5):
            start = time.monotonic()
            subprocess.run([MARTLET, "provision", "validate", FOLDER / "large"], check=True, capture_output=True)
            times.append(time.monotonic() - start)
        print(f"validate {lines} lines: {statistics.median(times) * 1000:.0f} ms")


try:
    applies(*sys.argv[1:])
    validations()
    image()
    rig("down")
    began = time.monotonic()
    cluster(3)
    print(f"three blank machines to a healthy cluster: {time.monotonic() - began:.1f} s")
finally:
    rig("down")
