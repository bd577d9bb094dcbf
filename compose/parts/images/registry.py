#!/usr/bin/env python3
"""A container registry for tests and demonstrations, holding one small image.

    registry.py serve ADDRESS:PORT FOLDER

runs Debian's docker-registry in the foreground, without TLS, with its data and log in FOLDER. It
prints one line when the image `web:1` is there, and ends on SIGTERM or SIGINT.

The image is busybox's httpd on port 8080 (or $PORT); its page is the container's host name. It is
built offline from the package busybox-static, and the same busybox gives the same digest. As
process 1 without a handler, httpd ignores SIGTERM.
"""

import argparse
import contextlib
import gzip
import hashlib
import http.client
import io
import json
import pathlib
import platform
import shutil
import signal
import socket
import subprocess
import sys
import tarfile
import time
import urllib.parse
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

REPOSITORY, TAG = "web", "1"
BUSYBOX = pathlib.Path("/bin/busybox")
APPLETS = ("cat", "hostname", "httpd", "nslookup", "sh", "sleep", "true", "wget")
COMMAND = 'hostname >/www/index.html && exec httpd -f -p "$PORT" -h /www'
# Seconds that the registry may take to listen, and to answer one request.
TIMEOUT = 60
MEDIA_TYPE = "application/vnd.oci.image"
ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}


class RegistryError(Exception):
    """The registry cannot be started or filled."""


class Layer(NamedTuple):
    compressed: bytes
    # The digest of the uncompressed archive.
    diff_id: str


def read_layer(folder: pathlib.Path, name: str) -> Layer:
    """Reads one that layers.sh has made."""
    return Layer((folder / f"{name}.tar.gz").read_bytes(), (folder / f"{name}.digest").read_text().strip())


def digest(data: bytes) -> str:
    return "sha256:" + hashlib.sha256(data).hexdigest()


def root_file_system(applets: Sequence[str] = APPLETS, files: Mapping[str, bytes] | None = None) -> bytes:
    """An image's only layer, as a tar archive without times and owners."""
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w", format=tarfile.USTAR_FORMAT) as tar:

        def add(name: str, kind: bytes, content: bytes = b"", target: str = "") -> None:
            entry = tarfile.TarInfo(name)
            entry.type, entry.mode, entry.size, entry.linkname = kind, 0o755, len(content), target
            tar.addfile(entry, io.BytesIO(content))

        for folder in ("bin", "tmp", "www"):
            add(folder, tarfile.DIRTYPE)
        add("bin/busybox", tarfile.REGTYPE, BUSYBOX.read_bytes())
        for applet in applets:
            add(f"bin/{applet}", tarfile.SYMTYPE, target="busybox")
        for name, content in (files or {}).items():
            add(name, tarfile.REGTYPE, content)
    return archive.getvalue()


def image(files: bytes, settings: Mapping[str, object], below: Sequence[Layer] = ()) -> tuple[bytes, list[bytes]]:
    """The OCI manifest of an image whose top layer is `files`, and the blobs that it names."""
    layers = [*below, Layer(gzip.compress(files, mtime=0), digest(files))]
    config = json.dumps(
        {
            "architecture": ARCHITECTURES.get(platform.machine(), platform.machine()),
            "os": "linux",
            "config": settings,
            "rootfs": {"type": "layers", "diff_ids": [layer.diff_id for layer in layers]},
        }
    ).encode()

    def descriptor(kind: str, blob: bytes) -> dict[str, object]:
        return {"mediaType": f"{MEDIA_TYPE}.{kind}", "digest": digest(blob), "size": len(blob)}

    manifest = {
        "schemaVersion": 2,
        "mediaType": f"{MEDIA_TYPE}.manifest.v1+json",
        "config": descriptor("config.v1+json", config),
        "layers": [descriptor("layer.v1.tar+gzip", layer.compressed) for layer in layers],
    }
    return json.dumps(manifest).encode(), [config, *(layer.compressed for layer in layers)]


def request(
    address: str, method: str, path: str, body: bytes = b"", kind: str = "application/octet-stream"
) -> str:
    """Sends one request to the registry, and returns the Location of its answer."""
    with contextlib.closing(http.client.HTTPConnection(address, timeout=TIMEOUT)) as connection:
        connection.request(method, path, body, {"Content-Type": kind})
        answer = connection.getresponse()
        text = answer.read().decode(errors="replace").strip()
        if answer.status >= 300:
            raise RegistryError(f"{method} {path} at {address} failed: {answer.status} {text}")
        return answer.getheader("Location", "")


def push(address: str, repository: str, tag: str, built: tuple[bytes, list[bytes]]) -> str:
    """Uploads an image, and returns its digest."""
    manifest, blobs = built
    for blob in blobs:
        upload = urllib.parse.urlsplit(request(address, "POST", f"/v2/{repository}/blobs/uploads/"))
        request(address, "PUT", f"{upload.path}?{upload.query}&digest={digest(blob)}", blob)
    kind = f"{MEDIA_TYPE}.manifest.v1+json"
    request(address, "PUT", f"/v2/{repository}/manifests/{tag}", manifest, kind)
    return digest(manifest)


def check_requirements(address: str) -> None:
    """Fails before anything is started, so that nothing is pushed to another program's port."""
    if not shutil.which("docker-registry") or not BUSYBOX.exists():
        raise RegistryError("a program is missing. Run 'apt-get install docker-registry busybox-static'")
    host, _, port = address.rpartition(":")
    if not host or not port.isdecimal() or not 0 < int(port) < 65536:
        raise RegistryError(f"'{address}' is not ADDRESS:PORT")
    try:
        socket.create_server((host, int(port))).close()
    except OSError as error:
        raise RegistryError(f"cannot listen on {address}: {error.strerror}") from error


def wait_until_listening(address: str, process: subprocess.Popen[bytes], log: pathlib.Path) -> None:
    deadline = time.monotonic() + TIMEOUT
    while process.poll() is None and time.monotonic() < deadline:
        try:
            request(address, "GET", "/v2/")
        except OSError:
            time.sleep(0.02)
        else:
            return
    raise RegistryError(f"docker-registry does not listen on {address}: see '{log}'")


@contextlib.contextmanager
def serving(address: str, folder: pathlib.Path) -> Iterator[subprocess.Popen[bytes]]:
    """Runs an empty or earlier filled registry for the length of a `with` block."""
    check_requirements(address)
    folder.mkdir(parents=True, exist_ok=True)
    config, log = folder / "config.yml", folder / "registry.log"
    settings = {
        "version": 0.1,
        "storage": {"filesystem": {"rootdirectory": str(folder.resolve() / "data")}},
        "http": {"addr": address},
    }
    config.write_text(json.dumps(settings))
    # The registry must not outlive this process, even when that is killed.
    command = ["setpriv", "--pdeathsig", "KILL", "docker-registry", "serve", str(config)]
    with log.open("wb") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
        try:
            wait_until_listening(address, process, log)
            yield process
        finally:
            process.kill()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("verb", choices=["serve"])
    parser.add_argument("address", metavar="ADDRESS:PORT")
    parser.add_argument("folder", metavar="FOLDER", type=pathlib.Path)
    flags = parser.parse_args()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        with serving(flags.address, flags.folder) as process:
            web = image(root_file_system(), {"Env": ["PATH=/bin", "PORT=8080"], "Cmd": ["sh", "-c", COMMAND]})
            print(f"{flags.address}/{REPOSITORY}:{TAG} {push(flags.address, REPOSITORY, TAG, web)}", flush=True)
            raise RegistryError(f"docker-registry exited with code {process.wait()}")
    except KeyboardInterrupt:
        return 0
    except (RegistryError, OSError) as error:
        print(f"registry: {error}", file=sys.stderr)
        return 1


if __name__ == "__main__":
    sys.exit(main())
