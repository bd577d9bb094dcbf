"""The builder under the podman of a node, and compose/image, against a Debian archive on the bridge."""

import os
import pathlib
import re
import subprocess

from debian_archive import Archive
from image_nodes import image, main, node, rig, until, up, write
from nodes import ROOT, rig_command, rig_folder
from releases import FOLDER, KEY, STATE

LIBRARY = "libtalloc2"
LIST = "usr/share/martlet/debian-packages"
RUN = ["podman", "run", "--rm", "--cap-add=SYS_ADMIN", "--network=host", "--cgroups=disabled", "--pull=never"]
RUN += ["--log-driver=none", "--read-only", "--read-only-tmpfs=false", "--volume", "/var/builder:/work"]
WORK = rig_folder() / "n1/state/builder"
archive = mirror = None


def setup():
    global archive, mirror
    up(1)
    archive = Archive(FOLDER / "archive", image())
    mirror = archive.serve()
    with pathlib.Path(image()).with_suffix(".builder.tar").open() as builder:
        subprocess.run(rig_command("exec", "n1", "podman", "load", "--quiet"), stdin=builder, check=True)
    write("n1", "/var/builder/archive-key", archive.key.read_text())


def run_builder(*words, check=True, **variables):
    options = [f"--env={name}={value}" for name, value in ({"MARTLET_MIRROR": mirror} | variables).items()]
    return node("n1", *RUN, *options, "localhost/martlet-builder:1", *words, check=check)


def error_of(*words, **variables):
    assert run_builder(*words, check=False, **variables).returncode != 0
    assert node("n1", "ls", "/var/builder").stdout.split() == ["archive-key", "error"]
    (line,) = node("n1", "cat", "/var/builder/error").stdout.splitlines()
    print(line)
    return line


def packages():
    return {line.split("\t")[0]: line.split("\t") for line in (WORK / "packages").read_text().splitlines()}


def root_hash(uki):
    return re.search(rb"martlet\.verity=\d+,(\w{64})", uki.read_bytes())[1]


def unpack(slot, name):
    subprocess.run(["fsck.erofs", f"--extract={FOLDER / name}", slot], check=True)
    return FOLDER / name


def listed(tree):
    return [line.split("\t") for line in (tree / LIST).read_text().splitlines()[1:]]


def original():
    return FOLDER / "original" if (FOLDER / "original").exists() else unpack(rig_folder() / "n1/slot-a", "original")


def test_check_lists_the_images_packages():
    run_builder("check")
    assert [columns[:4] for columns in packages().values()] == listed(original())
    assert {columns[4] for columns in packages().values()} == {"main", "security"}


def test_it_builds_what_the_image_has():
    run_builder("build", "1")
    uki = rig_folder() / "n1/efi/EFI/martlet/a.efi"
    assert root_hash(WORK / "uki") == root_hash(uki)
    assert (WORK / "uki").read_bytes() == uki.read_bytes()
    assert sorted(os.listdir(WORK)) == ["archive-key", "packages", "root", "uki"]


def test_an_update_changes_only_its_own_files():
    version = archive.update(LIBRARY)
    run_builder("check")
    checked = packages()
    assert checked[LIBRARY][1] == version and checked[LIBRARY][4] == "security"
    run_builder("build", "1-1")
    tree = unpack(WORK / "root", "updated")
    assert packages() == checked and [columns[:4] for columns in checked.values()] == listed(tree)
    command = ["diff", "--recursive", "--brief", "--no-dereference", original(), tree]
    lines = subprocess.run(command, capture_output=True, text=True).stdout.splitlines()
    changed = {re.sub(r"\.so\..*", ".so", line.split()[1].removeprefix(f"{original()}/")) for line in lines}
    assert changed == {"usr/lib/x86_64-linux-gnu/libtalloc.so", LIST, "usr/lib/os-release"}, lines
    newest = int((tree / LIST).read_text().split()[2])
    assert (tree / "usr").stat().st_mtime == newest > (original() / "usr").stat().st_mtime
    archive.withdraw(LIBRARY)


def test_check_finds_a_new_kernel():
    release = archive.update_kernel()
    run_builder("check")
    (kernel,) = [columns for columns in packages().values() if columns[2] == "linux"]
    assert kernel[0] == f"linux-image-{release}" != archive.kernel and kernel[1] == kernel[3]
    archive.withdraw(archive.metapackage)


def test_it_uses_the_proxy():
    """The archive's server answers as a proxy, because it takes the whole URL for a path."""
    (archive.folder / "http:").mkdir()
    (archive.folder / "http:/debian.invalid").symlink_to(archive.folder)
    run_builder("check", MARTLET_MIRROR="http://debian.invalid/debian", http_proxy=mirror.removesuffix("/debian"))


def test_it_takes_a_binary_key_and_the_cas_of_an_https_mirror():
    key, ca, url = FOLDER / "server.key", FOLDER / "ca.pem", "https://10.99.0.254:8071/debian"
    request = ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=archive", "-keyout", key]
    subprocess.run([*request, "-addext", "subjectAltName=IP:10.99.0.254", "-out", ca], check=True, capture_output=True)
    listen = f"OPENSSL-LISTEN:8071,bind=10.99.0.254,fork,verify=0,key={key},cert={ca}"
    rig("spawn", "socat", listen, "TCP:10.99.0.254:8070")
    until("the server's certificate is refused", lambda: "certificate" in error_of("check", MARTLET_MIRROR=url))
    (WORK / "ca-certificates.crt").write_text(ca.read_text())
    archive.gpg("--yes", "--output", WORK / "archive-key", "--export", "archive")
    run_builder("check", MARTLET_MIRROR=url)
    (WORK / "ca-certificates.crt").unlink()


def test_an_unreachable_archive_is_named_without_its_password():
    line = error_of("check", MARTLET_MIRROR="http://user:secret@10.99.0.254:9/debian")
    assert line.startswith("cannot reach the archive 'http://10.99.0.254:9/debian") and "secret" not in line
    assert "Connection refused" in line


def test_a_missing_security_suite_is_an_error():
    assert f"'{mirror}-none': 404" in error_of("check", MARTLET_SECURITY_MIRROR=f"{mirror}-none")


def test_an_expired_archive_is_stale():
    archive.expire()
    assert "is stale: its Release file expired" in error_of("check")
    archive.restore()


def test_a_forged_archive_is_refused():
    archive.forge()
    assert "is bad, or its key is unknown" in error_of("build", "2")
    archive.restore()


def test_a_package_that_differs_from_its_record_is_refused():
    archive.update(LIBRARY)
    file = archive.folder / "debian-security" / archive.updates[LIBRARY]["Filename"]
    file.write_bytes(file.read_bytes()[::-1])
    assert "does not match the archive's signature" in error_of("build", "2")
    archive.withdraw(LIBRARY)


def test_a_package_that_does_not_install_is_named():
    def need_more(tree):
        control = tree / "DEBIAN/control"
        control.write_text(control.read_text().replace("\nDepends: ", "\nDepends: nothing, "))

    def fail_to_configure(tree):
        (tree / "DEBIAN/postinst").write_text("#!/bin/sh\nexit 1\n")
        (tree / "DEBIAN/postinst").chmod(0o755)

    archive.update(LIBRARY, need_more)
    assert error_of("check").startswith(f"a package does not install: {LIBRARY} : Depends: nothing")
    archive.withdraw(LIBRARY)
    # An essential package is installed early, which keeps the test short.
    archive.update("hostname", fail_to_configure)
    assert error_of("build", "2").startswith("the package 'hostname' does not install: ")
    archive.withdraw("hostname")


def test_a_root_that_is_too_large_names_the_largest_package():
    archive.update(LIBRARY, lambda tree: (tree / "usr/lib/large").write_bytes(bytes(330 << 20)))
    line = error_of("build", "2")
    assert re.fullmatch(rf"the root is too large: it has \d+ MiB, .* 512 MiB; .* is '{LIBRARY}' with 330 MiB", line)
    archive.withdraw(LIBRARY)


def test_a_full_disk_is_named():
    for size in ("20m", "170m"):
        node("n1", "mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", "/var/builder")
        write("n1", "/var/builder/archive-key", archive.key.read_text())
        assert error_of("build", "2").startswith("the disk is full")
        node("n1", "umount", "/var/builder")


def test_bad_arguments_are_refused():
    assert error_of("build", "1/2").startswith("invalid arguments")


def test_compose_image_follows_the_archive():
    """With a state of its own, but the usual cache, in which it finds the unchanged packages installed."""
    state = FOLDER / "state"
    state.mkdir()
    subprocess.run(["cp", "-a", STATE / "packages", state], check=True)
    variables = {"MARTLET_STATE": state, "MARTLET_CACHE": os.environ.get("MARTLET_CACHE") or STATE / "cache"}
    variables |= {"MARTLET_RELEASE_KEY": KEY, "MARTLET_MIRROR": mirror, "MARTLET_ARCHIVE_KEY": archive.key}
    command = ["env", "-u", "MARTLET_RUN", "no_proxy=10.99.0.254"]
    command += [f"{name}={value}" for name, value in variables.items()]
    command += [str(ROOT / "compose/image"), "--fast", "--version", "1"]
    rig("outside", *command)

    # It is not installed, so the cached installation still serves.
    old, new = archive.originals["cifs-utils"][1]["Version"], archive.update("cifs-utils")
    said = rig("outside", *command).stderr
    assert f"changed since the previous build:\n  cifs-utils {old} -> {new}\nmartlet-1:" in said, said

    archive.forge()
    done = rig("outside", *command, check=False)
    assert done.returncode == 1 and "its key is unknown" in done.stderr and "using the" not in done.stderr, done.stderr

    said = subprocess.run(["unshare", "--net", *command], capture_output=True, text=True, check=True).stderr
    assert "cannot reach the archive" in said and "0 days old" in said and "no Debian package changed" in said, said


main(__doc__, globals(), setup)
