"""A directory tree for `martlet provision --root`."""

import json
import os
import pathlib
import subprocess

from processes import BINARIES

CASES = pathlib.Path(__file__).resolve().parents[1] / "CloudConfigTests" / "Cases"
ADDRESSES = {"COREOS_PRIVATE_IPV4": "192.0.2.10", "COREOS_PUBLIC_IPV4": "192.0.2.20"}
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKeTe2S4yqWPA3IbtrrPXHjLI1/r4OcLG4TNmVQUYaCO first@example.org"
RECORDS = "var/lib/martlet/provision"


class Tree:
    def __init__(self, processes, name="root", addresses=ADDRESSES):
        self.path = processes.folder / name
        self.environment = {"PATH": os.environ["PATH"], **addresses}
        self.write("etc/passwd", "root:x:0:0::/nonexistent:/bin/sh\ncore:x:500:500::/home/core:/bin/bash\n")
        self.write("etc/group", "root:x:0:\ncore:x:500:\nsudo:x:27:\ndocker:x:233:\n")
        self.write("etc/shadow", "root:*:1::::::\ncore:*:1::::::\n")

    def write(self, name, text):
        (self.path / name).parent.mkdir(parents=True, exist_ok=True)
        (self.path / name).write_text(text)

    def __getitem__(self, name):
        return (self.path / name).read_text()

    def __contains__(self, name):
        return os.path.lexists(self.path / name)

    def mode(self, name):
        info = (self.path / name).stat()
        return f"{info.st_mode & 0o7777:o} {info.st_uid}:{info.st_gid}"

    def command(self, *words):
        return [BINARIES / "martlet", "provision", *words, "--root", self.path]

    def run(self, *words, text="", code=0):
        data = text if isinstance(text, bytes) else text.encode()
        done = subprocess.run(self.command(*words), input=data, capture_output=True, env=self.environment, check=False)
        assert done.returncode == code, (words, done)
        return done.stdout.decode() + done.stderr.decode()

    def json(self, *words, text="", code=0):
        return json.loads(self.run(*words, "--json", text=text, code=code).splitlines()[0])

    def apply(self, text, code=0):
        return self.json("apply", "-", text=text, code=code)

    def stamps(self):
        return {path: (path.lstat().st_ino, path.lstat().st_ctime_ns) for path in self.path.rglob("*")}


def messages(result, kind):
    return [(row["line"], row["message"]) for row in result["messages"] if row["kind"] == kind]


def has(result, kind, line, *words):
    return any(at == line and all(word in text for word in words) for at, text in messages(result, kind))
