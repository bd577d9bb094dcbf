"""Image archives for `martlet image push`, and a workstation's own storage for buildah."""

import gzip
import io
import json
import random
import subprocess
import tarfile

from container_images import layer, registry
from nodes import rig_folder
from releases import FOLDER

# Neither podman nor Python compresses to the bytes that GNU gzip does.
BASE = registry.Layer(
    subprocess.run(["gzip", "-n1"], input=layer(), capture_output=True, check=True).stdout, registry.digest(layer())
)


def tar(files):
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as writer:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(data)
            writer.addfile(entry, io.BytesIO(data))
    return content.getvalue()


def descriptor(kind, blob, **more):
    return {"mediaType": f"{registry.MEDIA_TYPE}.{kind}", "digest": registry.digest(blob), "size": len(blob), **more}


def archive(name, version, filler=0, as_list=False):
    """Writes a gzipped OCI archive of BusyBox and a layer with the version. Returns its path and the digest."""
    top = tar({"app/version": version.encode(), "filler": random.Random(version).randbytes(filler)})
    return pack(name, version, *registry.image(top, {"Cmd": ["sleep", "999"]}, [BASE]), as_list)


def pack(name, version, root, blobs, as_list=False):
    """The same for any manifest and its blobs."""
    kind = "manifest.v1+json"
    if as_list:
        platform = {"os": "linux", "architecture": json.loads(blobs[0])["architecture"]}
        blobs.append(root)
        root = json.dumps({"schemaVersion": 2, "manifests": [descriptor(kind, root, platform=platform)]}).encode()
        kind = "index.v1+json"
    index = {"manifests": [descriptor(kind, root, annotations={"org.opencontainers.image.ref.name": name})]}
    files = {"blobs/" + registry.digest(blob).replace(":", "/"): blob for blob in (root, *blobs)}
    path = FOLDER / f"{version}.tar.gz"
    path.write_bytes(gzip.compress(tar({**files, "index.json": json.dumps(index).encode()}), 1))
    return path, registry.digest(root)


def builder_environment():
    """The variables with which buildah keeps its images in the rig's folder, which can hold an overlay."""
    path, folder = FOLDER / "storage.conf", rig_folder() / "builder"
    path.write_text(f'[storage]\ndriver = "overlay"\ngraphroot = "{folder}/graph"\nrunroot = "{folder}/run"\n')
    return {"CONTAINERS_STORAGE_CONF": str(path), "MARTLET_BUILDER": "buildah", "XDG_CACHE_HOME": str(FOLDER / "cache")}
