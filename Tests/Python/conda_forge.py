"""Programs from conda-forge, in the cache of compose/."""

import fcntl
import os
import pathlib
import shutil
import subprocess

from harness import ROOT, Skip


def program(name: str, package: str) -> pathlib.Path:
    """Installs the package on first use."""
    state = pathlib.Path(os.environ.get("MARTLET_STATE") or ROOT / ".martlet")
    prefix = pathlib.Path(os.environ.get("MARTLET_CACHE") or state / "cache") / name
    prefix.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{prefix}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (prefix / "bin" / name).exists():
            if not shutil.which("micromamba"):
                raise Skip("micromamba is missing")
            create = ["micromamba", "create", "-y", "-q", "-p", str(prefix), "--override-channels"]
            subprocess.run([*create, "-c", "conda-forge", package], check=True)
    return prefix / "bin" / name
