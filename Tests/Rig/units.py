"""Units on three nodes with real systemd, by a scheduler on each, and what may befall them.

Run by `compose/check`; alone: `python3 Tests/Rig/units.py [TEST …]`.
"""

import os

from nodes import NODES, main, node, online_machines, others, rig, settle, slow, throughout, unit, until, write
from nodes import start_schedulers as begin

JOB = """\
[Service]
ExecStart=/usr/bin/sleep infinity
"""

CHECKED = JOB + """\
[X-Martlet]
Health=exec:/usr/bin/test -e /run/fine
Retry=0
"""

EXCLUSIVE = JOB + """\
[X-Martlet]
Exclusive=yes
"""

TOLD = """\
[Service]
ExecStart=/bin/sh -c 'cat "$CREDENTIALS_DIRECTORY/word" >/run/heard; exec sleep infinity'
[X-Martlet]
Secret=word
"""

# It is never up, not even for a moment.
BROKEN = """\
[Service]
ExecStartPre=/usr/bin/false
ExecStart=/usr/bin/sleep infinity
[X-Martlet]
Retry=attempts=1 pause=100ms
"""

# It does not hear that it is to end.
STUBBORN = """\
[Service]
ExecStart=/bin/sh -c 'trap "" TERM; while :; do sleep 1; done'
TimeoutStopSec=1s
Nice=1
[Install]
WantedBy=multi-user.target
"""

# Seconds for which the store is away: more than a machine's lease lives.
OUTAGE = float(os.environ.get("MARTLET_RIG_OUTAGE", 12))


def where(unit):
    """The nodes on which systemd has the unit up."""
    return [name for name in NODES if show(name, unit, "ActiveState") == "active"]


def invocations(unit):
    return [node(name, "systemctl", "show", "-P", "InvocationID", unit).stdout for name in NODES]


def wishes(name, *words, check=True):
    """The CLI in a folder with units' files."""
    script = 'mkdir -p /srv/units && cd /srv/units && exec timeout 120 martlet "$@"'
    return node(name, "sh", "-c", script, "sh", *words, check=check)


def test_units_run_somewhere_and_outlive_their_scheduler():
    settle()
    for name in NODES:
        node(name, "systemctl", "start", "martlet-scheduler.service")
    until("all machines are there", lambda: online_machines("n1") == NODES)
    write("n1", "/srv/units/job@.service", JOB)
    write("n1", "/srv/units/all.service", JOB + "[X-Fleet]\nGlobal=true\n")
    wishes("n1", "unit", "submit", "job@.service")
    wishes("n1", "unit", "start", "job@1", "job@2", "job@3")
    assert sorted(sum([where(f"job@{n}.service") for n in (1, 2, 3)], [])) == NODES, "they spread"
    wishes("n1", "unit", "start", "--no-block", "all.service")
    until("it is everywhere", lambda: where("all.service") == NODES)
    # Neither the end of all schedulers nor that of the store touches a unit.
    before = invocations("all.service")
    for name in NODES:
        node(name, "systemctl", "kill", "--signal=KILL", "martlet-scheduler.service")
        node(name, "systemctl", "stop", "martlet-store.socket", unit(name))
    for name in NODES:
        until("the scheduler is back", lambda: node(
            name, "systemctl", "is-active", "martlet-scheduler.service", check=False).stdout == "active\n")
        node(name, "systemctl", "start", "--no-block", "martlet-store.socket", unit(name))
    settle()
    old = node(where("job@1.service")[0], "systemctl", "show", "-P", "MainPID", "job@1.service").stdout
    wishes("n1", "unit", "restart", "job@1")
    until("it was restarted", lambda: where("job@1.service") and node(
        where("job@1.service")[0], "systemctl", "show", "-P", "MainPID", "job@1.service").stdout != old)
    assert invocations("all.service") == before


def test_units_leave_machines_that_are_emptied_or_lost():
    settle()
    for name in NODES:
        node(name, "systemctl", "start", "martlet-scheduler.service")
    write("n1", "/srv/units/moving.service", JOB)
    wishes("n1", "unit", "start", "moving.service")
    home = where("moving.service")[0]
    wishes("n1", "machine", "drain", home)
    until("it runs elsewhere alone", lambda: where("moving.service") in [[name] for name in others(home)])
    wishes("n1", "machine", "uncordon", home)
    home = where("moving.service")[0]
    other = others(home)[0]
    rig("crash", home)
    until("it runs elsewhere", lambda: any(
        node(name, "systemctl", "is-active", "moving.service", check=False).stdout == "active\n"
        for name in others(home)))
    rig("start", home)
    settle()
    until("one copy is left", lambda: len(where("moving.service")) == 1)
    # What nobody can run says why.
    write(other, "/srv/units/huge.service", JOB + "[X-Martlet]\nMemory=900G\n")
    done = wishes(other, "unit", "start", "huge.service", check=False)
    assert done.returncode == 1 and "insufficient memory" in done.stderr, done.stderr
    for wish in ("moving", "huge"):
        wishes(other, "unit", "destroy", "--yes", wish)
    until("it is gone", lambda: where("moving.service") == [])


def show(name, unit, key):
    return node(name, "systemctl", "show", "-P", key, unit).stdout.strip()


def destroy(*units):
    wishes("n1", "unit", "destroy", "--yes", *units)
    for one in units:
        until(f"'{one}' is gone", lambda: where(one) == [])


def test_a_plain_service_is_found_again():
    begin()
    write("n1", "/srv/units/plain.service", JOB)
    wishes("n1", "unit", "start", "plain.service")
    home, = where("plain.service")
    assert show(home, "plain.service", "FragmentPath") == "/run/systemd/system/plain.service"
    before = show(home, "plain.service", "InvocationID")
    node(home, "systemctl", "kill", "--signal=KILL", "martlet-scheduler.service")
    until("its scheduler is back", lambda: home in wishes("n1", "machine", "list", check=False).stdout and node(
        home, "systemctl", "is-active", "martlet-scheduler.service", check=False).stdout == "active\n")
    assert show(home, "plain.service", "InvocationID") == before
    write("n1", "/srv/units/plain.service", JOB + "Nice=1\n")
    wishes("n1", "unit", "start", "--replace", "plain.service")
    until("it is a file", lambda: where("plain.service") and show(
        where("plain.service")[0], "plain.service", "FragmentPath") == "/run/systemd/system/plain.service")
    assert show(where("plain.service")[0], "plain.service", "Nice") == "1"
    destroy("plain.service")


@slow
def test_a_unit_that_is_unwell_goes_elsewhere():
    begin()
    for name in NODES:
        node(name, "touch", "/run/fine")
    write("n1", "/srv/units/checked.service", CHECKED)
    wishes("n1", "unit", "start", "checked.service")
    home, = where("checked.service")
    node(home, "rm", "/run/fine")
    until("it is elsewhere", lambda: where("checked.service") not in ([], [home]))
    destroy("checked.service")


@slow
def test_an_exclusive_unit_ends_where_the_store_is_out_of_reach():
    begin()
    write("n1", "/srv/units/only.service", EXCLUSIVE)
    write("n1", "/srv/units/any.service", JOB)
    wishes("n1", "unit", "start", "only.service", "any.service")
    home, = where("only.service")
    before = show(home, "only.service", "InvocationID")
    node(home, "systemctl", "kill", "--signal=KILL", "martlet-scheduler.service")
    until("its scheduler is back", lambda: node(
        home, "systemctl", "is-active", "martlet-scheduler.service", check=False).stdout == "active\n")
    # Longer than its fence would stand without the scheduler.
    throughout("it goes on", lambda: show(home, "only.service", "InvocationID") == before, 12)
    # Nobody is there to end it but systemd.
    neighbour, = where("any.service")
    run = show(neighbour, "any.service", "InvocationID")
    node(home, "systemctl", "stop", "martlet-scheduler.service")
    rig("cut", home)

    def has_ended():
        # The other nodes are asked first, so that a move between two questions does not look like two copies.
        is_elsewhere = any(show(name, "only.service", "ActiveState") == "active" for name in others(home))
        is_here = show(home, "only.service", "ActiveState") == "active"
        assert not (is_elsewhere and is_here), "it runs on two nodes"
        return not is_here

    until("it has ended here", has_ended)
    assert show(neighbour, "any.service", "InvocationID") == run, "all others go on"
    rig("heal", home)
    settle()
    node(home, "systemctl", "start", "martlet-scheduler.service")
    until("it runs again", lambda: len(where("only.service")) == 1)
    destroy("only.service", "any.service")


def test_an_exclusive_unit_has_a_gate_and_a_stopped_scheduler_a_stand_in():
    begin()
    write("n1", "/srv/units/gated.service", EXCLUSIVE)
    wishes("n1", "unit", "start", "gated.service")
    home, = where("gated.service")
    until("its gate is open", lambda: "ip timeout" in node(home, "nft", "list", "ruleset").stdout)

    def fence_lines():
        return node(home, "journalctl", "-qu", "martlet-lock@*", "-u", "martlet-fence@*").stdout

    def last_renewal():
        return show(home, "martlet-lock@gated.service.socket", "InvocationID")

    until("the journal has the timer's start", lambda: "Started" in fence_lines())
    lines, renewal = fence_lines(), last_renewal()
    until("its lock is renewed", lambda: last_renewal() != renewal)
    node(home, "journalctl", "--sync")
    assert fence_lines() == lines
    node(home, "systemctl", "stop", "martlet-scheduler.service")
    wishes("n1", "unit", "destroy", "--yes", "--no-block", "gated.service")
    until("the stand-in stops it", lambda: "stopping 'gated.service'" in node(
        home, "journalctl", "-u", "martlet-stand-in").stdout and not where("gated.service"))
    begin()
    until("its gate is gone", lambda: "martlet-fence" not in node(home, "nft", "list", "tables").stdout)


def test_a_secret_is_for_its_unit_alone():
    begin()
    write("n1", "/srv/units/told.service", TOLD)
    write("n1", "/srv/word", "swordfish")
    wishes("n1", "secret", "put", "word", "/srv/word", "--timeout", "60s")
    wishes("n1", "unit", "start", "told.service")
    home, = where("told.service")
    until("it was told", lambda: node(home, "cat", "/run/heard", check=False).stdout == "swordfish")
    for words in (["unit", "cat", "told.service"], ["secret", "list"], ["unit", "status", "told.service"]):
        assert "swordfish" not in wishes("n1", *words).stdout
    kept = "/run/systemd/martlet/secrets"
    assert node(home, "find", kept, "-type", "f", "-perm", "/077").stdout == ""
    assert "told.service/word" in node(home, "find", kept, "-type", "f").stdout
    destroy("told.service")
    until("so is its secret", lambda: node(home, "find", kept, "-type", "f").stdout == "")
    wishes("n1", "secret", "remove", "--yes", "word")


def test_odd_units_do_no_harm():
    begin()
    write("n1", "/srv/units/stubborn.service", STUBBORN)
    wishes("n1", "unit", "start", "stubborn.service")
    home, = where("stubborn.service")
    assert show(home, "stubborn.service", "UnitFileState") == "enabled-runtime", "the machine's start does not start it"
    destroy("stubborn.service")
    # The machine's own units are not the cluster's.
    write("n1", "/srv/units/dbus.service", JOB)
    before = invocations("dbus.service")
    done = wishes("n1", "unit", "start", "dbus.service", check=False)
    assert done.returncode == 1, done.stdout
    wishes("n1", "unit", "destroy", "--yes", "dbus.service")
    assert invocations("dbus.service") == before


def test_units_go_with_some_and_keep_away_from_others():
    begin()
    write("n1", "/srv/units/base.service", JOB)
    write("n1", "/srv/units/beside.service", JOB + "[X-Fleet]\nMachineOf=base.service\n")
    write("n1", "/srv/units/apart.service", JOB + "[X-Fleet]\nConflicts=base.service\n")
    wishes("n1", "unit", "start", "base", "beside", "apart")
    home = where("base.service")
    assert where("beside.service") == home and where("apart.service") != home
    # Who must be beside it goes with it.
    wishes("n1", "machine", "drain", *home)
    until("both are elsewhere", lambda: where("base.service") not in ([], home)
          and where("beside.service") == where("base.service") != where("apart.service"))
    wishes("n1", "machine", "uncordon", *home)
    destroy("beside.service", "base.service", "apart.service")


def test_what_fails_everywhere_says_so():
    begin()
    write("n1", "/srv/units/broken.service", BROKEN)
    done = wishes("n1", "unit", "start", "broken", check=False)
    assert done.returncode == 1 and "broken.service" in done.stderr, done.stderr
    until("it failed everywhere, and that is said", lambda: "failed to run the unit repeatedly" in wishes(
        "n1", "unit", "why", "broken", check=False).stdout)
    destroy("broken.service")


def test_a_machine_that_is_cut_off_keeps_its_units():
    begin()
    write("n1", "/srv/units/steady.service", JOB)
    wishes("n1", "unit", "start", "steady")
    home, = where("steady.service")
    before = show(home, "steady.service", "InvocationID")
    rig("cut", home)
    until("it runs elsewhere, too", lambda: len(where("steady.service")) == 2)
    assert show(home, "steady.service", "InvocationID") == before
    rig("heal", home)
    settle()
    until("one copy is left", lambda: len(where("steady.service")) == 1)
    destroy("steady.service")


def crowd(*states):
    """Each instance that some node has in such a state, and its invocation."""
    words = "systemctl list-units --plain --no-legend --state=$1 'crowd@*' | cut -d' ' -f1 |" \
        " xargs --no-run-if-empty systemctl show -P Id -P InvocationID"
    lines = [line for name in NODES
             for line in node(name, "sh", "-c", words, "sh", ",".join(states)).stdout.split()]
    return sorted(zip(lines[::2], lines[1::2]))


def instances(count):
    return sorted(f"crowd@{number}.service" for number in range(1, count + 1))


@slow
def test_a_plan_outlives_whoever_made_it():
    begin()
    write("n1", "/srv/units/crowd@.service", JOB + "[X-Martlet]\nCount=60\n")
    wishes("n1", "unit", "start", "--no-block", "crowd@.service")
    for name in NODES:
        node(name, "systemctl", "kill", "--signal=KILL", "martlet-scheduler.service")
    until("each runs once", lambda: [name for name, _ in crowd("active")] == instances(60))
    destroy_crowd()


@slow
def test_a_thousand_units_do_not_need_the_store():
    begin()
    write("n1", "/srv/units/crowd@.service", JOB + "[X-Martlet]\nCount=1000\n")
    wishes("n1", "unit", "start", "--no-block", "crowd@.service")
    until("each runs once", lambda: [name for name, _ in crowd("active")] == instances(1000), patience=300)
    before = crowd("active")
    for name in NODES:
        node(name, "systemctl", "stop", "martlet-store.socket", unit(name))
    throughout("all keep running", lambda: crowd("active") == before, OUTAGE)
    for name in NODES:
        node(name, "systemctl", "start", "--no-block", "martlet-store.socket", unit(name))
    begin()
    # Whatever the cluster thinks of its machines by now, it has said so when this one runs.
    write("n1", "/srv/units/last.service", JOB)
    wishes("n1", "unit", "start", "last")
    assert crowd("active") == before
    destroy("last.service")
    destroy_crowd()


def destroy_crowd():
    wishes("n1", "unit", "destroy", "--yes", "--no-block", "crowd@.service")
    until("all are gone", lambda: crowd("active", "deactivating") == [], patience=300)


def test_a_user_without_rights_has_a_cluster_of_his_own():
    """Store, scheduler and units by his own systemd, beside those of the machine."""
    home = "/home/ada"
    node("n1", "useradd", "--create-home", "--uid", "1234", "ada")
    node("n1", "systemctl", "start", "user@1234.service")

    def ada(*words, check=True):
        return node("n1", "setpriv", "--reuid=1234", "--regid=1234", "--clear-groups", "env", f"HOME={home}",
                    "XDG_RUNTIME_DIR=/run/user/1234", f"MARTLET_HOST=unix:{home}/store.sock", *words, check=check)

    def run(unit, *words):
        ada("systemd-run", "--user", "--property=Type=notify", f"--unit={unit}", *words)

    run("store", "martlet-store", "--name", "m1", "--data", f"{home}/data", "--listen-unix", f"{home}/store.sock",
        "--peer-listen", "127.0.0.1:3380", "--initial-cluster", "m1=127.0.0.1:3380")
    run("scheduler", "martlet-scheduler", "--user", "--store", f"unix:{home}/store.sock")
    until("the machine is there", lambda: '"there":true' in ada("martlet", "machine", "list", "--json", check=False).stdout)
    write("n1", "/srv/ada/own.service", JOB)
    ada("sh", "-c", "cd /srv/ada && martlet unit start own.service")
    assert ada("systemctl", "--user", "is-active", "own.service").stdout == "active\n"
    assert where("own.service") == [], "the machine's systemd has nothing to do with it"
    ada("martlet", "unit", "destroy", "--yes", "own.service")
    until("it is gone", lambda: ada("systemctl", "--user", "is-active", "own.service", check=False).stdout == "inactive\n")
    node("n1", "systemctl", "stop", "user@1234.service")



main(__doc__, globals())
