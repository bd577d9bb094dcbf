"""Updates from a file, a URL and martlet-update-server on a cluster of one, and what can go wrong with them.

The tests run in order.
"""

import atexit
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import time

from clusters import ONE_WITH_REGISTRY
from image_nodes import destructive, main, needs, node, slot, slow, until, write
from nodes import RIG, ROOT
from releases import (
    FOLDER,
    KEY,
    STATE,
    await_event,
    bundle,
    configure,
    delta,
    history,
    martlet,
    query,
    release,
    sh,
    small_bundle,
)

WEB = "http://10.99.0.254:8000"
N1 = ("--address", "10.99.0.1")
LOADER = "/efi/EFI/BOOT/BOOTX64.EFI"


def setup():
    pem = FOLDER / "server.pem"
    request = ["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=releases"]
    names = ["-addext", "subjectAltName=IP:10.99.0.254", "-keyout", pem, "-out", FOLDER / "ca.pem"]
    subprocess.run([*request, *names], check=True, capture_output=True)
    pem.write_text(pem.read_text() + (FOLDER / "ca.pem").read_text())
    serve = [RIG, "outside", sys.executable, pathlib.Path(__file__).with_name("release_server.py"), FOLDER]
    server = subprocess.Popen(serve, stdout=subprocess.PIPE, start_new_session=True)
    atexit.register(os.killpg, server.pid, signal.SIGKILL)
    assert server.stdout.readline() == b"ready\n"


def cleanup():
    martlet("update", "rollback", *N1)
    sh("n1", "rm /etc/martlet/update.conf /etc/martlet/releases.crt; systemctl restart martlet-update")


def status():
    return query("update", "status", *N1) or {}


def slots():
    return [(each["version"], each["state"]) for each in status().get("slots", [])]


def check(settings, code=0):
    configure("n1", f"strategy = off\n{settings}\n")
    return martlet("update", "check", *N1, code=code)


def await_staged(version):
    until(f"version {version} is installed", lambda: slots()[1:] == [(version, "trial")])


def requests(name):
    return [line for line in (FOLDER / "requests").read_text().splitlines() if name in line]


def copy_in(path, folder):
    with open(path, "rb") as file:
        script = f"mkdir -p {folder}; cat >{folder}/{path.name}; chmod 644 {folder}/{path.name}"
        subprocess.run([RIG, "exec", "n1", "sh", "-ec", script], stdin=file, check=True)


def test_a_bad_answer_is_an_error():
    assert "no source of updates" in martlet("update", "check", *N1, code=1).stderr
    for path, reason in (("stall", "stalled for 1 s"), ("endless", "is over 65536 bytes"), ("entities", "DOCTYPE")):
        assert reason in check(f"server = {WEB}/{path}\ndownload-timeout = 1s", code=1).stderr, path
    assert "HTTP status 404" in check(f"source = {WEB}/files/missing", code=1).stderr
    assert "not a release bundle" in check(f"source = {WEB}/files/ca.pem", code=1).stderr
    assert slots() == [("1", "good"), ("", "empty")]


def test_no_message_holds_a_password_or_a_query():
    source = "source = http://me:SECRET@10.99.0.254:8000/files/missing?sig=SECRET"
    for settings, reason in (
        (source, f"{WEB}/files/missing: HTTP status 404"),
        (f"{source}\nproxy = http://ops:SECRET#@10.99.0.254:8000", "write '#' as %23"),
    ):
        shown = check(settings, code=1).stderr + str(query("update", "why", *N1))
        assert reason in shown and "SECRET" not in shown, shown
    kept = str(history("n1")) + sh("n1", "journalctl --unit martlet-update")
    assert "%23" in kept and "SECRET" not in kept, kept


def test_tls_is_verified_against_a_private_ca():
    source = f"source = https://10.99.0.254:8443/files/{small_bundle('3').name}"
    assert "certificate" in check(source, code=1).stderr
    write("n1", "/etc/martlet/releases.crt", (FOLDER / "ca.pem").read_text())
    assert "version 3 is available" in check(f"{source}\nsource-ca-file = /etc/martlet/releases.crt").stdout
    await_staged("3")


def test_a_proxy_and_a_rate_limit_are_used():
    name, began = small_bundle("4").name, time.monotonic()
    check(f"source = http://releases.invalid/files/{name}\nproxy = {WEB}\ndownload-rate = 2MiB")
    await_staged("4")
    assert time.monotonic() - began > 1.4


@slow
@needs(test_a_proxy_and_a_rate_limit_are_used)
def test_a_download_continues_after_the_server_vanishes():
    for version, mode in (("5", "vanish"), ("6", "plain")):
        name = small_bundle(version).name
        check(f"source = {WEB}/vanish/{name}")
        await_event("n1", f"cannot change to version {version}")
        assert slots()[1] == (str(int(version) - 1), "trial")
        check(f"source = {WEB}/{mode}/{name}")
        await_staged(version)
        assert any(line.startswith(f"/{mode}/{name} bytes=") for line in requests(name)), requests(name)


@slow
def test_a_damaged_download_leaves_the_slots_alone():
    path = small_bundle("7")
    path.write_bytes(path.read_bytes()[:-2000] + bytes(2000))
    check(f"source = {WEB}/files/{path.name}")
    assert "is damaged" in await_event("n1", "cannot change to version 7")
    assert slots() == [("1", "good"), ("6", "trial")]


@slow
def test_a_delta_that_does_not_fit_the_running_slot_is_followed_by_the_full_bundle():
    path = small_bundle("8", "--expires", "2020-01-01")
    release("delta", small_bundle("1"), path, "--key", KEY, "--level", "1")
    for each in (path, path.with_name(f"{path.name}.from-1")):
        copy_in(each, "/var/lib/releases")
    check(f"source = /var/lib/releases/{path.name}")
    await_staged("8")
    assert "'root' of version 1 is damaged" in await_event("n1", "not using a delta to version 8")
    until("the expiry is an alarm", lambda: "version 8 expired at 2020-01-01" in martlet("status").stdout)


@slow
def test_a_full_partition_is_named_before_anything_changes():
    name, cache = small_bundle("9").name, "/var/lib/martlet/update/bundles"
    sh("n1", f"mount -t tmpfs -o size=1m tmpfs {cache}")
    check(f"source = {WEB}/files/{name}")
    assert "Free some space" in await_event("n1", "cannot change to version 9")
    sh("n1", f"umount --lazy {cache}")
    sh("n1", "cp -r /efi/loader /run; mount -t tmpfs -o size=32k tmpfs /efi; cp -r /run/loader /efi")
    configure("n1", "strategy = off")
    assert "/efi has room for" in martlet("update", "install", FOLDER / name, *N1, code=1).stderr
    sh("n1", "umount --lazy /efi")
    configure("n1", "strategy = off")
    assert slots() == [("1", "good"), ("8", "trial")]


@slow
def test_an_interrupted_installation_resumes_and_is_still_verified():
    path, cut = small_bundle("10", mebibytes=24), FOLDER / "cut.update"
    cut.write_bytes(path.read_bytes()[: -(1 << 20)] + bytes(1 << 20))
    martlet("update", "install", cut, *N1, code=1)
    assert sh("n1", "cat /var/lib/martlet/update/progress").split()[::2] == ["b", str(18 << 20)]
    sh("n1", "echo damage | dd of=/dev/disk/by-partlabel/martlet-root-b conv=notrunc status=none")
    assert "does not hold what was written" in martlet("update", "install", path, *N1, code=1).stderr
    assert slots()[1] == ("", "empty")
    martlet("update", "install", path, *N1)


@slow
def test_a_downgrade_needs_an_order():
    old = small_bundle("0.9")
    assert "add --allow-downgrade" in martlet("update", "install", old, *N1, code=1).stderr
    martlet("update", "install", old, "--allow-downgrade", *N1)
    assert "withdrew" in martlet("update", "rollback", *N1).stdout
    check(f"source = {WEB}/files/{old.name}")
    assert "older than version 1" in martlet("update", "why", *N1).stdout
    assert slots()[1] == ("", "empty")


def server_states():
    return [(row["alias"], row["version"], row["state"]) for row in query("update-server", "machines") or []]


def follow_server(settings):
    server = "server = https://10.99.0.1:2443/v1/update\nsource-ca-file = /etc/martlet/pki/ca.crt"
    configure("n1", f"{server}\n{settings}\n")
    until("the server answers", lambda: martlet("update", "check", *N1, code=None).returncode == 0)


@slow
@destructive
def test_a_release_from_the_server_waits_for_its_window_and_is_remembered_if_it_fails():
    write("n1", "/etc/martlet/update-server.conf", "listen-https = 0.0.0.0\n")
    sh("n1", "systemctl enable --now martlet-update-server")
    for path in (bundle("2"), delta()):
        martlet("update-server", "add-release", path)
    copy_in(delta(), "/var/lib/martlet/update-server")
    martlet("update-server", "set-channel", "stable", "2")
    # It is open now in UTC, but not in that zone.
    follow_server(f"window = {(time.gmtime().tm_hour - 1) % 24}:00 3h\ntime-zone = Asia/Tokyo")
    until("it waits", lambda: "maintenance window" in status()["detail"])
    assert "downloaded the delta to version 2" in history("n1") and slots()[1] == ("", "empty")
    until("the server knows", lambda: server_states() == [("n1", "1", "downloaded")])
    # An unhealthy machine would not reboot. The transient unit is gone after the next boot.
    sh("n1", "systemd-run --unit=absent.service sleep infinity")
    configure("n1", "server = http://127.0.0.1:2388/v1/update\nhealth-unit = absent.service\nboot-deadline = 1s\n")
    until("it has fallen back", lambda: slots() == [("1", "good"), ("2", "bad")])
    why = query("update", "why", *N1)
    assert "absent.service is inactive" in str(why["reasons"]) and len(why["failure_log"]) > 10, why
    # absent.service is missing in this slot too.
    until("it keeps the lock", lambda: (query("status") or {}).get("reboot_locks") == ["n1"])
    until("the rollout has halted", lambda: "the fault is the machine's" in martlet("status", code=None).stdout)


@slow
def test_the_server_halts_and_the_machine_does_not_retry():
    follow_server("")
    until("it has halted", lambda: "halted: 1 of 1 machine failed" in martlet("update-server", "status").stdout)
    until("the lock is free", lambda: (query("status") or {}).get("reboot_locks") == [])
    martlet("update", "abort")
    assert "has halted" in martlet("update", "check", *N1).stdout
    martlet("update-server", "resume", "stable")
    until("it is offered again", lambda: "version 2 is available" in martlet("update", "check", *N1).stdout)
    until("it is declined", lambda: "it failed here" in status()["detail"])
    assert slots()[1] == ("2", "bad")


@slow
@destructive
def test_a_signed_release_rotates_the_key_and_updates_the_boot_loader():
    new_key, signed = FOLDER / "new.pem", FOLDER / "rotation.update"
    subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", new_key], check=True)
    build = [ROOT / "compose" / "image", "--fast", "--version", "2.1"]
    subprocess.run(build, env={**os.environ, "MARTLET_RELEASE_KEY": str(new_key)}, check=True, capture_output=True)
    shutil.copy(STATE / "image" / "martlet-2.1.update", signed)
    assert "not a trusted release key" in check(f"source = {WEB}/files/{signed.name}", code=1).stderr
    release("sign", signed, "--key", KEY)
    write("n1", "/etc/martlet/update.conf", f"source = {WEB}/files/{signed.name}\nstrategy = etcd-lock\n")
    sh("n1", "systemctl restart martlet-update")
    sh("n1", f"sed -i 's/LoaderInfo: systemd-boot 2/LoaderInfo: systemd-boot 1/' {LOADER}")
    martlet("update", "check", *N1, code=None)
    until("version 2.1 is confirmed", lambda: slots() == [("1", "good"), ("2.1", "good")])
    await_event("n1", "updated the boot loader")
    martlet("update", "rollout")
    assert query("status")["rollout"]["automatic"]
    node("n1", "cmp", LOADER, "/usr/lib/systemd/boot/efi/systemd-bootx64.efi")
    assert slot("n1") == "b" and query("machine", "list")[0]["version"] == "2.1"
    assert "not a trusted release key" in martlet("update", "install", small_bundle("11"), *N1, code=1).stderr
    martlet("update", "install", small_bundle("11", key=new_key), *N1)


if __name__ == "__main__":
    main(__doc__, globals(), setup, cluster=ONE_WITH_REGISTRY, cleanup=cleanup)
