"""Pushes the sample application's images to a registry, as shop/NAME:1.

usage: push.py ADDRESS:PORT LAYERS

LAYERS is the folder that images/make-layers has filled. The files of images/NAME, if any, are the image's /app.
"""

import io
import pathlib
import sys
import tarfile

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "compose" / "parts" / "images"))
import registry  # noqa: E402

PATH = "PATH=/usr/bin:/usr/sbin:/usr/lib/postgresql/17/bin"
DATABASE = ["PGDATA=/var/lib/postgresql/data", "PGHOST=/tmp", "PGUSER=postgres", "TZ=UTC"]
# The layer above 'base', and the settings, of each image.
IMAGES = {
    "db": ("postgresql", {"Cmd": ["/app/start"], "Env": [PATH, *DATABASE], "StopSignal": "SIGINT"}),
    "cache": ("redis", {"Cmd": ["redis-server", "--dir", "/data", "--protected-mode", "no"]}),
    "web": ("python", {"Cmd": ["python3", "/app/server.py"]}),
    "proxy": ("nginx", {"Cmd": ["nginx", "-e", "stderr", "-c", "/app/nginx.conf"], "StopSignal": "SIGQUIT"}),
}


def own_files(name):
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as tar:
        for path in sorted(filter(pathlib.Path.is_file, HERE.glob(f"images/{name}/*"))):
            entry = tarfile.TarInfo(f"app/{path.name}")
            entry.mode, entry.size = 0o755, path.stat().st_size
            tar.addfile(entry, io.BytesIO(path.read_bytes()))
    return archive.getvalue()


def main(address, folder):
    for name, (layer, settings) in IMAGES.items():
        below = [registry.read_layer(folder, each) for each in ("base", layer)]
        registry.push(address, f"shop/{name}", "1", registry.image(own_files(name), {"Env": [PATH], **settings}, below))


if __name__ == "__main__":
    main(sys.argv[1], pathlib.Path(sys.argv[2]))
