"""martlet-update on a node that boots the image: refusals, fallback, confirmation and rollback.

The node is a cluster of one with certificates, and the operator works from outside. The tests run in order.
"""

import json
import struct
import subprocess

from clusters import ONE_WITH_REGISTRY
from image_nodes import destructive, main, needs, node, slot, slow, until, write
from releases import FOLDER, MARTLET, bundle, martlet

SLOTS = "/dev/disk/by-partlabel/martlet-root-"
BY_ADDRESS = ("--address", "10.99.0.1")

FAILS_IN_SLOT_B = """\
[Service]
ExecStartPre=+/bin/grep -qx a /run/martlet-boot/slot
"""

SKIPPED_IN_SLOT_B = """\
[Service]
ExecCondition=+/bin/grep -qx a /run/martlet-boot/slot
"""

HANGS_IN_SLOT_B = """\
[Service]
ExecStartPost=+/bin/sh -c 'grep -qx a /run/martlet-boot/slot || kill -STOP $MAINPID'
WatchdogSec=3s
WatchdogSignal=SIGKILL
"""


def update(*words, code=0):
    return martlet("update", *words, code=code)


def status():
    return json.loads(update("status", "--json", *BY_ADDRESS).stdout)


def slots():
    return [(each["version"], each["state"]) for each in status()["slots"]]


def install(file, code=0):
    return update("install", file, *BY_ADDRESS, code=code)


def reboot(code=0):
    return update("reboot", "--wait", "--yes", "--timeout", "2m", *BY_ADDRESS, code=code)


def sh(script):
    return node("n1", "sh", "-ec", script).stdout.strip()


def entries():
    return sh("ls /efi/loader/entries").split()


def checksum(name):
    return sh(f"cksum {SLOTS}{name} /efi/EFI/martlet/{name}.efi")


def await_registration():
    until("n1 is found through the store", lambda: update("status", "--machine", "n1", code=None).returncode == 0)


def break_in_slot_b(unit, drop_in=FAILS_IN_SLOT_B):
    """Only one unit is broken at a time; None repairs it."""
    sh("rm -f /etc/systemd/system/*.d/broken.conf")
    if unit:
        write("n1", f"/etc/systemd/system/{unit}.d/broken.conf", drop_in)


def test_a_new_machine_has_one_good_slot():
    assert slots() == [("1", "good"), ("", "empty")]
    assert "the other slot is empty" in update("rollback", *BY_ADDRESS, code=1).stderr
    assert [row["version"] for row in json.loads(update("status", "--all", "--json").stdout)] == ["1"]
    assert json.loads(sh("martlet update status --json"))["machine"] == "n1"


def test_a_machine_certificate_reads_but_does_not_change():
    node("n1", "martlet", "update", "status", *BY_ADDRESS)
    for verb in (["rollback"], ["reboot", "--yes"], ["install", "/usr/lib/os-release"]):
        done = node("n1", "martlet", "update", *verb, *BY_ADDRESS, check=False)
        assert done.returncode == 1 and "common name 'root'" in done.stderr, done


def test_the_port_opens_once_it_is_free_and_the_certificate_is_back():
    def status_line():
        return sh("systemctl show -P StatusText martlet-update")

    sh("mkdir /run/late; cp /etc/martlet/pki/machine.key /etc/martlet/pki/ca.crt /run/late")
    settings = "cert-file = /run/late/machine.crt\nkey-file = /run/late/machine.key\nca-file = /run/late/ca.crt\n"
    write("n1", "/etc/martlet/update.conf", settings)
    sh("chmod 600 /run/late/machine.key; systemctl stop martlet-update")
    sh("systemd-run --unit busy --socket-property ListenStream=0.0.0.0:2387 sleep infinity")
    sh("systemctl start martlet-update")
    process = sh("systemctl show -P MainPID martlet-update")
    assert "/run/late/machine.crt" in status_line()
    sh("cp /etc/martlet/pki/machine.crt /run/late")
    until("only the port is missing", lambda: "address in use" in status_line())
    sh("systemctl stop 'busy.*'")
    until("it has recovered", lambda: status_line().startswith("running version 1"))
    await_registration()
    assert slots() == [("1", "good"), ("", "empty")]
    assert sh("systemctl show -P MainPID martlet-update") == process
    sh("rm -r /etc/martlet/update.conf /run/late; systemctl restart martlet-update")
    await_registration()


def test_an_installation_leaves_the_running_slot_alone():
    before = checksum("a")
    update("install", bundle("2"), "--machine", "n1")
    assert entries() == ["martlet-a.conf", "martlet-b+3.conf"]
    assert checksum("a") == before


def test_a_bad_header_leaves_the_passive_slot_alone():
    before = checksum("b")
    key, foreign, bad = FOLDER / "other.pem", FOLDER / "foreign.update", FOLDER / "bad.update"
    subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", key], check=True)
    build = ["--root", __file__, "--uki", __file__, "--version", "3", "--key", key, "--output", foreign]
    subprocess.run([MARTLET, "release", "build", *build], check=True, capture_output=True)
    assert "not a trusted release key" in install(foreign, code=1).stderr
    assert "version 1 is already running" in install(bundle("1"), code=1).stderr
    good = bundle("2").read_bytes()
    for content, reason in (
        (b"", "not a release bundle"),
        (good[:100], "truncated"),
        (good[:-1], "truncated"),
        (good.replace(b'"version":"2"', b'"version":"3"', 1), "signature does not match"),
    ):
        bad.write_bytes(content)
        assert reason in install(bad, code=1).stderr, reason
    assert (checksum("b"), entries()) == (before, ["martlet-a.conf", "martlet-b+3.conf"])


def test_a_damaged_segment_leaves_the_passive_slot_empty():
    content = bytearray(bundle("2").read_bytes())
    (size,) = struct.unpack_from("<I", content, 12)
    first = json.loads(content[16 : 16 + size])["parts"][0]["segments"][0]
    content[16 + size + 100 + first["stored_size"] + 50] ^= 1
    (FOLDER / "bad.update").write_bytes(content)
    assert "segment 2 of 'root' is damaged" in install(FOLDER / "bad.update", code=1).stderr
    assert (slots(), entries()) == ([("1", "good"), ("", "empty")], ["martlet-a.conf"])


def test_a_release_whose_store_cannot_start_falls_back():
    break_in_slot_b("martlet-store@.service")
    write("n1", "/etc/martlet/update.conf", "boot-deadline = 2s\n")
    install(bundle("2"))
    error = reboot(code=1).stderr
    assert "fell back to version 1 in slot a" in error and "martlet-store does not respond" in error, error
    assert (status()["failed_version"], entries()) == ("2", ["martlet-a.conf", "martlet-b+0-1.conf"])
    assert "failed its trial boot" in update("rollback", *BY_ADDRESS, code=1).stderr


@slow
def test_systemd_uses_up_the_tries_if_the_daemon_cannot_start():
    break_in_slot_b("martlet-update.service")
    install(bundle("2"))
    assert "no try was left after 3" in reboot(code=1).stderr
    assert (slot("n1"), entries()) == ("a", ["martlet-a.conf", "martlet-b+0-3.conf"])


@slow
def test_systemd_reboots_if_the_daemon_hangs_or_is_never_started():
    timer = "/etc/systemd/system/martlet-update-fallback.timer.d/broken.conf"
    for drop_in in (HANGS_IN_SLOT_B, SKIPPED_IN_SLOT_B):
        break_in_slot_b("martlet-update.service", drop_in)
        if drop_in is SKIPPED_IN_SLOT_B:
            write("n1", timer, "[Timer]\nOnActiveSec=1s\n")
        sh("cd /efi/loader/entries; mv martlet-b+0-*.conf martlet-b+1.conf")
        assert "fell back to version 1" in reboot(code=1).stderr
        assert entries() == ["martlet-a.conf", "martlet-b+0-1.conf"]


@destructive
def test_a_healthy_boot_is_confirmed():
    break_in_slot_b(None)
    sh("rm -f /etc/martlet/update.conf")
    install(bundle("2"))
    assert "runs version 2 in slot b" in reboot().stdout
    assert (slots(), status()["failure"]) == ([("1", "good"), ("2", "good")], "")
    assert (slot("n1"), entries()) == ("b", ["martlet-a.conf", "martlet-b.conf"])


@needs(test_a_healthy_boot_is_confirmed)
def test_a_rollback_returns_to_the_old_release():
    update("rollback", *BY_ADDRESS)
    assert "runs version 1 in slot a" in reboot().stdout
    assert slots() == [("1", "good"), ("2", "good")]


def test_kernel_arguments_get_an_entry_of_their_own_unless_they_are_invalid():
    def apply(text, event):
        write("n1", "/etc/martlet/kernel-arguments", text)
        sh("systemctl restart martlet-update")
        until(f"the history has '{event}'", lambda: event in sh("martlet update history"))
        return set(entries()) - {"martlet-a.conf", "martlet-b.conf"}

    assert apply("panic=0\n", "'panic' is reserved") == set()
    assert apply("nosmt\n", "next boot: nosmt") == {"martlet-a+1.conf"}
    sh("grep '^options .* martlet.verity=.* nosmt$' /efi/loader/entries/martlet-a+1.conf")
    assert apply("", "next boot: none") == set()


@slow
@needs(test_a_rollback_returns_to_the_old_release)
def test_an_unhealthy_boot_with_new_kernel_arguments_is_undone():
    # A node has the host's command line, so the daemon is shown another one, for one boot.
    write("n1", "/etc/martlet/kernel-arguments", "nosmt\n")
    write("n1", "/var/lib/cmdline", "martlet.added=1 nosmt\n")
    write("n1", "/etc/martlet/update.conf", "boot-deadline = 1s\nhealth-unit = absent.service\n")
    shown = "[Service]\nBindReadOnlyPaths=-/var/lib/cmdline:/proc/cmdline\nExecStartPost=+rm -f /var/lib/cmdline\n"
    write("n1", "/etc/systemd/system/martlet-update.service.d/cmdline.conf", shown)
    error = reboot(code=1).stderr
    assert "new kernel arguments (nosmt)" in error and "absent.service" in error, error
    sh("rm /etc/martlet/kernel-arguments; systemctl restart martlet-update")
    until("the failed entry is gone", lambda: entries() == ["martlet-a.conf", "martlet-b.conf"])


def test_an_unhealthy_machine_without_a_good_slot_stays_up():
    write("n1", "/etc/martlet/update.conf", "boot-deadline = 1s\nhealth-check = absent=127.0.0.1:9\n")
    sh("cd /efi/loader/entries; rm martlet-b.conf; mv martlet-a.conf martlet-a+3.conf")
    assert "no good slot to return to: absent does not respond" in reboot(code=1).stderr
    boot = status()["boot"]
    sh("systemctl stop martlet-update; systemctl start martlet-update-fallback martlet-update")
    assert (status()["boot"], entries()) == (boot, ["martlet-a+2-1.conf"])


if __name__ == "__main__":
    main(__doc__, globals(), await_registration, cluster=ONE_WITH_REGISTRY)
