#!/usr/bin/env python3
"""The benchmark scripts install protoc if it is missing, also when Python has protobuf already."""

import pathlib
import sys
from unittest import mock

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "compose" / "parts" / "bench"))
import ground

with mock.patch("shutil.which", return_value=None), mock.patch("os.execv"), \
        mock.patch("ground.from_parts", wraps=lambda words: words) as shell:
    ground.prepare()
section = shell.call_args_list[0].args[0].split("install_packages ")[1].split(";")[0]
assert ground.from_parts(f"package_names {section}") == "protobuf-compiler"
print("ok protoc_is_installed_when_missing")
