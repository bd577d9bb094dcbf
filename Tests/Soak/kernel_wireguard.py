"""The container network on the image's own kernel, in QEMU: the rig's host may have no WireGuard."""

import gzip
import subprocess

from container_images import layer
from image_nodes import image
from nodes import ROOT, until
from releases import FOLDER, MARTLET

PATIENCE = 600
DATABASE = """\
[Container]
Image=localhost/probe
Exec=httpd -f -h /app
[X-Service]
Port=80
[X-Fleet]
MachineID=n2
"""


def vm(*words, stdin=b"", check=True):
    return subprocess.run([ROOT / "compose" / "vm", *words], input=stdin, capture_output=True, check=check).stdout


def martlet(*words):
    return vm("outside", MARTLET, "--config", FOLDER / "cluster" / "config", *words, check=False)


def main():
    folder = FOLDER / "cluster"
    init = [MARTLET, "cluster", "init", folder, "--member=n1=10.99.0.1", "--no-install"]
    subprocess.check_output(init)
    vm("up", "1", "--image", image(), "--config", folder / "member.yaml", "--memory", "768")
    vm("add", "n2", "--config", folder / "worker.yaml", "--memory", "768")
    for name in ("n1", "n2"):
        until("it has a tunnel", lambda n=name: b"handshake" in vm("exec", n, "wg", check=False), PATIENCE, pause=5)
        assert b" wireguard " in vm("exec", name, "ip", "-details", "link", "show", "martlet0")
        load = ["podman", "import", "--change=ENV PATH=/bin", "-", "localhost/probe"]
        vm("exec", name, *load, stdin=gzip.compress(layer("rows"), 1))
    (FOLDER / "db.container").write_text(DATABASE)
    martlet("unit", "start", FOLDER / "db.container", "--timeout", "5m")
    until("the trace passes", lambda: b"result     reachable" in martlet("trace", "db"), PATIENCE, pause=5)
    for name in ("n1", "n2"):
        assert vm("exec", name, "podman", "run", "--rm", "probe", "wget", "-qO-", "db/version") == b"rows"
    print("ok containers reach a service by name through the kernel's WireGuard", flush=True)
    # The unit's name puts the container in the network `blog_default`.
    unit = ["systemd-run", "--quiet", "--wait", "--pipe", "--unit=blog:probe"]
    for name in ("n1", "n2"):
        script = "wget -qO- db.default/version 2>&1 || :"
        said = vm("exec", name, *unit, "podman", "run", "--rm", "probe", "sh", "-c", script)
        assert b"Connection refused" in said, said
    print("ok the image's kernel keeps another namespace's container out", flush=True)
    found = vm("outside", "nmap", "-n", "-Pn", "-p22,2385,2387", "--open", "10.99.0.2")
    assert found.count(b"/tcp open") == 1 and b"22/tcp" in found, found
    print("ok the worker's firewall leaves only SSH open", flush=True)


try:
    main()
finally:
    vm("down")
