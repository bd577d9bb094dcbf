"""Logs, commands and shells on three nodes with real systemd, by tickets of the store, and what may befall them.

Run by `compose/check`; alone: `python3 Tests/Rig/calls.py [TEST …]`.
"""

import os
import pty
import select
import subprocess
import time

from nodes import NODES, PATIENCE, RIG, leader, main, node, online_machines, rig, settle, slow, until, write
from nodes import start_schedulers

# What a machine of a cluster without certificates says to the others.
LISTEN = """\
[Service]
ExecStart=
ExecStart=/usr/bin/martlet-scheduler --listen 10.99.0.{number}:2385
"""
# With certificates nothing else need be said.
SEALED = """\
[Service]
ExecStart=
ExecStart=/usr/bin/martlet-scheduler --ca-file /etc/pki/ca.crt --cert-file /etc/pki/member-{name}.crt \\
    --key-file /etc/pki/member-{name}.key
"""

TALKER = """\
[Service]
User=nobody
PrivateTmp=yes
CapabilityBoundingSet=CAP_NET_RAW
Environment=COLOUR=green
ExecStart=/bin/sh -c 'echo hello from talker; touch /tmp/mine; while :; do sleep 1; echo still here; done'
"""


def martlet(name, *words, check=True, stdin=None):
    return node(name, "timeout", "120", "martlet", *words, check=check, stdin=stdin)


def setup():
    settle()
    for name in NODES:
        write(name, "/etc/systemd/system/martlet-scheduler.service.d/listen.conf", LISTEN.format(number=name[1:]))
        node(name, "systemctl", "daemon-reload")
        node(name, "systemctl", "restart", "martlet-scheduler.service")


def cleanup():
    for name in NODES:
        node(name, "rm", "-r", "/etc/systemd/system/martlet-scheduler.service.d")
        node(name, "systemctl", "daemon-reload")
        node(name, "systemctl", "restart", "martlet-scheduler.service")


def begin():
    """The scheduler on all nodes, and a unit that talks; the node where it is."""
    start_schedulers()
    write("n1", "/srv/talker.service", TALKER)
    martlet("n1", "unit", "start", "/srv/talker.service")
    return until("the talker runs", home)


def home():
    return next((name for name in NODES if node(
        name, "systemctl", "is-active", "talker.service", check=False).stdout == "active\n"), None)


def calls(name):
    """Commands that run on a node for somebody."""
    return node(name, "systemctl", "list-units", "--no-legend", "--plain", "martlet-call-*").stdout.split("\n")[:-1]


def processes(name):
    return node(name, "ps", "-eo", "args=").stdout.splitlines()


def other(name):
    return next(one for one in NODES if one != name)


class Terminal:
    """The CLI on a node, with a terminal of its own."""

    def __init__(self, name, *words):
        self.process, self.line = pty.fork()
        if self.process == 0:
            os.environ["TERM"] = "xterm"
            os.execv(RIG, [RIG, "exec", name, "env", "TERM=xterm", "martlet", *words])
        self.seen = ""

    def type(self, text):
        os.write(self.line, text.encode())

    def expect(self, text):
        end = time.monotonic() + PATIENCE
        while text not in self.seen:
            ready = select.select([self.line], [], [], max(0, end - time.monotonic()))[0]
            assert ready, f"'{text}' did not come: {self.seen!r}"
            try:
                self.seen += os.read(self.line, 65536).decode(errors="replace")
            except OSError:
                raise AssertionError(f"it ended before '{text}': {self.seen!r}") from None
        self.seen = self.seen.split(text, 1)[1]

    def ends(self):
        """Its exit code."""
        while True:
            try:
                if not os.read(self.line, 65536):
                    break
            except OSError:
                break
        return os.waitstatus_to_exitcode(os.waitpid(self.process, 0)[1])


def test_a_units_words_are_read_from_anywhere():
    here = begin()
    until("its first words are read", lambda: "hello from talker" in martlet(
        other(here), "unit", "journal", "--lines", "1000", "talker").stdout)
    until("its last words are with its state", lambda: "still here" in martlet(
        other(here), "unit", "status", "talker").stdout)
    rows = martlet(other(here), "unit", "journal", "--json", "--lines", "2", "talker").stdout.splitlines()
    assert len(rows) == 2 and all('"MESSAGE"' in row for row in rows), rows
    # Whoever follows it hears it go on elsewhere.
    reader = subprocess.Popen([RIG, "exec", other(here), "timeout", "60", "martlet", "unit", "journal", "-f",
                               "talker"], stdout=subprocess.PIPE, text=True)
    assert reader.stdout.readline()
    martlet("n1", "machine", "drain", here)
    until("it has moved", lambda: home() not in (None, here))
    there = home()
    assert any(line.split()[1] == there for line in reader.stdout), "it ended before"
    node(other(here), "pkill", "-INT", "-x", "martlet")
    reader.communicate(timeout=PATIENCE)
    martlet("n1", "machine", "uncordon", here)


def test_a_command_runs_beside_a_unit_with_no_more_rights():
    here = begin()
    far = other(here)

    def run(*words, check=True, stdin=None):
        return martlet(far, "unit", "exec", "talker", "--", *words, check=check, stdin=stdin)

    assert run("id", "-un").stdout == "nobody\n"
    until("it sees the unit's own files", lambda: "/tmp/mine" in run("ls", "/tmp/mine", check=False).stdout)
    assert "/talker.service/martlet-" in run("cat", "/proc/self/cgroup").stdout
    assert run("sh", "-c", "echo $COLOUR").stdout == "green\n"
    assert "CapBnd:\t0000000000002000" in run("cat", "/proc/self/status").stdout
    assert run("cat", stdin="from afar\n" * 50_000).stdout == "from afar\n" * 50_000
    assert run("sh", "-c", "sleep 2; wc -c", stdin="x" * 300_000).stdout == "300000\n"
    done = run("sh", "-c", "echo out; echo err >&2; exit 7", check=False)
    assert (done.returncode, done.stdout, done.stderr) == (7, "out\n", "err\n"), done
    done = run("no-such-program", check=False)
    assert done.returncode == 127 and "no such file" in done.stderr, done
    # What it has started ends with it.
    run("sh", "-c", "setsid sleep 4321 >/dev/null 2>&1 </dev/null & exit 0")
    assert node(here, "pgrep", "-f", "sleep 4321", check=False).returncode == 1
    until("its unit is gone", lambda: calls(here) == [])


def test_a_lost_caller_is_not_the_end_of_the_input():
    begin()
    # Without the trap, the stop signal would often come first.
    script = "trap '' HUP TERM; cat >/tmp/half && mv /tmp/half /tmp/whole"
    words = [RIG, "exec", "n1", "martlet", "machine", "shell", "n2", "--", "sh", "-c", script]
    with subprocess.Popen(words, stdin=subprocess.PIPE, bufsize=0) as caller:
        caller.stdin.write(b"half")
        until("it has arrived", lambda: node("n2", "cat", "/tmp/half", check=False).stdout)
        node("n1", "pkill", "-KILL", "-f", "^martlet machine shell")
        until("the command is gone", lambda: calls("n2") == [])
    assert node("n2", "cat", "/tmp/half", check=False).stdout == "half"


def test_a_shell_is_a_terminal():
    begin()
    shell = Terminal("n1", "machine", "shell", "n2")
    shell.type("echo I am $(id -un) on $(hostname), $(tty | cut -c1-9)\n")
    shell.expect("I am root on n2, /dev/pts/")
    shell.type("sleep 1000; echo woken $?\n")
    until("it sleeps", lambda: node("n2", "pgrep", "-f", "^sleep 1000", check=False).stdout)
    shell.type("\x03")
    shell.type("echo still $((6 * 7))\n")
    shell.expect("still 42")
    shell.type("exit 5\n")
    assert shell.ends() == 5
    # Without a terminal Ctrl-C is a signal, for all that was started.
    command = subprocess.Popen([RIG, "exec", "n1", "sh", "-c",
                                "martlet machine shell n2 -- sh -c 'trap \"echo heard; exit 9\" INT; echo go; "
                                "while :; do sleep 0.1; done'"], stdout=subprocess.PIPE, text=True)
    assert command.stdout.readline() == "go\n"
    node("n1", "pkill", "-INT", "-x", "martlet")
    assert command.communicate(timeout=PATIENCE)[0] == "heard\n"
    assert command.returncode == 9, command.returncode


@slow
def test_who_vanishes_leaves_nothing():
    begin()
    # The caller is killed.
    Terminal("n1", "machine", "shell", "n2", "--", "sleep", "2222")
    caller = subprocess.Popen([RIG, "exec", "n1", "martlet", "machine", "shell", "n2", "--", "sleep", "1111"])
    for number in ("1111", "2222"):
        until("it runs", lambda: node("n2", "pgrep", "-f", f"^sleep {number}", check=False).stdout)
    node("n1", "pkill", "-KILL", "-x", "martlet")
    for number in ("1111", "2222"):
        until("it has ended", lambda: f"sleep {number}" not in processes("n2"))
    caller.wait(timeout=PATIENCE)
    # The machine's scheduler is killed.
    caller = subprocess.Popen([RIG, "exec", "n1", "martlet", "machine", "shell", "n2", "--", "sleep", "3333"],
                              stderr=subprocess.PIPE, text=True)
    until("it runs", lambda: node("n2", "pgrep", "-f", "^sleep 3333", check=False).stdout)
    node("n2", "systemctl", "kill", "--signal=KILL", "martlet-scheduler.service")
    assert "was lost" in caller.communicate(timeout=PATIENCE)[1]
    assert caller.returncode == 1
    until("it has ended", lambda: "sleep 3333" not in processes("n2"))
    until("nobody is left", lambda: calls("n2") == [])


@slow
def test_a_machine_that_is_away_says_so():
    begin()
    martlet("n1", "machine", "label", "n3", "colour=red")
    rig("crash", "n3")
    leader(["n1", "n2"], other_than="n3")
    done = martlet("n1", "machine", "shell", "n3", "--", "true", check=False)
    assert done.returncode == 1 and "n3" in done.stderr, done
    # Nobody reaches it: it counts as lost.
    until("it is lost", lambda: '"there":false' in martlet(
        "n1", "machine", "show", "n3", "--json", check=False).stdout)
    assert "1 offline" in martlet("n1", "top", "--once").stdout
    rig("start", "n3")
    settle()


def test_certificates_keep_outsiders_away():
    here = begin()
    far = other(here)
    node("n1", "sh", "-ec", "cd /srv && martlet cert ca pki && martlet cert client op --dir pki && for n in 1 2 3; do "
         "martlet cert member n$n --address 10.99.0.$n --dir pki; done")
    papers = subprocess.run([RIG, "exec", "n1", "tar", "-C", "/srv", "-c", "pki"], capture_output=True, check=True)
    for name in NODES:
        subprocess.run([RIG, "exec", name, "tar", "-C", "/etc", "-x"], input=papers.stdout, check=True)
        write(name, "/etc/systemd/system/martlet-scheduler.service.d/listen.conf", SEALED.format(name=name))
        node(name, "systemctl", "daemon-reload")
        node(name, "systemctl", "restart", "martlet-scheduler.service")
    mine = ["--ca", "/etc/pki/ca.crt", "--cert", "/etc/pki/client-op.crt", "--key", "/etc/pki/client-op.key"]
    until("it is heard", lambda: martlet(
        far, "unit", "exec", "talker", *mine, "--", "id", "-un", check=False).stdout == "nobody\n")
    until("its logs are read", lambda: "hello from talker" in martlet(
        far, "unit", "journal", "--lines", "1000", "talker", *mine, check=False).stdout)
    done = martlet(far, "unit", "exec", "talker", "--", "id", "-un", check=False)
    assert done.returncode == 1 and "--ca" in done.stderr, done
    # The machines find each other by the same port: a lost one is lost for all.
    lost = next(name for name in NODES if name not in (here, far))
    rig("crash", lost)
    until("it is lost", lambda: online_machines(far) == sorted([here, far]))
    rig("start", lost)
    settle()


main(__doc__, globals(), setup, cleanup)
