#!/usr/bin/env python3
"""Backups go to a real S3 server, MinIO from conda-forge, with and without TLS, and come back.

It needs micromamba, and installs the server into the cache of compose/.
"""

import pathlib
import shutil
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Python"))

import conda_forge  # noqa: E402
from backup_sites import PROCESSES, Site, check_bucket, init, martlet  # noqa: E402
from harness import collect, run_tests, scratch_folder, select, until  # noqa: E402
from loopback_ports import free_port  # noqa: E402

KEY_ID, SECRET, BUCKET = "MARTLETTEST", "a/secret+of:tests", "backups"


def start_server(folder, scheme):
    """Returns the variables that reach it. Its certificate, if any, is in FOLDER/certs."""
    port = free_port()
    pathlib.Path(folder, "minio", BUCKET).mkdir(parents=True)
    minio = conda_forge.program("minio", "minio-server")
    PROCESSES.append(subprocess.Popen(
        [minio, "server", f"{folder}/minio", "--quiet", "--address", f"127.0.0.1:{port}", "--certs-dir",
         f"{folder}/certs"], stdout=subprocess.DEVNULL,
        env={"HOME": folder, "MINIO_ROOT_USER": KEY_ID, "MINIO_ROOT_PASSWORD": SECRET, "MINIO_BROWSER": "off",
             "MINIO_UPDATE": "off"}))
    endpoint = f"{scheme}://127.0.0.1:{port}"
    ready = ["curl", "--silent", "--fail", "--insecure", "--noproxy", "*", f"{endpoint}/minio/health/cluster"]
    until("MinIO is ready", lambda: subprocess.run(ready, check=False).returncode == 0)
    return {"AWS_ACCESS_KEY_ID": KEY_ID, "AWS_SECRET_ACCESS_KEY": SECRET, "AWS_ENDPOINT_URL": endpoint}


def test_over_http(folder):
    check_bucket(folder, BUCKET, start_server(folder, "http"))


def test_over_tls_with_a_private_ca(folder):
    certs = pathlib.Path(folder, "certs")
    martlet("cert", "ca", certs)
    martlet("cert", "member", "minio", "--dir", certs, "--address", "127.0.0.1")
    shutil.copy(certs / "member-minio.crt", certs / "public.crt")
    shutil.copy(certs / "member-minio.key", certs / "private.key")
    variables = start_server(folder, "https")
    site = Site(folder, init(folder, "untrusting"), "m0").start()
    assert "certificate" in site.call("backup", "target", "set", f"s3://{BUCKET}", variables=variables, code=1).stderr
    check_bucket(folder, BUCKET, variables | {"AWS_CA_BUNDLE": str(certs / "ca.crt")})


if __name__ == "__main__":
    sys.exit(run_tests(select(collect(globals()), sys.argv[1:]), fixture=lambda: scratch_folder(PROCESSES)))
