"""A registry on the rig's bridge with test images, and a secure cluster that may pull from it."""

import gzip
import hashlib
import json
import subprocess
import sys

from image_nodes import node, rig, write
from nodes import ROOT, rig_folder, until
from releases import FOLDER, cluster

sys.path.insert(0, str(ROOT / "compose" / "parts" / "images"))
import registry

REGISTRY = "10.99.0.254:5000"
PROBE = f"{REGISTRY}/cases/probe:1"
HOSTS = (REGISTRY, "127.0.0.1:5000", "10.99.0.254:5001")
REGISTRIES = "registries: " + json.dumps([{"host": host, "insecure": True} for host in HOSTS])
# Its root is not the machine's, and no process can gain privileges.
IS_CONFINED = "awk '{ exit $2 == 0 }' /proc/1/uid_map && grep -q 'NoNewPrivs:.1' /proc/1/status /proc/self/status"
# Answers with the page of the database, whose address is in $DB or in the key /shop/db.
CGI = b"""\
#!/bin/sh
echo
[ -n "$DB" ] || DB=$(wget -qO- http://127.0.0.1:4001/v2/keys/shop/db | sed 's/.*"value":"\\([^"]*\\)".*/\\1/')
timeout 2 wget -qO- "http://$DB/"
"""
# Debian's BusyBox lacks this applet.
PRINTENV = b'#!/bin/sh\neval "echo \\"\\$$1\\""\n'


def layer(version=""):
    applets = subprocess.run([registry.BUSYBOX, "--list"], capture_output=True, text=True, check=True).stdout.split()
    files = {"app/cgi-bin/db": CGI, "app/version": version.encode(), "bin/printenv": PRINTENV}
    return registry.root_file_system([name for name in applets if name not in ("busybox", "printenv")], files)


def image_archive(name, layer, **settings):
    """In the format of `docker save`."""
    folder = FOLDER / name.replace(":", "-")
    folder.mkdir(exist_ok=True)
    (folder / "layer").write_bytes(layer)
    layers = {"type": "layers", "diff_ids": ["sha256:" + hashlib.sha256(layer).hexdigest()]}
    config = {"architecture": "amd64", "os": "linux", "config": settings, "rootfs": layers}
    (folder / "config").write_text(json.dumps(config))
    (folder / "manifest.json").write_text(json.dumps([{"Config": "config", "RepoTags": [name], "Layers": ["layer"]}]))
    subprocess.run(["tar", "-cf", "image.tar", "manifest.json", "config", "layer"], cwd=folder, check=True)
    return folder / "image.tar"


def push(name, version="", **settings):
    """Pushes BusyBox with all its applets as NAME:TAG, and returns the digest."""
    return rig("outside", sys.executable, __file__, name, version, json.dumps(settings)).stdout.strip()


def serve_registry():
    """Starts a registry with `web:1` that runs until the rig goes down."""
    rig("spawn", registry.__file__, "serve", REGISTRY, rig_folder() / "registry")
    until("the registry has web:1", lambda: f"{REGISTRY}/web:1 " in (rig_folder() / "spawn.log").read_text())


def start_plain(members, workers=0, settings=(), more=""):
    """Boots a cluster that may pull from the registry, which then also has PROBE."""
    cluster(members, workers, [REGISTRIES, *settings], more=more)
    serve_registry()
    push("cases/probe:1")


def start(count, workers=0):
    """The same with what the units of Tests/Cases expect of a machine."""
    environment = 'write_files: [{path: /etc/environment, content: "COREOS_PRIVATE_IPV4=$private_ipv4\\n"}]\n'
    settings = ["discovery: {anonymous: read-write}", "scheduler: {label: role=edge}"]
    start_plain(count, workers, settings, environment)
    push("cases/probe:latest")


def save(name, text):
    (FOLDER / name).write_text(text)
    return FOLDER / name


def fetch(name, url):
    return node(name, "curl", "--silent", "--max-time", "4", url, check=False).stdout.strip()


def install(name, unit, text):
    write(name, f"/etc/systemd/system/{unit}", text)
    node(name, "systemctl", "daemon-reload")


def aci_files(folder):
    """Writes shop.aci, its signature and the public key."""
    manifest = {
        "acKind": "ImageManifest",
        "name": "example.com/shop",
        "labels": [{"name": "version", "value": "1.0"}],
        "app": {
            "exec": ["/bin/sh", "-c", "echo $SIGN >/data/sign"],
            "environment": [{"name": "SIGN", "value": "open all day"}],
            "mountPoints": [{"name": "data", "path": "/data"}],
        },
    }
    (folder / "rootfs").mkdir(parents=True)
    (folder / "manifest").write_text(json.dumps(manifest))
    subprocess.run(["tar", "-xzC", folder / "rootfs"], input=gzip.compress(layer(), 1), check=True)
    script = """
        tar -cf shop.aci manifest rootfs && rm -r manifest rootfs && export GNUPGHOME=$(mktemp -d) &&
        gpg -q --batch --passphrase '' --quick-generate-key test@example.com ed25519 &&
        gpg -q --armor --detach-sign shop.aci && gpg --armor --export >key.asc &&
        gpgconf --kill all && rm -r "$GNUPGHOME"
    """
    subprocess.run(script, shell=True, cwd=folder, check=True, stderr=subprocess.DEVNULL)


if __name__ == "__main__":
    repository, tag = sys.argv[1].split(":")
    settings = {"Env": ["PATH=/bin"], "ExposedPorts": {"80/tcp": {}}, **json.loads(sys.argv[3])}
    print(registry.push(REGISTRY, repository, tag, registry.image(layer(sys.argv[2]), settings)))
