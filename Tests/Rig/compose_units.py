"""The units of `martlet compose convert` mean to systemd and podman what their services mean to Docker."""

import json

from clusters import TWO_WITH_REGISTRY
from container_images import PROBE
from image_nodes import main, node, slow, until
from releases import FOLDER, martlet, query, sh

WAIT = ["sh", "-c", "trap exit TERM; sleep 999 & wait", "sh"]
SERVE = ["sh", "-c", "trap exit TERM; hostname >/app/index.html; httpd -h /app; sleep 999 & wait"]
WORDS = ["", ";", "a ; b", "\\;", "a\\.b", "it's", '"', "$HOME", "${HOME}", "%n", "100%", "é\n", " end\\"]


def cleanup():
    for name in ("n1", "n2"):
        node(name, "podman", "volume", "prune", "--force")


def start(project, services, files=None, **others):
    folder = FOLDER / project
    folder.mkdir()
    for name, text in (files or {}).items():
        (folder / name).write_text(text)
    content = {"services": {name: {"image": PROBE} | keys for name, keys in services.items()}} | others
    (folder / "compose.yaml").write_text(json.dumps(content, ensure_ascii=False).replace("$", "$$"))
    martlet("compose", "-f", folder / "compose.yaml", "convert", "--output", folder / "units")
    martlet("unit", "start", "--no-block", f"--namespace={project}", *sorted((folder / "units").iterdir()))


def inside(unit, *words):
    """The output of a command, as soon as it succeeds in the unit's container."""

    def attempt():
        done = martlet("unit", "exec", unit, "--", *words, code=None)
        return done if done.returncode == 0 else None

    return until(f"{words} succeeds in {unit}", attempt, 60).stdout


def machine(unit):
    return query("unit", "list", unit)[0]["machines"][0]["machine"]


def test_words_arrive_unchanged():
    text = "".join(WORDS)
    keys = {
        "entrypoint": WAIT + WORDS,
        "command": WORDS,
        "environment": {"TEXT": text, "EMPTY": ""},
        "labels": {"text": text},
        "volumes": ["./note:/it's 100% $A:ro", "./data:/a 100% $B"],
        "working_dir": "/a 100% $B",
        "healthcheck": {"test": ["CMD", "sh", "-c", 'printf "%s\\0" "$@" >/checked', "sh", *WORDS]},
        "post_start": [{"command": ["sh", "-c", 'printf "%s\\0" "$@" >/started', "sh", *WORDS]}],
    }
    start("words", {"web": keys}, {"note": text})
    assert inside("words:web", "cat", "/proc/1/cmdline").split("\0")[:-1] == WAIT + WORDS + WORDS
    assert {f"TEXT={text}", "EMPTY="} <= set(inside("words:web", "cat", "/proc/1/environ").split("\0"))
    assert inside("words:web", "readlink", "/proc/1/cwd") == "/a 100% $B\n"
    assert inside("words:web", "cat", "/it's 100% $A") == text
    for file in ("/checked", "/started"):
        written = inside("words:web", "sh", "-c", f"text=$(tr '\\0' @ <{file}) && test -n \"$text\" && echo \"$text\"")
        assert written == "@".join(WORDS) + "@\n", file
    found = json.loads(node(machine("words:web"), "podman", "inspect", "words_web").stdout)[0]
    assert found["Config"]["Labels"]["text"] == text


def test_services_reach_each_other_by_all_their_names():
    database = {
        "command": SERVE,
        "container_name": "shop_db",
        "networks": {"default": {"aliases": ["sql"]}},
        # It reaches itself by name before it is healthy.
        "healthcheck": {"test": "wget -qO- my_db && wget -qO- shop_db"},
    }
    services = {
        "my_db": database,
        "web": {"command": WAIT, "links": ["my_db:linked"]},
        "sidecar": {"command": WAIT, "network_mode": "service:my_db"},
    }
    start("names", services)
    for name in ("my_db", "shop_db", "sql", "linked"):
        assert inside("names:web@1", "timeout", "2", "wget", "-qO-", name) == "my_db\n", name
    assert inside("names:sidecar", "wget", "-qO-", "127.0.0.1") == "my_db\n"


def test_what_shares_data_shares_a_machine():
    services = {
        "web": {"command": WAIT, "scale": 2, "volumes": ["data:/data"]},
        "fill": {"command": "sh -c 'echo once >>/data/note; echo kept >/app.db; echo host >/host/note'"},
        "reader": {"command": WAIT, "volumes": ["./app.db:/app.db:ro", "/var/srv/a:/host:ro"]},
    }
    services["fill"]["volumes"] = ["data:/data", "./app.db:/app.db", "/var/srv/a:/host"]
    services["fail"] = {"command": "sh -c 'echo run >>/data/runs; exit 3'", "restart": "no", "volumes": ["data:/data"]}
    start("data", services, volumes={"data": None})
    assert [inside(f"data:web@{number}", "grep", "once", "/data/note") for number in (1, 2)] == ["once\n"] * 2
    assert inside("data:reader", "grep", "host", "/host/note") == "host\n"
    assert inside("data:reader", "cat", "/app.db") == "kept\n"

    def ended():
        return {row["name"]: row["exit_code"] for row in query("ps") or [] if row["state"] == "exited"}

    until("the exits are recorded", lambda: ended() == {"data:fill.service": 0, "data:fail.service": 3})
    assert inside("data:web@1", "cat", "/data/runs") == "run\n"


def test_a_container_that_has_exited_is_not_healthy_while_systemd_has_not_seen_it():
    # A stopped monitor tells systemd nothing, like one that waits for podman on a busy machine.
    stall = {"Service": {"ExecStartPost": "/usr/bin/systemctl kill --kill-whom=main --signal=STOP %n"}}
    start("late", {"db": {"command": "sh -c 'sleep 1.5; exit 1'", "restart": "always", "x-martlet": stall}})

    def is_a_problem():
        assert not any(row["healthy"] for row in query("ps") or [] if row["name"] == "late:db@.service")
        return "'late:db@1.service' has not become healthy" in martlet("health", code=None).stdout

    until("it is listed as a problem", is_a_problem)
    sh(machine("late:db@1"), "systemctl kill --kill-whom=main --signal=CONT late:db@1")


@slow
def test_podman_takes_the_other_options():
    keys = {
        "command": WAIT,
        "init": True,
        "tty": True,
        "stdin_open": True,
        "read_only": True,
        "user": "12:34",
        "group_add": ["56"],
        "cap_drop": ["ALL"],
        "cap_add": ["net_admin"],
        "security_opt": ["no-new-privileges:true", "seccomp:unconfined", "apparmor:unconfined", "label:disable"],
        "sysctls": {"net.ipv4.ip_local_port_range": "2000 3000"},
        "ulimits": {"nofile": {"soft": 100, "hard": 200}},
        "shm_size": "2m",
        "tmpfs": "/scratch:size=1m",
        "extra_hosts": ["one=192.0.2.1", "gateway:host-gateway"],
        "dns_search": "example.org",
        "ports": ["8080:80", "127.0.0.1:8081:81/udp", "7000-7001:7000-7001"],
        "healthcheck": {"test": ["CMD", "true"], "timeout": "100ms"},
        "volumes": ["memory:/memory", "/var/run/docker.sock:/docker.sock", "/etc/localtime:/etc/localtime:ro", "/own"],
    }
    others = {
        "cleared": {"entrypoint": "", "command": WAIT, "healthcheck": {"disable": True}, "network_mode": "none"},
        "host": {"command": WAIT, "network_mode": "host", "pid": "host", "ipc": "host"},
        "outside": {"command": WAIT, "volumes": ["outside:/data"]},
    }
    volumes = {"memory": {"driver_opts": {"type": "tmpfs", "device": "tmpfs"}}, "outside": {"external": True}}
    start("options", {"web": keys} | others, volumes=volumes)
    script = """id -G; awk '/open files/{print $4}' /proc/1/limits; cat /proc/sys/net/ipv4/ip_local_port_range
        grep one /etc/hosts; test -S /docker.sock"""
    assert inside("options:web", "sh", "-c", script).split() == ["34", "56", "100", "2000", "3000", "192.0.2.1", "one"]
    for name in ("cleared@1", "host@1"):
        inside(f"options:{name}", "true")
    for name in ("web", "cleared", "host"):
        check = ("service", "check", f"options:{name}")
        until(f"'{name}' is healthy", lambda check=check: martlet(*check, code=None).returncode == 0)
    until("it refuses to start empty", lambda: "no such volume" in martlet("unit", "journal", "options:outside").stdout)


if __name__ == "__main__":
    main(__doc__, globals(), cluster=TWO_WITH_REGISTRY, cleanup=cleanup)
