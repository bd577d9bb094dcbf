"""The images of Tests/Cases/docker. As a program, it pushes them to the rig's registry."""

import io
import shlex
import struct
import tarfile

from behavior_cases import CASES, cases, projects
from container_images import REGISTRY, layer, registry

SECOND = 10**9
PLAIN = {"Env": ["PATH=/bin"]}
SETTINGS = {
    "plain": PLAIN,
    "shaped": {
        "Env": ["PATH=/bin", "FROM_IMAGE=kept"],
        "User": "app",
        "WorkingDir": "/home/app",
        "Entrypoint": ["probe", "shaped"],
        "Cmd": ["from image"],
        "StopSignal": "SIGQUIT",
    },
    "server": PLAIN
    | {
        "ExposedPorts": {"8080/tcp": {}},
        "Volumes": {"/state": {}},
        "Healthcheck": {
            "Test": ["CMD-SHELL", "touch /tmp/checked; test ! -e /out/image.sick"],
            "Interval": SECOND,
            "Retries": 1,
        },
    },
}
FILES = {
    "etc/passwd": "root:x:0:0::/root:/bin/sh\napp:x:1000:1001::/home/app:/bin/sh\n",
    "etc/group": "root:x:0:\nwheel:x:10:root\naudio:x:29:\nvideo:x:44:app\napp:x:1001:\n",
    "www/cgi-bin/name": '#!/bin/sh\nprintf "\\r\\n%s\\n" "$service"\n',
    "other-seed/file": "",
}
OWNED_FOLDERS = ("home/app", "seed", "seed/folder")
# The attribute that `setcap cap_net_raw+ep` writes.
NET_RAW = struct.pack("<5I", 0x02000001, 1 << 13, 0, 0, 0).decode()


def scripts():
    """What the probe runs, by its path."""
    found = {}
    for project in projects():
        for case in cases(project):
            path = f"cases/{case.service}"
            line = f"ask {shlex.quote(case.title)} {shlex.quote(case.script)}\n" if case.place == "inside" else ""
            found[path] = found.get(path, "") + line
    return found


def root():
    """The only layer of all images, as a tar archive."""
    archive = io.BytesIO()
    with tarfile.open(fileobj=io.BytesIO(layer())) as base, tarfile.open(fileobj=archive, mode="w") as tar:

        def add(name, content=b"", **attributes):
            entry = tarfile.TarInfo(name)
            for key, value in ({"size": len(content), "mode": 0o755} | attributes).items():
                setattr(entry, key, value)
            tar.addfile(entry, io.BytesIO(content))

        for entry in base:
            entry.mode = 0o1777 if entry.name == "tmp" else entry.mode
            tar.addfile(entry, base.extractfile(entry) if entry.isfile() else None)
        for name in ("etc", "home", "cases", "capable", "other-seed", "www/cgi-bin"):
            add(name, type=tarfile.DIRTYPE)
        for name in OWNED_FOLDERS:
            add(name, type=tarfile.DIRTYPE, uid=1000, gid=1001, mode=0o750)
        add("seed/folder/file", uid=1000, gid=1001, mode=0o640)
        add("capable/grep", registry.BUSYBOX.read_bytes(), pax_headers={"SCHILY.xattr.security.capability": NET_RAW})
        for name, text in (FILES | scripts() | {"bin/probe": (CASES / "probe").read_text()}).items():
            add(name, text.encode())
    return archive.getvalue()


if __name__ == "__main__":
    files = root()
    for tag, settings in SETTINGS.items():
        registry.push(REGISTRY, "behavior", tag, registry.image(files, settings))
