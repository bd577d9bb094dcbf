"""Copied disks and a long power-off, on three members and a worker that boot the image. The tests run in order."""

import subprocess

from image_nodes import add, main, node, reboot, rig, slow, until, write
from nodes import rig_folder, throughout
from releases import FOLDER, cluster, martlet, problem_kinds, query, sh

MEMBERS = ["n1", "n2", "n3"]
WORKER = "n4"
UNITS = {WORKER: "ledger", "n2": "books"}
PKI = "/etc/martlet/pki"
# Each start notes the address of its machine.
UNIT = """\
[Service]
DynamicUser=yes
StateDirectory={name}
ExecStart=sh -c 'ip -brief address >>$STATE_DIRECTORY/log; sleep 9999'
[X-Fleet]
MachineID={machine}
"""


def problems():
    return (query("health") or {}).get("problems")


def await_health():
    until("the cluster has no problem", lambda: problem_kinds() == set(), patience=180)


def addresses():
    return {row["machine"]: row["address"] for row in query("machine", "list") or [] if row["there"]}


def is_active(name, unit):
    return node(name, "systemctl", "is-active", unit, check=False).returncode == 0


def identity(name):
    return sh(name, f"hostname; cat /etc/machine-id; sha256sum <{PKI}/machine.key").splitlines()


def boot_copy(original, copy):
    """Boots the node `copy` from a copy of the state partition of `original`, after that has started again."""
    add(copy)
    for name in (original, copy):
        rig("poweroff", name)
    source, target = (rig_folder() / name / "state" for name in (original, copy))
    subprocess.run(["rm", "-rf", target], check=True)
    subprocess.run(["cp", "-a", source, target], check=True)
    rig("start", original)
    until(f"{original} is back", lambda: is_active(original, "martlet-scheduler") and original in addresses())
    # The record may still be that of its previous boot. The unit starts only once it has registered again.
    until(f"{original} runs its unit", lambda: is_active(original, UNITS[original]))
    await_health()
    rig("start", copy)

    def is_reported():
        causes = [row["cause"] for row in problems() or [] if row["id"] == f"name/{original}"]
        return any(f"10.99.0.{copy[1:]}" in cause and "disk is a copy" in cause for cause in causes)

    until("the copy is a problem", is_reported, patience=120)
    assert "--new-name" in martlet("status", code=None).stdout
    until("its other daemons stop", lambda: not is_active(copy, "martlet-discovery"))


def renew(original, copy):
    before = identity(original)
    reboot(copy, "martlet", "machine", "reset", "--local", "--new-name", copy, "--yes")
    until("the copy is a machine", lambda: addresses().get(copy) == f"10.99.0.{copy[1:]}", patience=120)
    assert identity(original) == before and not set(identity(copy)) & set(before)
    assert addresses()[original] == f"10.99.0.{original[1:]}"
    await_health()
    name = UNITS[original]
    starts = sh(copy, f"cat /var/lib/copied-from-{original}/state/private/{name}/log")
    assert f"10.99.0.{original[1:]}/" in starts and f"10.99.0.{copy[1:]}/" not in starts, starts
    assert sh(copy, f"ls -d /var/lib/{name} /var/lib/private/{name} || true") == ""
    assert {(row["machine"], row["state"]) for row in query("volume", "list")} == {(one, "current") for one in UNITS}
    assert is_active(original, name) and not is_active(copy, name)


def expire_certificate(name):
    """Replaces it with one that was issued 100 days ago."""
    own, pki = FOLDER / "machine.pem", FOLDER / "cluster" / "pki"
    own.write_text(sh(name, f"systemctl stop martlet-provision; cat {PKI}/machine.crt {PKI}/machine.key"))
    x509 = ["faketime", "-f", "-100d", "openssl", "x509", "-copy_extensions", "copy"]
    request = subprocess.check_output([*x509, "-x509toreq", "-in", own, "-signkey", own], text=True)
    sign = [*x509, "-req", "-CA", pki / "ca.crt", "-CAkey", pki / "ca.key", "-days", "90"]
    write(name, f"{PKI}/machine.crt", subprocess.check_output(sign, input=request, text=True, stderr=subprocess.PIPE))


def setup():
    cluster(len(MEMBERS), workers=1)
    for machine, name in UNITS.items():
        (FOLDER / f"{name}.service").write_text(UNIT.format(name=name, machine=machine))
        martlet("unit", "start", FOLDER / f"{name}.service")
    until("the volumes are measured", lambda: sum(bool(row["size"]) for row in query("volume", "list") or []) == 2)


@slow
def test_every_daemon_recovers_from_certificates_that_expired_while_all_was_off():
    everyone = [*MEMBERS, WORKER]
    write("n1", "/etc/martlet/update-server.conf", "dashboard = 0.0.0.0:2389\n")
    node("n1", "systemctl", "enable", "--now", "martlet-update-server")
    for name in everyone:
        expire_certificate(name)
    for name in everyone:
        rig("poweroff", name)
    # The worker comes first, and finds nobody to renew its certificate.
    for name in reversed(everyone):
        rig("start", name)

    for name in everyone:
        until(f"{name}'s updater answers", lambda name=name: query("update", "status", "--machine", name), patience=180)
        for port in (4404, 4405, 4406, 4407):
            ask = ["curl", "--silent", "--fail", f"http://127.0.0.1:{port}/health"]
            until(f"port {port} of {name} is healthy", lambda n=name, a=ask: not node(n, *a, check=False).returncode)
    page = ["curl", "--silent", "--cacert", f"{PKI}/ca.crt", "https://10.99.0.1:2389/"]
    until("the dashboard has a valid certificate", lambda: "<html" in node(WORKER, *page, check=False).stdout)
    until("the update server is healthy", lambda: sh("n1", "curl -sf http://127.0.0.1:4408/health || true"))
    await_health()
    assert is_active(WORKER, "ledger.service")
    assert all("martlet" not in sh(name, "systemctl --failed --plain --no-legend") for name in everyone)
    martlet("unit", "journal", "ledger.service")


@slow
def test_a_copy_of_a_worker_stays_out_while_the_original_is_off():
    sh(WORKER, 'podman volume create notes; echo old >"$(podman volume inspect -f {{.Mountpoint}} notes)/text"')
    boot_copy(WORKER, "n5")
    rig("poweroff", WORKER)
    until("the original is offline", lambda: WORKER not in addresses())
    reboot("n5")
    throughout("the copy stays out", lambda: WORKER not in addresses() and not is_active("n5", "ledger.service"), 20)
    rig("start", WORKER)
    until("the original is back", lambda: addresses().get(WORKER) == "10.99.0.4")
    until("it runs its unit", lambda: is_active(WORKER, "ledger.service"))


@slow
def test_the_copy_of_a_worker_becomes_a_new_machine_without_the_volumes():
    for name, reason in ((WORKER, "present name"), ("a b", "letters")):
        refused = node("n5", "martlet", "machine", "reset", "--local", "--new-name", name, "--yes", check=False)
        assert refused.returncode == 1 and reason in refused.stderr, refused.stderr
    renew(WORKER, "n5")
    assert sh("n5", "cat /var/lib/copied-from-n4/volumes/notes/_data/text; podman volume ls --quiet") == "old"


@slow
def test_the_copy_of_a_member_becomes_one_more_member():
    def members():
        return {row["name"]: row["id"] for row in query("store", "member", "list")["members"]}

    before = members()
    boot_copy("n2", "n6")
    until("the copy's store stops", lambda: not is_active("n6", "martlet-store@n2"))
    renew("n2", "n6")
    assert members() == before | {"n6": members()["n6"]}


main(__doc__, globals(), setup=setup)
