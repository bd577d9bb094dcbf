"""A Debian archive of the packages that a test image was built from, signed with a key of its own.

It is a folder for a static web server, with `debian` (trixie) and `debian-security` (trixie-security). Each method
that changes it publishes the change at once. It needs root and gpg.
"""

import email.utils
import hashlib
import os
import pathlib
import re
import subprocess
import tempfile
import time

from nodes import cached, rig, until

BRIDGE = "10.99.0.254"
SUITES = {"main": ("debian", "trixie"), "security": ("debian-security", "trixie-security")}
DAY = 86400


def parse(text):
    """The fields of a control file or of a record of a package list."""
    return dict(re.findall(r"^(\S+): ?(.*(?:\n .*)*)", text, re.MULTILINE))


def render(fields):
    return "".join(f"{name}: {value}\n" for name, value in fields.items())


def append_bytes(tree):
    """Changes each program and library, but not what it does."""
    files = [path for path in (tree / "usr").rglob("*") if path.is_file() and not path.is_symlink()]
    for path in [path for path in files if path.read_bytes().startswith(b"\x7fELF")] or tree.rglob("copyright"):
        with path.open("a") as file:
            file.write(parse((tree / "DEBIAN/control").read_text())["Version"])


class Archive:
    """`image` is the path of any file that compose/image has printed, such as the .raw. `key` is the public key's."""

    def __init__(self, folder, image):
        self.folder, image = pathlib.Path(folder), pathlib.Path(image)
        self.key = self.folder / "archive-key"
        self.originals, self.updates = {}, {}
        self.serial, self.signer, self.is_expired = 0, "archive", False
        # In the past, so that a machine whose clock is behind accepts the dates.
        self.start = int(time.time()) - DAY
        self.home = tempfile.TemporaryDirectory(prefix="gpg-")
        for top, _ in SUITES.values():
            (self.folder / top / "pool").mkdir(parents=True)
        inputs = image.with_name(f".{image.stem.removesuffix('.builder')}.inputs")
        for debs in ("tool-debs", "debs"):
            self.add_originals((inputs / debs).resolve())
        for name in ("archive", "forger"):
            self.gpg("--passphrase", "", "--quick-generate-key", name, "ed25519", "sign", "never")
        self.key.write_text(self.gpg("--armor", "--export", "archive"))
        self.publish()

    def serve(self, port=8070):
        """Serves it on the bridge until the rig goes down. Returns the value for MARTLET_MIRROR."""
        rig("spawn", "python3", "-m", "http.server", "--bind", BRIDGE, "--directory", str(self.folder), str(port))
        url = f"http://{BRIDGE}:{port}/debian"
        question = ("outside", "curl", "-fs", "--noproxy", "*", f"{url}/dists/trixie/InRelease")
        until("the archive answers", lambda: rig(*question, check=False).stdout)
        return url

    def update(self, package, change=None):
        """Publishes a higher version of the original package as a security update, and returns that version.

        `change(tree)` edits its files, also those in tree/DEBIAN; by default, its programs and libraries get longer.
        """
        _, original = self.originals[package]
        self.updates[package] = self.repack(self.file_of(package), original["Version"], change or append_bytes)
        self.publish()
        return self.updates[package]["Version"]

    def withdraw(self, package):
        """Takes an update back. That of the kernel has the name of its metapackage, `self.metapackage`."""
        del self.updates[package]
        self.publish()

    def update_kernel(self):
        """Publishes another of Debian's cloud kernels as the newest. Returns what `uname -r` prints in it."""
        (file,) = pathlib.Path(cached(f"other_kernel {self.kernel}")).glob("*.deb")
        record = self.repack(file, self.originals[self.kernel][1]["Version"], lambda _: None)
        self.updates[record["Package"]] = record
        self.updates[self.metapackage] = self.metapackage_of(record)
        self.publish()
        return record["Package"].removeprefix("linux-image-")

    def expire(self):
        self.is_expired = True
        self.publish()

    def forge(self):
        self.signer = "forger"
        self.publish()

    def restore(self):
        """Undoes `expire` and `forge`. The updates stay."""
        self.signer, self.is_expired = "archive", False
        self.publish()

    def add_originals(self, debs):
        texts = (debs / "Packages").read_text().strip().split("\n\n")
        records = {record["Package"]: record for record in map(parse, texts)}
        for line in (debs / "table").read_text().splitlines():
            name, _, _, _, suite, use, *_ = line.split("\t")
            self.originals[name] = suite, records[name] | {"Filename": f"pool/{name}.deb"}
            self.file_of(name).unlink(missing_ok=True)
            self.file_of(name).symlink_to(debs / f"{name}.deb")
            if use == "kernel":
                self.kernel = name
                self.metapackage = "linux-image-cloud-amd64" if "-cloud-" in name else "linux-image-amd64"
                self.originals[self.metapackage] = suite, self.metapackage_of(self.originals[name][1])

    def file_of(self, package):
        suite, record = self.originals[package]
        return self.folder / SUITES[suite][0] / record["Filename"]

    def metapackage_of(self, kernel):
        """Only its record is ever read."""
        kept = {name: kernel[name] for name in ("Version", "Architecture", "Filename", "Size", "SHA256")}
        return {"Package": self.metapackage, "Depends": f"{kernel['Package']} (= {kernel['Version']})", **kept}

    def repack(self, file, old_version, change):
        """Writes the package with a version above `old_version` into the security suite, and returns its record."""
        suffix = f"+test{self.serial}"
        with tempfile.TemporaryDirectory() as scratch:
            tree = pathlib.Path(scratch, "tree")
            subprocess.run(["dpkg-deb", "--raw-extract", file, tree], check=True)
            control = tree / "DEBIAN/control"
            fields = parse(control.read_text())
            name, version = fields["Package"], old_version + suffix
            # Other packages of its source may depend on the exact version.
            provides = ", ".join(filter(None, [fields.get("Provides"), f"{name} (= {fields['Version']})"]))
            fields |= {"Version": version, "Provides": provides}
            if "Source" in fields:
                fields["Source"] = fields["Source"].replace(")", f"{suffix})")
            if name.startswith("linux-image-"):
                fields["Built-Using"] = f"linux (= {version})"
            control.write_text(render(fields))
            change(tree)
            size = sum(path.lstat().st_size for path in tree.rglob("*")) >> 10
            fields = parse(control.read_text()) | {"Installed-Size": size}
            path = f"pool/{name}-{self.serial}.deb"
            new = self.folder / SUITES["security"][0] / path
            subprocess.run(["dpkg-deb", "-Zzstd", "-z1", "--build", tree, new], check=True, stdout=subprocess.DEVNULL)
        content = new.read_bytes()
        return fields | {"Filename": path, "Size": len(content), "SHA256": hashlib.sha256(content).hexdigest()}

    def gpg(self, *words, stdin=None):
        home = ["--homedir", self.home.name]
        try:
            command = ["gpg", *home, "--batch", "--faked-system-time", f"{self.start}!", *words]
            return subprocess.run(command, input=stdin, capture_output=True, text=True, check=True).stdout
        finally:
            subprocess.run(["gpgconf", *home, "--kill", "gpg-agent"], check=True)

    def publish(self):
        # apt and the web server take a file for unchanged unless its date is a second later.
        self.serial += 1
        date = self.start + self.serial
        records = [*self.originals.values(), *(("security", record) for record in self.updates.values())]
        for suite, (top, codename) in SUITES.items():
            packages = "".join(f"{render(record)}\n" for place, record in records if place == suite).encode()
            digest = hashlib.sha256(packages).hexdigest()
            folder = self.folder / top / "dists" / codename
            # By its hash, so that a client that is reading meanwhile gets the list of its Release file.
            by_hash = folder / "main/binary-amd64/by-hash/SHA256"
            by_hash.mkdir(parents=True, exist_ok=True)
            if not (by_hash / digest).exists():
                (by_hash / digest).write_bytes(packages)
            release = {
                "Codename": codename,
                "Date": email.utils.formatdate(date, usegmt=True),
                "Valid-Until": email.utils.formatdate(date + (1 if self.is_expired else 30 * DAY), usegmt=True),
                "Acquire-By-Hash": "yes",
                "Architectures": "amd64",
                "Components": "main",
            }
            text = f"{render(release)}SHA256:\n {digest} {len(packages)} main/binary-amd64/Packages\n"
            (folder / "new").write_text(self.gpg("--local-user", self.signer, "--clearsign", stdin=text))
            os.utime(folder / "new", (date, date))
            (folder / "new").rename(folder / "InRelease")
