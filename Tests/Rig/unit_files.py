"""A scheduled unit means what its file means to systemd: nothing is translated on the way.

Run by `compose/check --all`; alone: `python3 Tests/Rig/unit_files.py [TEST …]`.
"""

import hashlib
import json

from nodes import destructive, main, node, settle, slow, until, write

UNITS = "/run/systemd/system"
SLEEP = "[Service]\nExecStart=/usr/bin/sleep infinity\n"
ON_N1 = "[X-Fleet]\nMachineID=n1\n"
# Translated into a transient unit and reloaded, the semicolon became an argument of rm.
CLEANS_UP = SLEEP + 'ExecStop=/bin/sh -c "rm -rf /tmp/cache; ls /srv/data"\n'

# What stands between two settings, and whether the second one is still a setting.
LINE_ENDS = [
    (" \\ \n", True),
    ("\\\t\n", True),
    ("\\\\\n", True),
    ("\\\n\n", True),
    ("\\\r\r", True),
    ("\r", True),
    ("\n# comment \\\n", True),
    ("\\\n", False),
    ("\\\\\\\n", False),
    ("\\\r\n", False),
    ("\\\n\r", False),
    ("\\\n# comment\n", False),
    ("\u2028", False),
]


def martlet(*words, check=True):
    script = 'mkdir -p /srv/units && cd /srv/units && exec timeout 60 martlet "$@"'
    return node("n1", "sh", "-c", script, "sh", *words, check=check)


def systemctl(*words):
    return node("n1", "systemctl", *words).stdout.strip()


def show(unit, key):
    return systemctl("show", "-P", key, unit)


def exists(path):
    return node("n1", "sh", "-c", 'test -e "$1" || test -L "$1"', "sh", path, check=False).returncode == 0


def begin():
    settle()
    systemctl("start", "martlet-scheduler.service")
    until("n1 is a machine", lambda: "n1" in martlet("machine", "list", check=False).stdout)


def send(verb, name, text, *options):
    """Submits a unit that can only run on n1."""
    write("n1", f"/srv/units/{name}", text + ON_N1)
    martlet("unit", verb, *options, name)


def wait_for(unit, state):
    until(f"'{unit}' is {state}", lambda: show(unit, "ActiveState") == state)


def wait_for_report(unit, state):
    """The scheduler has seen the state, and has done what it does about it."""

    def states():
        listed = json.loads(martlet("unit", "list", unit, "--json").stdout)
        return [place["active"] for found in listed for place in found["machines"]]

    until(f"'{unit}' is reported as {state}", lambda: states() == [state])


def sync():
    """Returns when the scheduler has carried out all earlier orders."""
    send("start", "marker.service", SLEEP)
    destroy("marker.service")


def destroy(*units):
    martlet("unit", "destroy", "--yes", *units)
    until(f"{units} are gone", lambda: not any(exists(f"{UNITS}/{unit}") for unit in units))


def test_commands_mean_the_same_after_a_reload():
    begin()
    node("n1", "mkdir", "-p", "/srv/data", "/tmp/cache")
    send("start", "cleaner.service", CLEANS_UP)
    assert show("cleaner.service", "FragmentPath") == f"{UNITS}/cleaner.service"
    systemctl("daemon-reload")
    destroy("cleaner.service")
    assert not exists("/tmp/cache") and exists("/srv/data")


def test_the_file_arrives_byte_for_byte():
    begin()
    text = "\ufeff" + (SLEEP + "# Grüße\n[Install]\nWantedBy=multi-user.target\n").replace("\n", "\r\n")
    send("start", "exact.service", text)
    digest = node("n1", "sha256sum", f"{UNITS}/exact.service").stdout.split()[0]
    assert digest == hashlib.sha256((text + ON_N1).encode()).hexdigest()
    assert exists(f"{UNITS}/multi-user.target.wants/exact.service")
    destroy("exact.service")


def test_a_timeout_of_zero_is_no_limit():
    begin()
    text = """\
[Service]
ExecStartPre=/bin/sleep 1
ExecStart=/bin/sh -c 'trap "sleep 0.3; touch /run/ended; exit 0" TERM; touch /run/began; sleep infinity & wait'
KillMode=mixed
TimeoutStartSec=0
TimeoutStopSec=0
"""
    send("start", "slow.service", text)
    until("it handles SIGTERM", lambda: exists("/run/began"))
    destroy("slow.service")
    assert exists("/run/ended")


def test_a_loaded_unit_is_started_by_one_that_requires_it():
    begin()
    send("load", "db.service", SLEEP)
    assert show("db.service", "LoadState") == "loaded"
    send("start", "app.service", "[Unit]\nRequires=db.service\nAfter=db.service\n" + SLEEP)
    wait_for_report("db.service", "active")
    before = show("db.service", "InvocationID"), show("app.service", "InvocationID")
    systemctl("restart", "martlet-scheduler.service")
    sync()
    assert show("db.service", "ActiveState") == show("app.service", "ActiveState") == "active"
    assert (show("db.service", "InvocationID"), show("app.service", "InvocationID")) == before
    martlet("unit", "stop", "db.service")
    wait_for("db.service", "inactive")
    destroy("app.service", "db.service")


def test_a_timer_starts_its_loaded_service():
    begin()
    service = "[Service]\nType=oneshot\nExecStart=/bin/sh -c 'sleep 0.3; echo tick >>/run/ticks'\n"
    send("load", "tick.service", service)
    send("start", "tick.timer", "[Timer]\nOnActiveSec=10ms\nOnUnitInactiveSec=100ms\nAccuracySec=10ms\n")
    until("it ran to its end twice", lambda: node("n1", "cat", "/run/ticks", check=False).stdout.count("tick") >= 2)
    destroy("tick.timer", "tick.service")


def test_install_links_are_made_and_removed():
    begin()
    install = "[Install]\nWantedBy=main.service\nAlias=nickname.service dbus.service\n"
    send("load", "sidecar.service", SLEEP + install)
    send("load", "part@1.service", SLEEP + "[Install]\nRequiredBy=main.service\n")
    send("start", "main.service", SLEEP)
    for unit in ("sidecar.service", "part@1.service"):
        wait_for_report(unit, "active")
    assert show("nickname.service", "Id") == "sidecar.service"
    assert not exists(f"{UNITS}/dbus.service"), "an alias does not hide a unit of the machine"
    before = show("sidecar.service", "InvocationID")
    martlet("unit", "start", "sidecar.service")
    sync()
    assert show("sidecar.service", "InvocationID") == before
    send("start", "sidecar.service", SLEEP, "--replace")
    assert not exists(f"{UNITS}/main.service.wants") and not exists(f"{UNITS}/nickname.service")
    destroy("main.service", "sidecar.service", "part@1.service")
    assert not exists(f"{UNITS}/main.service.requires")


def test_lines_end_where_systemd_ends_them():
    """systemd's reader shows in User=, ours in the link that WantedBy= makes."""
    begin()
    names = [f"line{number}.service" for number in range(len(LINE_ENDS))]
    for name, (end, _) in zip(names, LINE_ENDS, strict=True):
        text = f"{SLEEP}SyslogIdentifier=a{end}User=nobody\n[Install]\nX-Note=a{end}WantedBy=probe.target\n"
        write("n1", f"/srv/units/{name}", text + ON_N1)
    martlet("unit", "start", *names)
    links = node("n1", "ls", f"{UNITS}/probe.target.wants").stdout.split()
    for name, (end, is_setting) in zip(names, LINE_ENDS, strict=True):
        assert (show(name, "User") == "nobody", name in links) == (is_setting, is_setting), repr(end)
    user = node("n1", "stat", "-c", "%U", f"/proc/{show(names[0], 'MainPID')}").stdout
    assert user == "nobody\n"
    destroy(*names)


def test_a_job_runs_once_though_systemd_unloads_it():
    begin()
    job = "[Service]\nType=oneshot\nExecStart=/bin/sh -c 'echo %i >>/run/jobs'\n"
    send("start", "batch@.service", job + "[X-Martlet]\nJob=yes\nCount=4\n", "--no-block")
    until("all have run", lambda: len(node("n1", "cat", "/run/jobs", check=False).stdout.split()) >= 4)
    until("all results are taken", lambda: not any(exists(f"{UNITS}/batch@{n}.service") for n in range(1, 5)))
    systemctl("restart", "martlet-scheduler.service")
    sync()
    assert sorted(node("n1", "cat", "/run/jobs").stdout.split()) == ["1", "2", "3", "4"]
    destroy("batch@.service")


def run_as_transient(name):
    """Leaves a unit of CLEANS_UP as releases that translated units left it."""
    systemctl("stop", name)
    node("n1", "mkdir", "-p", "/run/systemd/martlet/units")
    node("n1", "mv", f"{UNITS}/{name}", "/run/systemd/martlet/units/")
    systemctl("daemon-reload")
    stop = 'ExecStop=/bin/sh -c "rm -rf /tmp/cache; ls /srv/data"'
    node("n1", "systemd-run", "--unit", name, "--property", stop, "/usr/bin/sleep", "infinity")


@slow
def test_units_of_an_earlier_release_keep_running():
    begin()
    node("n1", "mkdir", "-p", "/srv/data")
    transient = ["stopped.service", "replaced.service", "crashed.service"]
    for name in transient:
        send("start", name, CLEANS_UP)
    send("start", "stripped.service", SLEEP + "[Install]\nWantedBy=old.target\n")
    sync()
    systemctl("stop", "martlet-scheduler.service")
    for name in transient:
        run_as_transient(name)
    write("n1", f"{UNITS}/stripped.service", SLEEP + ON_N1)
    node("n1", "rm", "-r", f"{UNITS}/old.target.wants")
    node("n1", "mkdir", "-p", "/tmp/cache")
    names = [*transient, "stripped.service"]
    before = [show(name, "MainPID") for name in names]
    begin()
    sync()
    assert [show(name, "MainPID") for name in names] == before
    assert exists(f"{UNITS}/old.target.wants/stripped.service")

    martlet("unit", "stop", "stopped.service")
    wait_for("stopped.service", "inactive")
    assert not exists("/tmp/cache") and exists("/srv/data")
    martlet("unit", "start", "stopped.service")
    assert show("stopped.service", "FragmentPath") == f"{UNITS}/stopped.service"

    send("start", "replaced.service", SLEEP + "Nice=3\n", "--replace")
    until("it runs the new file", lambda: show("replaced.service", "MainPID") not in ("0", before[1]))
    assert show("replaced.service", "Nice") == "3"

    systemctl("kill", "--signal=KILL", "crashed.service")
    until("it runs again", lambda: show("crashed.service", "MainPID") not in ("0", before[2]))
    destroy(*names)
    assert node("n1", "find", "/run/systemd/martlet/units", "-type", "f").stdout == ""
    until("systemd forgets them", lambda: all(show(name, "LoadState") == "not-found" for name in names))


def reloads():
    log = node("n1", "journalctl", "--output=cat", "_PID=1").stdout.splitlines()
    return sum(line in ("Reloading.", "Reloading...") for line in log)


@slow
@destructive
def test_a_hundred_units_share_their_reloads_and_stay_registered():
    """The last test: it leaves its units to the end of the rig."""
    begin()
    systemctl("start", "martlet-discovery.service")
    before = reloads()
    offer = "[X-Service]\nPort=1%i\nCheck=none\n"
    send("start", "many@.service", SLEEP + offer + "[X-Martlet]\nCount=100\n", "--no-block")

    def registered():
        return martlet("service", "show", "many", "--json", check=False).stdout.count('"many@')

    until("all are registered", lambda: registered() == 100, patience=120)
    assert 1 <= reloads() - before <= 5, reloads() - before
    wait_for("martlet-drain@many@100.service.service", "active")
    sync()
    assert registered() == 100


main(__doc__, globals())
