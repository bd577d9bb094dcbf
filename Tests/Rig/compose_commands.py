"""The everyday commands of `martlet compose` reach real containers: run, exec, cp, stop, start and restart."""

import io
import json
import os
import pty
import subprocess
import tarfile
import termios

from clusters import TWO_WITH_REGISTRY
from compose_units import SERVE, WAIT, compose, create
from image_nodes import main, needs, node, rig, slow, until
from nodes import throughout
from releases import FOLDER, command, martlet, problem_kinds, query, sh, signal_cli
from volume_copies import home, rows

NODES = ("n1", "n2")
RESOURCES = {"volumes": {"data": None}, "secrets": {"key": {"file": "key"}}}
# A worker must ask for its tickets and secrets.
ON_WORKER = {"deploy": {"placement": {"constraints": ["node.hostname == n2"]}}}
# It counts its starts in the volume, and says when it runs.
COUNT = ["sh", "-c", "trap exit TERM; echo >>/data/runs; sync; echo running; sleep 999 & wait"]


def cleanup():
    for project in query("compose", "ls", "--all"):
        if project["project"] in ("cut", "daily", "ended", "idle", "paused", "team"):
            martlet("compose", "-p", project["project"], "down", "--volumes", "--yes")


def project(name, **services):
    app = {
        "command": WAIT,
        "user": "7",
        "working_dir": "/app",
        "environment": {"A": "file", "B": "file"},
        "volumes": ["data:/data", "/scratch"],
        "secrets": ["key"],
    }
    return create(name, {"app": app | services.pop("app", {})} | services, {"key": "sesame"}, **RESOURCES)


def line(folder, *words):
    return command("compose", "-f", folder / "compose.yaml", *words)


def begin(folder):
    words = line(folder, "run", "-u", "0", "app", *COUNT)
    run = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
    assert run.stdout.readline() == b"running\n"
    return run


def leftovers():
    """What the store and the machines still have of runs."""
    found = [row["unit"] for row in query("unit", "list-files")] + query("secret", "list")
    for name in NODES:
        found += sh(name, "podman ps --all --format '{{.Names}}'; ls /run; find /run/systemd/system -type f").split()
        found += [f"run-{word}" for word in sh(name, "podman volume ls --quiet").split() if len(word) == 64]
    return [word for word in found if "run-" in word]


def test_a_project_is_set_up_and_looked_after():
    app = ON_WORKER | {"depends_on": ["db"], "ports": ["8099:80"]}
    folder = project("daily", app=app, db={"command": SERVE, "expose": [80]})
    script = "cat >/data/input; echo $A $B $PWD $(id -u) $(cat /run/secrets/key) $(wget -qO- db); echo oops >&2; exit 3"
    data = os.urandom(3_000_000)
    words = line(folder, "run", "--rm", "-u", "0", "-e", "A=flag", "app", "sh", "-c", script)
    done = subprocess.run(words, input=data, capture_output=True)
    assert (done.returncode, done.stdout) == (3, b"flag file /app 0 sesame db\n"), done
    assert done.stderr.endswith(b"\noops\n")
    assert compose(folder, "ps", "--services").stdout == "db\n"
    assert leftovers() == []

    compose(folder, "up", "-d", "--wait", "--wait-timeout", "200")
    assert compose(folder, "exec", "app", "sh", "-c", "echo $A $PWD $(id -u)").stdout == "file /app 7\n"
    options = ("--user", "root", "-w", "/tmp", "-e", "A=flag")
    script = "echo $A $B $PWD $(id -u); rm /bin/tar /bin/sh"
    assert compose(folder, "exec", *options, "app", "sh", "-c", script).stdout == "flag file /tmp 0\n"
    assert "no user 'ann'" in compose(folder, "exec", "-u", "ann", "app", "id", code=126).stderr
    assert "no program 'tar'" in compose(folder, "exec", "app", "tar", code=127).stderr
    assert "no directory '/none'" in compose(folder, "exec", "-w", "/none", "app", "id", code=126).stderr
    assert "Started" in compose(folder, "logs", "--since", "1h", "-t", "--system", "app").stdout
    assert compose(folder, "logs", "--since", "2100-01-01", "app").stdout == ""
    until("only the service has the volume", lambda: rows("daily_data")[0]["units"] == ["daily:app.service"])

    (folder / "tree" / "inner").mkdir(parents=True)
    assert compose(folder, "cp", "app:/data/input", folder / "tree" / "inner").stderr == ""
    compose(folder, "cp", folder / "tree", "app:/data/copy")
    compose(folder, "cp", folder / "key", "app:data/copy/other")
    compose(folder, "cp", "app:/data/copy", folder / "back")
    assert (folder / "back" / "inner" / "input").read_bytes() == data
    assert (folder / "back" / "other").read_text() == "sesame"
    assert "does not exist" in compose(folder, "cp", "app:/none", folder, code=1).stderr

    compose(folder, "stop")
    assert compose(folder, "ps", "-q").stdout == "" and sh("n2", "podman ps --quiet --filter name=daily") == ""
    # At this size, tar's padding is in a block that podman does not read.
    (folder / "padded").write_bytes(data[:30_000])
    compose(folder, "cp", folder / "padded", "app:/scratch")
    martlet("health", "--wait", "--timeout", "60s")
    compose(folder, "start", "app")
    assert compose(folder, "exec", "app", "wc", "-c", "/scratch/padded").stdout == "30000 /scratch/padded\n"
    assert json.loads(compose(folder, "ls", "--format", "json").stdout) == [{"Name": "daily", "Status": "running(2)"}]


@slow
@needs(test_a_project_is_set_up_and_looked_after)
def test_restart_and_the_flags_of_up():
    folder = FOLDER / "daily"

    def identity():
        return sh("n2", "podman ps -qf name=daily_app")

    for words in (["restart", "app"], ["up", "--force-recreate", "--no-deps", "app"]):
        before = identity()
        compose(folder, *words)
        assert identity() != before, words
    assert compose(folder, "run", "db", "wget", "-qO-", "db").stdout == "db\n"
    compose(folder, "stop", "-t", "1", "db")
    compose(folder, "up", "--scale", "db=2")
    assert compose(folder, "ps", "-q", "db").stdout == "daily:db@1.service\ndaily:db@2.service\n"
    compose(folder, "cp", f"{folder}/back/.", "db:/tmp")
    for index in (1, 2):
        assert compose(folder, "exec", "--index", index, "db", "cat", "/tmp/other").stdout == "sesame"
    compose(folder, "cp", "db:/tmp/.", folder / "tree")
    assert (folder / "tree" / "other").read_text() == "sesame"
    archive = subprocess.check_output(line(folder, "cp", "app:/data/copy", "-"), stdin=subprocess.DEVNULL)
    script = "cd /data/copy; chown 5:6 . other; ln -s /data/copy/other link; ln -s /etc/machine-id outside"
    compose(folder, "exec", "-u", "0", "app", "sh", "-c", script)
    compose(folder, "cp", "-a", "app:/data/copy", folder / "owned")
    owners = [(folder / "owned" / name).stat().st_uid for name in (".", "other", "inner")]
    assert owners == [5, 5, 0], owners
    compose(folder, "cp", "app:/data/copy/link", folder)
    assert (folder / "link").read_text() == "sesame"
    assert "does not exist" in compose(folder, "cp", "app:/data/copy/outside", folder, code=1).stderr
    whole = subprocess.check_output(line(folder, "cp", "app:/", "-"), stdin=subprocess.DEVNULL)
    names = tarfile.open(fileobj=io.BytesIO(whole)).getnames()
    assert "./data/copy/other" in names and not any(name.startswith("./proc/") for name in names)
    with open("/dev/full", "w") as full:
        words = line(folder, "cp", "app:/data/copy", "-")
        done = subprocess.run(words, stdin=subprocess.DEVNULL, stdout=full, stderr=subprocess.PIPE)
    assert done.returncode == 1 and b"no space left" in done.stderr, done
    subprocess.run(line(folder, "cp", "-", "app:/scratch"), input=archive, check=True)
    assert compose(folder, "exec", "app", "cat", "/scratch/copy/other").stdout == "sesame"


@slow
def test_a_stopped_service_is_copied_from_what_was_deployed():
    mounts = ["/own", "./site:/site"]
    keys = {"command": WAIT, "scale": 2, "volumes": mounts, "healthcheck": {"test": "true"}}
    folder = create("idle", {"app": keys}, {"site/page": "old", "new": "new"})
    compose(folder, "up")
    script = "cd /own; echo second >row; touch $(seq 70)"
    compose(folder, "exec", "--index", "2", "app", "sh", "-c", script)
    compose(folder, "stop")
    (folder / "compose.yaml").write_text(json.dumps({"name": "idle", "services": {"app": {"image": "none"}}}))
    compose(folder, "cp", "--index", "2", "app:/own", folder / "back")
    assert (folder / "back" / "row").read_text() == "second\n"
    assert "does not exist" in compose(folder, "cp", "app:/own/row", folder, code=1).stderr
    assert "read-only" in compose(folder, "cp", folder / "new", "app:/etc", code=1).stderr
    assert "read-only" in compose(folder, "cp", folder / "new", "app:/run", code=1).stderr
    compose(folder, "cp", folder / "new", "app:/own")
    # A restore that replaces every file is no loss.
    (folder / "back" / "new").write_text("new")
    compose(folder, "cp", "--index", "2", f"{folder}/back/.", "app:/own")
    compose(folder, "cp", "--index", "1", folder / "new", "app:/site/page")
    assert leftovers() == []
    compose(folder, "start")
    assert compose(folder, "exec", "--index", "1", "app", "cat", "/own/new", "/site/page").stdout == "newnew"
    assert compose(folder, "exec", "--index", "2", "app", "cat", "/own/new").stdout == "new"
    throughout("no volume has begun again", lambda: problem_kinds() == set(), 40)
    # Only its units tell that the mount has become a volume, and they are destroyed before the cleanup.
    assert "idle.site" in compose(folder, "down", "--volumes", "--yes").stdout and rows("idle.site") == []


@slow
def test_a_run_outlasts_a_reader_that_pauses():
    """The pause is longer than the run's lease, and the output is larger than all buffers."""
    words = line(project("paused"), "run", "app", "head", "-c", "30000000", "/dev/zero")
    with subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as run:
        first = run.stdout.read(1)
        throughout("the run waits", lambda: run.poll() is None, 45)
        assert len(first + run.stdout.read()) == 30_000_000
    assert run.returncode == 0


@slow
def test_a_copy_fails_if_its_container_stops():
    folder = project("cut")
    compose(folder, "up")
    compose(folder, "exec", "-u", "0", "app", "sh", "-c", "head -c 30000000 /dev/zero >/data/large")
    pipes = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
    with subprocess.Popen(line(folder, "cp", "app:/data", "-"), **pipes) as copy:
        assert os.read(copy.stdout.fileno(), 1)
        compose(folder, "stop")
        _, errors = copy.communicate()
    assert copy.returncode == 1 and b"stopped meanwhile" in errors, errors


@slow
@needs(test_a_project_is_set_up_and_looked_after)
def test_a_terminal_reaches_the_container():
    for verb in ("run", "exec"):
        ours, theirs = pty.openpty()
        termios.tcsetwinsize(theirs, (31, 97))
        script = "echo ready; read word; echo got $word $(stty size) $PWD; exit 4"
        words = line(FOLDER / "daily", verb, "app", "sh", "-c", script)
        process = subprocess.Popen(words, stdin=theirs, stdout=theirs, stderr=theirs)
        os.close(theirs)
        with open(ours, "r+b", buffering=0) as terminal:
            while not terminal.readline().endswith(b"ready\r\n"):
                pass
            terminal.write(b"typed\r")
            assert [terminal.readline() for _ in range(2)] == [b"typed\r\n", b"got typed 31 97 /app\r\n"], verb
            assert process.wait() == 4


@slow
def test_a_run_ends_once_whatever_happens():
    folder = project("ended", tool={"profiles": ["tools"], "volumes": ["data:/data"], "command": "wc -l /data/runs"})
    run = begin(folder)
    signal_cli(run, "KILL")
    run.wait()
    until("the run of a killed client is gone", lambda: leftovers() == [], 120)

    run = begin(folder)
    (target,) = set(NODES) - {home("ended_data")}
    words = command("volume", "move", "ended:ended_data", target)
    with subprocess.Popen(words, stderr=subprocess.PIPE, text=True) as move:
        assert any("job" in said for said in move.stderr)
        throughout("the move waits for the run", lambda: run.poll() is None and move.poll() is None, 3)
        signal_cli(run, "TERM")
        move.communicate()
    assert move.returncode == 0 and run.wait() != 0
    if target != "n2":
        martlet("volume", "move", "ended:ended_data", "n2")

    run = begin(folder)
    rig("crash", "n2")
    rig("start", "n2")
    assert run.wait() == 1
    is_active = ("systemctl", "is-active", "martlet-scheduler")
    until("the worker is back", lambda: node("n2", *is_active, check=False).returncode == 0)
    until("the run of a crashed machine is gone", lambda: leftovers() == [] and problem_kinds() == set(), 120)
    assert compose(folder, "run", "tool").stdout == "3 /data/runs\n"
    assert "no-such" in compose(folder, "run", "--entrypoint", "no-such", "tool", code=127).stderr


@slow
def test_a_role_for_one_project_has_the_commands():
    martlet("store", "role", "add", "daily", "--units-of", "team")
    martlet("compose", "confine", "team", "--off", "--yes")
    martlet("store", "user", "add", "daily:opensesame")
    martlet("store", "user", "grant-role", "daily", "daily")
    folder, user = project("team"), ("--user", "daily:opensesame")
    assert compose(folder, *user, "run", "app", "cat", "/run/secrets/key").stdout == "sesame"
    compose(folder, *user, "up", "--no-block")
    assert "Compose deployment" in martlet(*user, "rollout", "status", "team").stdout
    assert "rolls back by itself" in martlet(*user, "rollout", "pause", "team", code=1).stderr
    assert "is deployed" in martlet(*user, "rollout", "follow", "team").stdout
    martlet(*user, "--namespace", "team", "logs", "app")
    compose(folder, *user, "cp", "app:/run/secrets/key", folder / "copy")
    assert (folder / "copy").read_text() == "sesame"
    assert compose(folder, *user, "ls", "-q").stdout == "team\n"
    compose(folder, *user, "stop")


def test_a_stranger_of_the_same_name_is_not_told_to_remove_the_services():
    services = {"db": {"command": WAIT, "volumes": ["data:/data"], "stop_grace_period": "0s"}}
    ours = create("app", services, volumes={"data": None})
    theirs = FOLDER / "elsewhere" / "app"
    theirs.mkdir(parents=True)
    (theirs / "compose.yaml").write_text((ours / "compose.yaml").read_text().replace('"db"', '"cache"'))
    compose(ours, "up")
    said = compose(theirs, "up", code=1).stderr
    assert said.index(str(ours)) < said.index("--remove-orphans"), said
    compose(ours, "down", "--volumes", "--yes")


if __name__ == "__main__":
    main(__doc__, globals(), cluster=TWO_WITH_REGISTRY, cleanup=cleanup)
