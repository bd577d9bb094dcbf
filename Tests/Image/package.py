"""package.py DEB ROOT...: installs the package in each Debian tree, under its own systemd."""

import pathlib
import sys

from commands import ROOT, run, run_tests, until

RIG = ROOT / "compose" / "rig"
DAEMONS = ["store", "discovery", "scheduler", "update", "provision"]
STORE = ["martlet-store.socket", "martlet-store@n1.service"]
UNIT = "[Service]\nExecStart=/bin/sh -c 'echo ran >/run/hello; exec tail -f /dev/null'\n"


def node(*words, **options):
    return run(RIG, "exec", "n1", *words, **options)


def succeeds(*words):
    return node(*words, check=False).returncode == 0


def install(package):
    run("sh", "-c", '"$0" exec n1 sh -c "cat >/var/tmp/martlet.deb" <"$1"', RIG, package)
    node("dpkg", "--install", "/var/tmp/martlet.deb")


def running_daemons():
    listing = node("systemctl", "list-units", "--plain", "--no-legend", "--state=running", "martlet-*.service").stdout
    return {line.split()[0].removeprefix("martlet-").split(".")[0].split("@")[0] for line in listing.splitlines()}


def scheduler_pid():
    return node("systemctl", "show", "--value", "-p", "MainPID", "martlet-scheduler.service").stdout.strip()


def test_installs_without_a_toolchain_and_starts_nothing(package):
    assert node("find", "/", "-xdev", "-name", "libswift*").stdout == ""
    install(package)
    assert running_daemons() == set()
    assert not succeeds("systemctl", "is-enabled", "martlet.target")


def test_each_link_runs_its_own_program(package):
    for daemon in DAEMONS:
        assert f"USAGE: martlet-{daemon}" in node(f"martlet-{daemon}", "--help").stdout
    assert "USAGE: martlet-load" in node("martlet-load", "--help").stdout


def test_has_man_pages_and_completions(package):
    files = node("dpkg", "--listfiles", "martlet").stdout.split()
    wanted = [f"man/man8/martlet-{daemon}.8.gz" for daemon in DAEMONS] + [
        "man/man1/martlet.1.gz",
        "bash-completion/completions/martlet",
        "zsh/vendor-completions/_martlet",
        "fish/vendor_completions.d/martlet.fish",
    ]
    assert [path for path in wanted if f"/usr/share/{path}" not in files] == []


def test_the_target_starts_only_the_enabled_daemons_also_after_an_upgrade(package):
    node("systemctl", "enable", *STORE, "martlet.target")
    node("systemctl", "start", "martlet.target")
    assert running_daemons() == {"store"}
    install(package)
    assert running_daemons() == {"store"}
    node("systemctl", "enable", "--runtime", "martlet-daemons.target")
    assert "martlet-scheduler.service" in node("systemctl", "list-dependencies", "martlet.target").stdout
    node("systemctl", "stop", "martlet.target")
    node("systemctl", "disable", "--runtime", "martlet-daemons.target")
    node("systemctl", "disable", *STORE, "martlet.target")


def test_the_target_is_a_cluster_that_runs_a_unit(package):
    node("systemctl", "start", "martlet.target")
    until("all daemons run", lambda: running_daemons() == set(DAEMONS))
    until("martlet status succeeds", lambda: succeeds("martlet", "status"))
    node("martlet", "store", "put", "greeting", "hello")
    node("sh", "-c", "cat >/var/tmp/hello.service", stdin=UNIT)
    node("martlet", "unit", "start", "/var/tmp/hello.service")
    until("the unit has run", lambda: succeeds("grep", "-q", "ran", "/run/hello"))


def test_an_upgrade_restarts_the_daemons_and_keeps_the_data(package):
    before = scheduler_pid()
    install(package)
    until("the scheduler runs again", lambda: scheduler_pid() not in ("0", before))
    until("the key is read", lambda: node("martlet", "store", "get", "greeting", check=False).stdout == "hello\n")


def test_enabling_one_daemon_does_not_turn_off_the_others(package):
    node("systemctl", "stop", "martlet.target")
    node("systemctl", "enable", *STORE)
    node("systemctl", "start", "martlet.target")
    until("all daemons run", lambda: running_daemons() == set(DAEMONS))


def test_the_active_target_starts_a_stopped_daemon(package):
    for verb in ("start", "restart"):
        node("systemctl", "stop", "martlet-scheduler.service")
        node("systemctl", verb, "martlet.target")
        until("all daemons run", lambda: running_daemons() == set(DAEMONS))


def test_daemons_that_are_started_one_by_one_work_and_are_upgraded(package):
    units = [f"martlet-{daemon}" for daemon in DAEMONS]
    node("systemctl", "stop", "martlet.target", *units)
    for unit in reversed(units):
        node("systemctl", "start", unit)
    assert running_daemons() == set(DAEMONS)
    node("sh", "-c", "rm /run/hello; cp /var/tmp/hello.service /var/tmp/again.service")
    node("martlet", "unit", "start", "/var/tmp/again.service")
    until("the unit has run", lambda: succeeds("grep", "-q", "ran", "/run/hello"))
    before = scheduler_pid()
    install(package)
    until("the scheduler runs again", lambda: scheduler_pid() not in ("0", before))


def test_a_purge_stops_the_daemons_and_keeps_the_data(package):
    node("dpkg", "--purge", "martlet")
    assert running_daemons() == set()
    assert not succeeds("test", "-e", "/usr/bin/martlet")
    assert node("find", "/var/lib/martlet/store", "-type", "f").stdout != ""


def check_root(package, root):
    version = (pathlib.Path(root) / "etc/debian_version").read_text().split(".")[0]
    run(RIG, "down")
    run(RIG, "up", "1", "--root", root)
    try:
        passed = run_tests(globals(), f"package on Debian {version}", package)
        if not passed:
            print(node("journalctl", "--no-pager", "-n", "40", "-u", "martlet*", check=False).stdout)
        return passed
    finally:
        run(RIG, "down")


if __name__ == "__main__":
    results = [check_root(sys.argv[1], root) for root in sys.argv[2:]]
    sys.exit(0 if results and all(results) else 1)
