"""A project's logs, usage, history and ports, from the CLI and from its page in Chromium. The tests run in order."""

import base64
import json
import os
import shutil
import subprocess
import sys

from clusters import TWO_WITH_REGISTRY
from compose_units import WAIT, compose, create
from compose_units import deploy as change
from container_images import fetch
from dashboard_pages import browser, serve
from image_nodes import main, needs, node, reboot, rig, slow, until
from project_commands import forwarded, press, running
from releases import FOLDER, command, martlet, query, sh

PROJECT = FOLDER / "diary"
SCRIPT = r"""
echo "release $RELEASE starts with $(cat /run/secrets/key)"
[ "$RELEASE" != bad ] || { echo "Traceback: <img src=x onerror=alert(1)>"; exit 1; }
printf '10%%\rERROR a\n\033[31mERROR\033[0m \351\n'
[ "$RELEASE" != 2 ] || printf 'long%040000d end\n' 0
trap exit TERM; nc -ll -p 7 -e cat & wait
"""
# It sends more than all buffers hold, closes its side, and must get everything back.
ECHO = """
import os, socket, sys, threading
data, link = os.urandom(6_000_000), socket.create_connection(("127.0.0.1", int(sys.argv[1])))
threading.Thread(target=lambda: (link.sendall(data), link.shutdown(socket.SHUT_WR))).start()
assert link.makefile("rb").read() == data
"""

ENVIRON = ("od", "-An", "-v", "-tx1", "/proc/self/environ")
# podman itself would act on the last two.
VALUES = {"LINES": 'planted-one\r\n "é" \\ $HOME %n\n', "EMPTY": "", "a.b[0]": " planted-two "}
VALUES |= {"CONTAINERS_CONF": "/planted-three", "TMPDIR": "/none"}


def env_file(values):
    return "".join(f"{name}={json.dumps(value, ensure_ascii=False)}\n" for name, value in values.items()).replace(
        "$", "$$"
    )


def variables(done):
    """From the output of ENVIRON."""
    return dict(entry.split("=", 1) for entry in bytes.fromhex(done.stdout).decode().split("\0") if entry)


def setup():
    web = {"command": ["sh", "-c", SCRIPT], "env_file": ["values"], "secrets": ["key"], "mem_limit": "64m"}
    web["deploy"] = {"placement": {"constraints": ["node.hostname == n2"]}, "update_config": {"monitor": "1s"}}
    web["logging"] = {"options": {"max-size": "512k", "max-file": "2"}}
    create("diary", {"web": web}, {"values": env_file(VALUES)}, secrets={"key": {"file": "key"}})


def cleanup():
    compose(PROJECT, "down", "--volumes", "--yes")


def deploy(release, code=0):
    (PROJECT / "key").write_text(f"key {release}")
    return change(PROJECT, code=code, environment={"RELEASE": release})


def messages(*words):
    return [line.split(" | ", 1)[1] for line in compose(PROJECT, "logs", *words).stdout.splitlines()]


def history():
    return json.loads(compose(PROJECT, "history", "--json").stdout)["deployments"]


def test_logs_outlive_containers():
    deploy("bad", code=1)
    crash = ["release bad starts with key bad", "Traceback: <img src=x onerror=alert(1)>"]
    assert messages("web", "--tail", "2") == crash
    with running("logs", "-f", "-n", "0", "diary:web") as printed:
        for release in ("1", "2"):
            deploy(release)
            until("the new container is followed", lambda release=release: f"release {release} starts" in printed())
        assert printed().count("starts") == 2, printed()
    assert messages("--grep", "error")[-2:] == [r"10%\x0dERROR a", r"ERROR \xe9"]
    assert [len(line) for line in messages("--grep", "^long0+ end$", "--tail", "1")] == [40_008]
    stamp = messages("-t", "--grep", "release 1")[0].split()[0]
    assert messages("--since", stamp, "--grep", "starts") == [f"release {n} starts with key {n}" for n in "12"]
    assert set(messages("--until", stamp, "--grep", "starts")) == {"release bad starts with key bad"}
    assert any("Started" in line for line in messages("--system"))
    assert "no service 'wbe'" in compose(PROJECT, "logs", "wbe", code=1).stderr
    assert "invalid --grep" in compose(PROJECT, "logs", "--grep", "(", code=2).stderr
    shown = [line for line in martlet("events").stdout.splitlines() if "diary" in line]
    # The CLI records its request while the leader records the start, so either may come first.
    start = " ".join(shown[-3:-1])
    assert "asked to deploy" in start and "as version 3" in start and "deployed at version 3" in shown[-1], shown
    assert "has a new unit file" in martlet("events", "--steps").stdout


@needs(test_logs_outlive_containers)
def test_variables_reach_the_container_and_nothing_else():
    got = variables(compose(PROJECT, "exec", "-T", "web", "--", *ENVIRON))
    assert got.items() >= VALUES.items() and not any("MARTLET_SECRET" in name for name in got), got
    # Health checks and hooks are run like this.
    assert variables(node("n2", "podman", "exec", "diary_web-1", *ENVIRON)).items() >= VALUES.items()
    assert sh("n2", "podman exec diary_web-1 ls /run/secrets") == "key"
    got = variables(compose(PROJECT, "run", "-T", "-e", "OWN=planted-four", "web", "--", *ENVIRON))
    assert got.items() >= (VALUES | {"OWN": "planted-four"}).items(), got
    assert "SecretEnvironment=LINES:1" in martlet("unit", "cat", "diary:web@").stdout
    assert history()[0]["services"][0]["changes"] == ["Environment (RELEASE)", "Secret"], history()[0]
    martlet("store", "backup", FOLDER / "diary.backup")
    assert b"planted-" not in (FOLDER / "diary.backup").read_bytes()
    places = "/var/lib/martlet/store /run/systemd/system /run/systemd/martlet/quadlets /proc/[0-9]*/cmdline"
    for name in ("n1", "n2"):
        found = sh(name, f"set +e; grep -rlsa 'plante[d]-' {places}; journalctl -a | grep 'plante[d]-'; true")
        assert found == "", found


@needs(test_logs_outlive_containers)
def test_a_port_is_forwarded_and_usage_is_shown():
    with forwarded("diary:web", 7) as (port, _):
        rig("outside", sys.executable, "-c", ECHO, str(port))
    with forwarded("diary:web", 8) as (port, printed):
        rig("outside", "curl", "--silent", f"http://127.0.0.1:{port}/", check=False)
        until("it names the cause", lambda: "nothing listens on port 8" in printed())
    (web,) = query("stats", "diary:web")["services"]
    assert web["memory"] > 100_000 and web["memory_limit"] == 64 << 20 and web["network_in"] is not None, web
    assert [replica["machine"] for replica in web["replicas"]] == ["n2"]
    assert 'martlet_unit_memory_limit_bytes{project="diary",service="web"' in fetch("n2", "127.0.0.1:4405/metrics")


@needs(test_logs_outlive_containers)
def test_a_rollback_needs_no_source():
    assert [(row["result"], row["user"]) for row in history()] == [("deployed", "root")] * 2 + [("rolled-back", "root")]
    done = martlet("compose", "-p", "diary", "rollback")
    assert "volumes stay as they are" in done.stderr, done.stderr
    assert "Environment (RELEASE)" in done.stdout and "keeps what is set now: the secret 'key'" in done.stderr, done
    assert messages("--grep", "starts")[-1] == "release 1 starts with key 2"

    page = browser()
    page.open(serve())
    page.click("diary", ".projects")
    page.type("[type=search]", "traceback: <img")
    until("only matches are shown", lambda: "starts" not in (text := page.text(".log")) and "onerror" in text)
    page.sees("of 64.0 MiB", "table")
    press(page, "Roll back to version 3")
    page.sees("volumes stay as they are", "dialog")
    page.sees("Environment (RELEASE)", "dialog")
    press(page, "Roll back")
    page.sees("version 5 is deployed")
    assert messages("--grep", "starts")[-1] == "release 2 starts with key 2"
    assert history()[0]["user"] == "root (dashboard)"
    assert page.errors() == [] and page.run("return document.querySelectorAll('main img').length") == 0


@needs(test_logs_outlive_containers)
def test_output_pushes_out_only_its_own():
    def kept():
        audit = sh("n1", "journalctl -qu 'martlet-store@*' --grep ^audit: --output=cat | head -n 3")
        return audit, sh("n2", "journalctl -qu martlet-scheduler --output=cat | head -n 3")

    before = kept()
    with running("logs", "-f", "-n", "0", "--grep", "^(300|last)", "diary:web") as printed:
        flood = "printf '%s %07000d\\n' $(seq 300 | sed 's/$/ 0/') >/proc/1/fd/1"
        compose(PROJECT, "exec", "web", "sh", "-c", flood)
        until("the flood has ended", lambda: messages("--grep", "^300 "))
        for name in ("n1", "n2"):
            sh(name, "journalctl --rotate")
            until("it is sorted", lambda name=name: not sh(name, "find /var/log/journal -name '*system@*'"))
        compose(PROJECT, "exec", "web", "sh", "-c", "echo last >/proc/1/fd/1")
        until("it is still followed", lambda: "last" in printed())
    numbers = [int(line.split()[0]) for line in messages("--tail", "all")[:-1]]
    assert numbers == list(range(numbers[0], 301)) and 50 < len(numbers) < 150, numbers
    assert all(before) and kept() == before
    group = sh("n2", "systemctl show --value --property=ControlGroup 'diary:*'")
    assert group.startswith("/system.slice/system-units.slice/system-units-diary.slice/"), group


def git(folder, *words):
    identity = ("-c", "user.name=test", "-c", "user.email=test@example.org")
    subprocess.run(["git", "-C", folder, *identity, *words], check=True, capture_output=True)


@slow
def test_an_old_checkout_takes_nothing_away_unasked():
    def clone(name, *options):
        git(FOLDER, "clone", *options, f"file://{folder}", name)
        shutil.copy(folder / ".env", FOLDER / name)
        return FOLDER / name

    def warnings(checkout):
        return json.loads(compose(checkout, "up", "--dry-run", "--json").stdout)["warnings"]

    web = {"command": WAIT, "env_file": ".env", "volumes": ["data:/data"], "mem_limit": "32m"}
    web["deploy"] = {"update_config": {"monitor": "1s"}}
    folder = create("till", {"web": web}, {".env": "PAYMENT_KEY=leaked"}, name="till", volumes={"data": {}})
    for words in (["init"], ["add", "compose.yaml"], ["commit", "--message", "Begin"]):
        git(folder, *words)
    compose(folder, "up")
    stale = clone("stale")
    file = folder / "compose.yaml"
    protected = '"data": {"x-martlet": {"backup": {"keep": 20}}}'
    file.write_text(file.read_text().replace("32m", "64m").replace('"data": {}', protected))
    git(folder, "commit", "--all", "--message", "Protect")
    (folder / ".env").write_text("PAYMENT_KEY=fresh")
    assert "MemoryMax: 32M -> 64M" in compose(folder, "up").stdout

    refusal = compose(stale, "up", code=2).stderr
    for words in ("older than the running", "shortens the retention", "'PAYMENT_KEY' of 'web' to an earlier", "--yes"):
        assert words in refusal and "leaked" not in refusal and "fresh" not in refusal, refusal
    assert query("compose", "ps", "-p", "till")["version"] == 2
    git(stale, "fetch")
    assert "is older than the running" in warnings(stale)[0]
    git(folder, "commit", "--allow-empty", "--message", "Go on")
    assert warnings(folder) == [] and warnings(clone("shallow", "--depth", "1")) == []

    assert "MemoryMax: 64M -> 32M" in compose(folder, "rollback").stdout
    assert compose(folder, "exec", "-T", "web", "sh", "-c", "echo $PAYMENT_KEY").stdout == "fresh\n"
    assert "Backup=keep=20" in martlet("unit", "cat", "till:web").stdout
    assert "Backup: keep=20 -> (none)" in compose(stale, "up", "--yes", "--no-block").stdout
    assert not any("replaced" in name for name in query("secret", "list"))
    compose(folder, "down", "--volumes", "--yes")


@slow
def test_checks_and_hooks_have_the_variables_and_a_reboot_needs_no_store():
    check = ["sh", "-c", '[ "${#PASSWORD}" = 9 ]']
    web = {"command": WAIT, "healthcheck": {"test": ["CMD", *check]}, "post_start": [{"command": check}]}
    web["deploy"] = {"placement": {"constraints": ["node.hostname == n2"]}}
    folder = create(
        "vault", {"web": web | {"environment": {"PASSWORD": "planted-0"}}}, {"values": "PASSWORD=planted-1"}
    )
    compose(folder, "up")
    assert "Environment (PASSWORD)" in change(folder, environment={}, env_file="values").stdout
    assert "nothing to change" in compose(folder, "up").stdout
    listing = ("secret", "list", "--namespace", "vault")
    until("the first version's value is a secret too", lambda: "web.env.2" in martlet(*listing).stdout)
    assert "only in the variable 'PASSWORD'" in compose(folder, "rollback", code=1).stderr
    change(folder, labels={"release": "2"})
    compose(folder, "rollback", "1")
    assert "planted" not in martlet("unit", "cat", "vault:web@").stdout
    rig("cut", "n1", "n2")
    reboot("n2")
    question = ("podman", "exec", "vault_web-1", "sh", "-c", "echo $PASSWORD")
    until("it runs again", lambda: node("n2", *question, check=False).stdout == "planted-1\n")
    rig("heal", "n1", "n2")
    martlet("health", "--wait", "--timeout", "2m")
    compose(folder, "down")
    assert sh("n2", "grep -rl 'plante[d]-[01]' /var/lib/martlet /run/systemd/martlet || true") == ""


def transact(*operations):
    done = rig(*command("store", "txn", "--json")[1:], stdin=json.dumps({"success": operations}))
    return json.loads(done.stdout)["responses"]


def keys_of(project):
    """The system keys that name it, except for events, problems, and what is kept for an hour: addresses and images."""
    kept = ("\0events/", "\0health/problems/", "\0network/plan/services/", "\0pushed/names/")
    pairs = transact({"range": {"key": "\0", "end": "\1", "keys_only": True}})[0]["range"]["pairs"]
    keys = [pair.get("key") or base64.b64decode(pair["key64"]).decode(errors="replace") for pair in pairs]
    return [key[1:] for key in keys if project in key and not key.startswith(kept)]


@slow
def test_a_large_project_is_deployed_rolled_back_and_removed():
    """Its units exceed a transaction and a value, and its removal has more operations than the store takes at once."""
    services = {f"s{number}": {"scale": 0, "env_file": "edition"} for number in range(66)}
    for number in range(9):
        services[f"s{number}"]["configs"] = ["large"]
    services["web"] = {"command": WAIT, "env_file": "edition", "deploy": {"update_config": {"monitor": "1s"}}}
    services["web"]["configs"] = ["large"]
    folder = create("bulky", services, {}, configs={"large": {"file": "large"}})
    for edition in (1, 2):
        (folder / "edition").write_text(f"EDITION={edition}\n")
        (folder / "large").write_text(str(edition) * 125_000)
        compose(folder, "up")
    assert sum(key.startswith("history-units/") for key in keys_of("bulky")) > 2
    compose(folder, "rollback", "--yes")
    # The file goes back, and the secret variable stays.
    assert compose(folder, "exec", "-T", "web", "--", "sh", "-c", "head -c 1 /large; echo $EDITION").stdout == "12\n"
    compose(folder, "down")
    until("nothing of it is left", lambda: not keys_of("bulky"))


def field(number, value):
    """One field of a protobuf message: a number, or bytes."""

    def varint(rest):
        return bytes([rest]) if rest < 128 else bytes([rest & 127 | 128]) + varint(rest >> 7)

    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    return varint(number << 3 | 2) + varint(len(value)) + value


@slow
def test_a_step_that_the_store_refuses_is_an_error():
    """No command writes such a deployment: with its earlier run, the unit is larger than a value."""
    run = field(4, b"\1" * 100)
    service = field(1, b"web") + field(2, b"jammed:web.service") + field(4, 1) + field(9, run)
    text = b"[Service]\nExecStart=/bin/true\n#".ljust((1 << 20) - 20, b"x")
    values = {"jammed:web.service": field(1, field(1, text)), "jammed:": field(1, 1) + field(3, service)}
    puts = [{"key": f"\0projects/{key}", "value64": base64.b64encode(value).decode()} for key, value in values.items()]
    transact(*({"put": put} for put in puts))

    def errors():
        return [each for each in (query("health") or {}).get("problems", []) if each["kind"] == "write-refused"]

    (problem,) = until("health has the error", errors)
    assert problem["severity"] == "error" and problem["subject"] == "jammed", problem
    assert "the value is larger" in problem["cause"], problem
    assert "the value is larger" in martlet("rollout", "follow", "jammed", "--timeout", "2s", code=1).stderr
    martlet("compose", "-p", "jammed", "down")
    until("the error ends", lambda: not errors() and not keys_of("jammed"))


def test_a_support_bundle_without_anything_fails():
    words = ("support-bundle", FOLDER / "empty.tar", "--timeout", "2s", "--config", os.devnull)
    done = martlet(*words, "--host", "10.99.0.1:2390", "--ca", FOLDER / "cluster" / "pki" / "ca.crt", code=1)
    assert "nothing was collected" in done.stderr and not (FOLDER / "empty.tar").exists(), done.stderr


if __name__ == "__main__":
    main(__doc__, globals(), setup, cluster=TWO_WITH_REGISTRY, cleanup=cleanup)
