"""The table of faults that the CLI, the dashboard and the webhook must each name, in the sample application's cluster.

The faults of one round are present at the same time, and each is timed from its own beginning and end.
"""

import glob
import pathlib
import re
import shlex
import subprocess
import time
from collections.abc import Callable
from typing import NamedTuple

import health_watch as watch
from application import SOURCE, UNITS, machine_of
from container_images import REGISTRY, save
from nodes import ROOT, node, rig, rig_command, until, write
from releases import FOLDER, bundle, martlet, query, sh

TIMEOUT = 150
HOSTILE = 'a"}<b>&'
PKI = "/etc/martlet/pki"
IDLE = "[Service]\nExecStart=/bin/sleep infinity\n"
LISTENER = "[Service]\nExecStart=/usr/bin/ncat -kl {0}\n[X-Service]\nPort={0}\nDrain=0\nCheckInterval=1s\n"
WITHOUT_SECRET = IDLE + "[X-Martlet]\nSecret=absent\n"
CONTAINER = f"[Container]\nImage={REGISTRY}/web:1\n"


class Fault(NamedTuple):
    # The problem's id, and words of its cause.
    id: str
    words: str
    begin: Callable[[], object]
    end: Callable[[], object]


def nothing():
    pass


def unit_fault(name, words, file, text):
    def begin():
        martlet("unit", "start", "--no-block", save(file, text))

    return Fault(name, words, begin, lambda: martlet("unit", "destroy", "--yes", "--no-block", file))


def shell_fault(name, words, machine, begin, end):
    return Fault(name, words, lambda: sh(machine, begin), lambda: sh(machine, end))


def effect(name, words):
    """A further problem of the fault before it."""
    return Fault(name, words, nothing, nothing)


def applications(shop=UNITS):
    def break_update():
        text = LISTENER.format(8102) + "[X-Martlet]\nUpdate=deadline=3s healthy=0s\n"
        martlet("unit", "start", save("stuck.service", text))
        broken = save("stuck.service", text.replace("ncat -kl 8102", "sleep 1d"))
        martlet("unit", "update", "stuck", "--file", broken, code=1)

    crash = CONTAINER + 'Exec=sh -c "sleep 1; exit 7"\n'
    job = CONTAINER + 'Exec=sh -c "exit 3"\n[X-Martlet]\nJob=yes\nRetry=0\n'
    never = IDLE + "[X-Service]\nPort=8100\nDrain=0\n"
    pair = LISTENER.format(8101) + "Minimum=2\n"
    web = shop.unit("web@1")
    # The unit's other processes go on, because one of them may run its health check.
    server = f"$(podman inspect --format {{{{.State.Pid}}}} $(podman ps -q --filter label=PODMAN_SYSTEMD_UNIT={web}))"
    signals = [f"kill -{signal} {server}" for signal in ("STOP", "CONT")]
    return [
        Fault("update/stuck.service", "stopped", break_update, lambda: martlet("unit", "destroy", "--yes", "stuck")),
        unit_fault("unit/crash.service", "exited with status 7", "crash.container", crash),
        unit_fault("unit/secret.service", "'absent' not found", "secret.service", WITHOUT_SECRET),
        unit_fault("unit/typo.service", "cannot pull", "typo.container", CONTAINER.replace(":1\n", ":typo\n")),
        unit_fault("unit/big.service", "is pending", "big.service", IDLE + "[X-Martlet]\nMachineMetadata=disk=gold\n"),
        unit_fault("unit/ends.service", "has exited", "ends.service", "[Service]\nExecStart=/bin/true\n"),
        unit_fault("job/dump.service", "status 3", "dump.container", job),
        unit_fault("schedule/late.service", "not finished", "late.service", IDLE + "[X-Martlet]\nSchedule=*:*:*\n"),
        unit_fault("service/pair", "needs 2", "pair.service", pair),
        unit_fault("unit/never.service", "has not become healthy", "never.service", never),
        effect("service/never", "no healthy instance"),
        shell_fault(f"unit/{web}", "is unhealthy", machine_of(web), *signals),
    ]


def copy_in(machine, source, path):
    subprocess.run(rig_command("exec", machine, "tee", path), input=source, stdout=subprocess.DEVNULL, check=True)


def machines():
    def shift_clock():
        library = pathlib.Path(glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0])
        copy_in("n4", library.read_bytes(), "/var/lib/faketime.so")
        variables = "LD_PRELOAD=/var/lib/faketime.so FAKETIME=+10m FAKETIME_DONT_FAKE_MONOTONIC=1"
        write("n4", drop_in, f"[Service]\nEnvironment={variables}\n")
        sh("n4", reload)

    drop_in = "/run/systemd/system/martlet-scheduler.service.d/clock.conf"
    reload = "systemctl daemon-reload; systemctl restart martlet-scheduler"
    restart = "systemctl restart martlet-update"
    window = f"echo {shlex.quote('window = ' + HOSTILE)} >/etc/martlet/update.conf; {restart} || true"
    no_window = f": >/etc/martlet/update.conf; {restart}"
    listening = "until ncat -z 127.0.0.1 2387; do sleep 0.1; done"
    squat = f"systemctl stop martlet-update; systemd-run -u squat ncat -kl 2387; {listening}; {restart}"
    disk = '/var/lib/a"<i>'
    fill = f"mkdir -p '{disk}'; mount -t tmpfs -o size=1m full '{disk}'; head -c 1M /dev/zero >'{disk}/data'"
    twin = "systemd-run -u twin martlet-scheduler --machine n4 --data /var/lib/twin --units /run/twin"
    data, provision = "/var/lib/martlet/provision/user-data", "systemctl restart martlet-provision@boot"
    unwritable = f"echo 'write_files: [{{path: /usr/absent, content: a}}]' >>{data}; {provision} || true"
    return [
        shell_fault("provisioning/n4", "/usr/absent", "n4", unwritable, f"sed -i /usr.absent/d {data}; {provision}"),
        Fault("clock/n4", "ahead of", shift_clock, lambda: sh("n4", f"rm {drop_in}; {reload}")),
        shell_fault("daemon/n2/martlet-update.service", HOSTILE, "n2", window, no_window),
        shell_fault("daemon/n3/martlet-update.service", "2387", "n3", squat, "systemctl stop squat"),
        shell_fault(f"disk/n2{disk}", "100% full", "n2", fill, f"rm '{disk}/data'"),
        shell_fault("name/n4", "10.99.0.3", "n3", twin, "systemctl stop twin"),
        *certificates(),
    ]


def certificates():
    """martlet-provision would renew the machine's certificate, so it is stopped first and started last."""

    def expire(file, text, *options):
        script = ["faketime", "-f", "-85d", "openssl", "x509", "-days", "90", *map(str, options)]
        signed = subprocess.run(script, input=text, capture_output=True, text=True, check=True).stdout
        node("n1", "sh", "-ec", f"cp -p {PKI}/{file} /var/tmp/; cat >{PKI}/{file}", stdin=signed)

    def expire_machine():
        files = [save(name, sh("n1", f"cat {PKI}/{name}")) for name in ("machine.crt", "machine.key")]
        copy = ["-copy_extensions", "copy"]
        script = ["openssl", "x509", "-x509toreq", "-in", files[0], "-signkey", files[1], *copy]
        expire("machine.crt", subprocess.check_output(script, text=True), "-req", "-CA", ca, "-CAkey", key, *copy)

    def restore(file):
        sh("n1", f"cat /var/tmp/{file} >{PKI}/{file}")

    ca, key = (FOLDER / "cluster" / "pki" / name for name in ("ca.crt", "ca.key"))
    stop, start = (f"systemctl {verb} martlet-provision" for verb in ("stop", "start"))
    return [
        shell_fault("daemon/n1/martlet-provision.service", "it is stopped", "n1", stop, start),
        Fault("certificate/n1", "4 days", expire_machine, nothing),
        Fault("ca", "4 days", lambda: expire("ca.crt", ca.read_text(), "-signkey", key), lambda: restore("ca.crt")),
    ]


def addresses():
    """Two schedulers are told to listen on one address."""
    restart = "systemctl restart martlet-scheduler"
    config = "/etc/martlet/scheduler.conf"

    def begin():
        for name in ("n2", "n3"):
            sh(name, f"echo 'listen = 192.0.2.1:2385' >>{config}")
            sh(name, f"ip address add 192.0.2.1 dev eth0 scope link; {restart}; ip address del 192.0.2.1/32 dev eth0")
            sh(name, f"sed -i '$d' {config}")

    return [Fault("address/192.0.2.1", "'n3'", begin, lambda: [sh(name, restart) for name in ("n2", "n3")])]


def partition():
    """The first endpoint of the operator's config is cut off from its peers."""

    def heal():
        assert "member 'n1' is cut off" in martlet("health", code=1).stdout
        assert query("status")["store_state"] == "degraded" and martlet("status", code=1)
        martlet("store", "put", "partition", "1")
        for peer in ("n2", "n3"):
            rig("heal", "n1", peer)

    # The leading scheduler cannot reach it, so the webhook has another cause than the operator sees.
    return [Fault("member/n1", "is ", lambda: [rig("cut", "n1", peer) for peer in ("n2", "n3")], heal)]


def broken_route():
    """A web instance cannot reach the database's port, which still passes the checks of its own machine."""
    home = machine_of("db.service")
    caller = next(name for name in (machine_of(f"web@{number}.service") for number in (1, 2, 3)) if name != home)
    rule = "tcp dport 5432 reject with tcp reset"
    block = f"nft 'table inet fault {{ chain forward {{ type filter hook forward priority 0; {rule}; }}; }}'"
    return [shell_fault("route/db", f"fail on '{caller}'", caller, block, "nft delete table inet fault")]


def quota():
    """The store refuses all writes that add data, also those of the problem's own record."""
    file, restart = "/etc/martlet/store/n3.conf", "systemctl restart martlet-store@n3"
    begin = f"echo 'quota = 1024' >>{file}; {restart}"
    return [shell_fault("alarm/n3/quota", "quota", "n3", begin, f"sed -i /^quota/d {file}; {restart}")]


def crash():
    home = machine_of("db.service")
    return [
        Fault(f"machine/{home}", "is offline", lambda: rig("crash", home), lambda: rig("start", home)),
        effect(f"volume/{home}/pgdata", "db.service"),
    ]


def quorum():
    def on_two(verb):
        script = f"systemctl {verb} martlet-store.socket martlet-store@"
        return lambda: [sh(name, script + name) for name in ("n1", "n2")]

    return [Fault("store/quorum", "no leader", on_two("stop"), on_two("start"))]


def rollout():
    """The cluster runs version 2, and the worker is given too little time to reboot into version 1."""
    words = [bundle("1"), "--allow-downgrade", "--reboot-timeout=1s", *(f"--skip=n{number}" for number in (1, 2, 3))]

    def begin():
        martlet("update", "rollout", *words, "--yes", code=1)

    return [Fault("rollout", "has halted", begin, lambda: martlet("update", "abort"))]


def inject(faults, limit=None, meanwhile=None, shop=UNITS):
    """Runs one round. `limit` is the most seconds that a problem may take to appear, and to be cleared."""

    def run(steps):
        starts = {}
        for name, step in steps:
            step()
            starts[name] = max(starts.values()) if step is nothing and starts else time.monotonic()
        return starts

    watch.await_no_problems(TIMEOUT)
    words, known = {fault.id: fault.words for fault in faults}, len(watch.notices())
    began = run((fault.id, fault.begin) for fault in faults)
    try:
        named = watch.await_all("named", began, lambda key, found: words[key] in found.get(key, ""), TIMEOUT)
        if meanwhile:
            meanwhile(shop)
    finally:
        ended = run((fault.id, fault.end) for fault in reversed(faults))
    cleared = watch.await_all("cleared", ended, lambda key, found: key not in found, TIMEOUT)
    for name in words:
        print(f"{name}: named after {named[name]:.0f} s, cleared after {cleared[name]:.0f} s", flush=True)
        told = [(n["status"], n["severity"], n["kind"], n["cause"]) for n in watch.notices()[known:] if n["id"] == name]
        assert len(told) == len(set(told)) and [status for status, *_ in told].count("resolved") == 1, (name, told)
    assert not limit or max(*named.values(), *cleared.values()) <= limit, f"it took more than {limit} s"
    shop.await_services()


def assert_displays_agree(shop):
    """During the round `applications`."""
    status, top = martlet("status").stdout, martlet("top", "--once").stdout
    assert "is healthy" not in status and "errors and" in status.split("\n")[0], status
    assert "error: unit 'crash.service'" in status and "error: unit 'crash.service'" in top, status + top
    rows = {row["name"]: row for row in query("ps")}
    web = rows[shop.unit("web@")]
    assert (web["healthy"], web["desired"], web["image"].partition("@")[0]) == (2, 3, shop.web_image), web
    assert rows["dump.service"]["state"] == "failed"
    assert rows[shop.unit("report")]["next_run"].endswith("T03:00:00Z") and rows["dump.service"]["last_run"]
    until("it is explained", lambda: "crash loop" in martlet("unit", "why", "crash").stdout)
    until("the ban is explained", lambda: "banned from" in martlet("unit", "why", "secret").stdout)
    browser = watch.start()
    # The overview has a card for a project, and a row for any other application.
    project, is_project, _ = shop.unit("web@").partition(":")
    browser.sees(project, ".projects" if is_project else "table")
    browser.click("Units", "nav")
    browser.click(shop.unit("web@"), "table")
    browser.sees("is unhealthy", ".banner")
    browser.sees(shop.unit("web@3"), "table")
    browser.resize(360, 800)
    browser.click("Units", "nav")
    browser.sees(shop.unit("db"), "table")
    assert browser.run("return [...document.querySelectorAll('td .name')].every(e => e.getClientRects().length == 1)")
    browser.resize(1280, 900)
    browser.click("Overview", "nav")


def assert_metrics_are_valid(shop):
    """During the round `machines`. Each of Martlet's metrics that an alert rule names must exist."""
    pages = {port: sh("n3", f"curl -fs http://127.0.0.1:{port}/metrics") + "\n" for port in (4403, 4404, 4405)}
    for port in (4404, 4405):
        subprocess.run(["promtool", "check", "metrics"], input=pages[port], text=True, check=True)
    assert 'martlet_problem{id="disk/n2/var/lib/a\\"<i>",kind="disk-filling"' in pages[4405], pages[4405]
    assert f'martlet_application_healthy_instances{{application="{shop.unit("web@")}"}} 3' in pages[4405]
    rules = (ROOT / "services" / "prometheus" / "alerts.yml").read_text()
    missing = [name for name in re.findall(r"\b(?:martlet|etcd)_\w+", rules) if name not in "".join(pages.values())]
    assert not missing, missing
    assert watch.start().run("return document.querySelectorAll('.banner :is(b, i)').length") == 0


def update_web():
    text = (SOURCE / "units" / "web@.container").read_text().replace("Environment=", "Environment=RELEASE=2 ")
    martlet("unit", "update", "web@", "--file", save("web@.container", text))
