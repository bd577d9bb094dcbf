"""Pushes one of the programs' images to a registry, and prints its digest.

usage: push.py ADDRESS:PORT LAYERS IMAGE NAME:TAG

LAYERS is the folder that make-layers has filled. The images have the users, paths and settings of the official ones.
As those, they have no HEALTHCHECK.
"""

import dataclasses
import io
import pathlib
import sys
import tarfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "compose" / "parts" / "images"))
import registry  # noqa: E402

PATH = "PATH=/usr/local/bin:/usr/sbin:/usr/bin"


@dataclasses.dataclass(frozen=True)
class Image:
    # The folder of images/ that has its own files, if any.
    files: str
    # Those above 'base'.
    layers: list[str]
    settings: dict
    # The name, ID and home of its user.
    user: tuple[str, int, str] = ("nobody", 65534, "/home")
    # The folders that belong to that user.
    folders: tuple[str, ...] = ()


def ports(*numbers):
    return {"ExposedPorts": {f"{number}/tcp": {} for number in numbers}}


def postgres():
    data = "/var/lib/postgresql/data"
    settings = {"Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["postgres"], "StopSignal": "SIGINT", **ports(5432)}
    settings |= {"Env": [f"{PATH}:/usr/lib/postgresql/17/bin", f"PGDATA={data}"], "Volumes": {data: {}}}
    user = "postgres", 999, "/var/lib/postgresql"
    return Image("postgres", ["gosu", "postgresql"], settings, user, (data, "/var/run/postgresql"))


def redis():
    settings = {"Entrypoint": ["docker-entrypoint.sh"], "Cmd": ["redis-server"], "WorkingDir": "/data", **ports(6379)}
    return Image("redis", ["gosu", "redis"], settings | {"Volumes": {"/data": {}}}, ("redis", 999, "/data"), ("/data",))


def gitea(*layers):
    settings = {"Entrypoint": ["/usr/bin/entrypoint"], "Cmd": ["/usr/bin/s6-svscan", "/etc/s6"], **ports(22, 3000)}
    settings |= {"Env": [PATH, "USER=git", "GITEA_CUSTOM=/data/gitea"], "Volumes": {"/data": {}}}
    return Image("gitea", ["gosu", "git", *layers], settings, ("git", 1000, "/data/git"), ("/app/gitea",))


def prometheus(layer, storage="--storage.tsdb.path"):
    command = ["--config.file=/etc/prometheus/prometheus.yml", f"{storage}=/prometheus"]
    settings = {"Entrypoint": ["/bin/prometheus"], "Cmd": command, "User": "nobody", **ports(9090)}
    settings |= {"WorkingDir": "/prometheus", "Volumes": {"/prometheus": {}}}
    return Image("prometheus", [layer], settings, folders=("/prometheus",))


def node_exporter():
    settings = {"Entrypoint": ["/bin/prometheus-node-exporter"], "User": "nobody", **ports(9100)}
    return Image("node-exporter", ["node-exporter"], settings)


IMAGES = {
    "postgres": postgres(),
    "redis": redis(),
    "gitea-1.25.4": gitea("gitea-1.25.4"),
    "gitea-1.25.5": gitea("gitea-1.25.5"),
    # It lacks the program. s6 tries it for ever, so the container keeps running and its SSH port is open.
    "gitea-broken": gitea(),
    "prometheus-2.14": prometheus("prometheus-2.14.0"),
    "prometheus-2.53": prometheus("prometheus-debian"),
    # Only Prometheus 1 had this flag.
    "prometheus-broken": prometheus("prometheus-debian", "--storage.local.path"),
    "node-exporter": node_exporter(),
}


def own_files(image):
    archive, (user, number, home) = io.BytesIO(), image.user
    with tarfile.open(fileobj=archive, mode="w") as tar:

        def add(name, content=b"", mode=0o644, kind=tarfile.REGTYPE, owner=0):
            entry = tarfile.TarInfo(name.lstrip("/"))
            entry.type, entry.mode, entry.size, entry.uid, entry.gid = kind, mode, len(content), owner, owner
            tar.addfile(entry, io.BytesIO(content))

        users = ["root:x:0:0::/:/bin/sh", "sshd:*:22:22::/:/bin/false", f"{user}:*:{number}:{number}::{home}:/bin/sh"]
        add("etc/passwd", "".join(f"{line}\n" for line in users).encode())
        add("etc/group", f"root:x:0:\n{user}:x:{number}:\n".encode())
        for folder in image.folders:
            add(folder, mode=0o755, kind=tarfile.DIRTYPE, owner=number)
        top = HERE / "images" / image.files
        for path in sorted(filter(pathlib.Path.is_file, top.glob("**/*"))):
            add(str(path.relative_to(top)), path.read_bytes(), 0o755 if path.stat().st_mode & 0o100 else 0o644)
    return archive.getvalue()


def main(address, folder, name, reference):
    image = IMAGES[name]
    below = [registry.read_layer(pathlib.Path(folder), layer) for layer in ("base", *image.layers)]
    built = registry.image(own_files(image), {"Env": [PATH], **image.settings}, below)
    print(registry.push(address, *reference.split(":"), built))


if __name__ == "__main__":
    main(*sys.argv[1:])
