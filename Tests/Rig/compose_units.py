"""The units of `martlet compose convert` mean to systemd and podman what their services mean to Docker."""

import concurrent.futures
import contextlib
import json
import threading

import acme
from clusters import TWO_WITH_REGISTRY
from container_images import PROBE
from image_nodes import main, node, slow, until
from releases import FOLDER, martlet, query, sh
from volume_copies import VOLUMES

WAIT = ["sh", "-c", "trap exit TERM; sleep 999 & wait", "sh"]
SERVE = ["sh", "-c", "trap exit TERM; hostname >/app/index.html; httpd -h /app; sleep 999 & wait"]
START_FIRST = {"update_config": {"order": "start-first"}}
WORDS = ["", ";", "a ; b", "\\;", "a\\.b", "it's", '"', "$HOME", "${HOME}", "%n", "100%", "é\n", " end\\"]


def cleanup():
    for name in ("n1", "n2"):
        node(name, "podman", "volume", "prune", "--force")


def create(project, services, files=None, **others):
    folder = FOLDER / project
    folder.mkdir()
    for name, text in (files or {}).items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(text)
    content = {"services": {name: {"image": PROBE} | keys for name, keys in services.items()}} | others
    (folder / "compose.yaml").write_text(json.dumps(content, ensure_ascii=False).replace("$", "$$"))
    return folder


def start(project, services, files=None, **others):
    folder = create(project, services, files, **others)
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


@slow
def test_services_reach_each_other_by_all_their_names():
    database = {
        "command": SERVE,
        "container_name": "shop_db",
        "networks": {"default": {"aliases": ["sql", "db.internal.names"]}},
        # It reaches itself by name before it is healthy.
        "healthcheck": {"test": "wget -qO- my_db && wget -qO- shop_db"},
        "x-martlet": {"cluster_apis": True},
    }
    services = {
        "my_db": database,
        "web": {"command": WAIT, "links": ["my_db:linked"]},
        "sidecar": {"command": WAIT, "network_mode": "service:my_db"},
    }
    start("names", services)
    derived = ("names-my_db-1", "names_my_db", "tasks.my_db")
    for name in ("my_db", "shop_db", "sql", "linked", "db.internal.names", *derived):
        assert inside("names:web@1", "timeout", "2", "wget", "-qO-", name) == "my_db\n", name
    assert inside("names:sidecar", "wget", "-qO-", "127.0.0.1") == "my_db\n"
    # Port 4001 of the loopback is the container's own, and the cluster is at Docker's address.
    assert "Name:" in inside("names:web@1", "nslookup", "-type=a", "my_db", "127.0.0.11")
    assert inside("names:my_db", "sh", "-c", "httpd -p 4001 -h /app; wget -qO- 127.0.0.1:4001") == "my_db\n"
    assert "etcd" in inside("names:my_db", "wget", "-qO-", "127.0.0.11:4001/version")


def test_what_shares_data_shares_a_machine():
    services = {
        "web": {"command": WAIT, "scale": 2, "volumes": ["data:/data"]},
        "fill": {"command": "sh -c 'echo once >>/data/note; echo kept >/app.db; echo host >/host/note'"},
        "reader": {"command": WAIT, "volumes": ["./app.db:/app.db:ro", "/var/srv/a:/host:ro"]},
    }
    services["fill"]["volumes"] = ["data:/data", "./app.db:/app.db", "/var/srv/a:/host"]
    services["fail"] = {"command": "sh -c 'echo run >>/data/runs; exit 3'", "restart": "no", "volumes": ["data:/data"]}
    start("data", services, {"app.db": ""}, volumes={"data": None})
    assert [inside(f"data:web@{number}", "grep", "once", "/data/note") for number in (1, 2)] == ["once\n"] * 2
    assert inside("data:reader", "grep", "host", "/host/note") == "host\n"
    assert inside("data:reader", "cat", "/app.db") == "kept\n"

    def ended():
        return {row["name"]: row["exit_code"] for row in query("ps") or [] if row["state"] == "exited"}

    until("the exits are recorded", lambda: ended() == {"data:fill.service": 0, "data:fail.service": 3})
    assert inside("data:web@1", "cat", "/data/runs") == "run\n"


def compose(folder, *words, code=0):
    return martlet("compose", "-f", folder / "compose.yaml", *words, code=code)


def deploy(folder, *words, code=0, **keys):
    """Changes these keys of the service `web`, and runs `up`."""
    file = folder / "compose.yaml"
    content = json.loads(file.read_text())
    content["services"]["web"] |= keys
    file.write_text(json.dumps(content))
    return compose(folder, "up", *words, code=code)


def volumes(project):
    """The machine of each current volume, by the first word of its path."""
    rows = [row for row in query("volume", "list") or [] if row["state"] == "current"]
    return {row["name"].split(".")[1].split("-")[0]: row["machine"] for row in rows if f"{project}." in row["name"]}


def test_relative_mounts_keep_writes_and_get_edits():
    files = {"site/config": "1\n", "users": "1\n", "data/notes": "1\n", "data/large": "x" * 200_000, "conf": "1\n"}
    mounts = [f"./{name}:/{name}" for name in ("site", "users", "data", "conf")]
    folder = create("seeded", {"app": {"command": WAIT, "user": "1000", "volumes": mounts}}, files)
    (folder / "site" / "config").chmod(0o666)
    compose(folder, "up")
    assert inside("seeded:app", "stat", "-c", "%a", "/site/config", "/conf") == "666\n644\n"
    inside("seeded:app", "sh", "-c", "echo written | tee -a /site/new /users /data/notes")
    until("what was written is in volumes", lambda: set(volumes("seeded")) == {"site", "users", "data"})
    home = volumes("seeded")["site"]
    sh(home, "podman volume prune --force; podman volume rm --force seeded.site")
    assert "nothing to change" in compose(folder, "up").stdout
    for name in ("site/config", "data/more", "users"):
        (folder / name).write_text("edited\n")
    assert "changed both here and by the service" in compose(folder, "up", "--yes", code=2).stderr
    compose(folder, "up", "--on-conflict", "keep")
    found = inside("seeded:app", "cat", "/site/config", "/data/more", "/site/new", "/users", "/data/notes")
    assert found.split() == ["edited", "edited", "written", "1", "written", "1", "written"]
    compose(folder, "down", "--volumes", "--yes")
    assert "seeded" not in sh(home, f"ls {VOLUMES}")


def test_large_mounts_that_are_only_read_need_no_volume():
    files = {"site/large": "x" * 200_000, "site/page": "1\n", "init.sql": "x" * 200_000}
    keys = {"command": WAIT, "user": "1000", "volumes": ["./site:/100% $A:ro", "./init.sql:/etc/init.sql:ro"]}
    folder = create("static", {"app": keys}, files)
    page = folder / "site" / "page"
    page.chmod(0o600)
    (folder / "site" / "link").symlink_to("./page")
    compose(folder, "up", "--timeout", "60s")
    script = "cd /100*; cat link; stat -c %Y page; wc -c </etc/init.sql; awk '/init.sql/{print $4}' /proc/mounts"
    *found, options = inside("static:app@1", "sh", "-c", script).split()
    assert found == ["1", str(int(page.stat().st_mtime)), "200000"] and options.startswith("ro,"), (found, options)
    assert volumes("static") == {}
    page.touch()
    assert "nothing to change" in compose(folder, "up").stdout
    home = machine("static:app@1")
    compose(folder, "down")
    until("its temporary volumes are gone", lambda: "martlet-files" not in sh(home, "podman volume ls"))


@slow
def test_a_first_write_during_a_drain_is_kept_and_moves():
    command = ["sh", "-c", "trap 'test -e /tmp/save && echo saved >/site/last; exit 0' TERM; sleep 999 & wait"]
    keys = {"command": command, "restart": "always", "tmpfs": "/tmp", "volumes": ["./site:/site"]}
    folder = create("drained", {"app": keys}, {"site/config": "1\n"})
    compose(folder, "up")
    home = machine("drained:app@1")
    inside("drained:app@1", "touch", "/tmp/save")
    martlet("machine", "drain", home, "--no-block")
    assert inside("drained:app@1", "cat", "/site/last") == "saved\n"
    assert volumes("drained") == {"site": home}
    martlet("machine", "uncordon", home)
    martlet("volume", "move", "drained:drained.site", "n1" if home == "n2" else "n2")
    (folder / "site" / "config").write_text("2\n")
    compose(folder, "up")
    assert inside("drained:app@1", "cat", "/site/last", "/site/config") == "saved\n2\n"
    assert "drained" not in sh(home, f"ls {VOLUMES}")
    sh(machine("drained:app@1"), f"rm -r {VOLUMES}/drained.site; systemctl restart drained:app@1 || true")
    until("it does not start afresh", lambda: "vanished" in martlet("health", code=None).stdout)
    compose(folder, "down", "--volumes", "--yes")


@slow
def test_a_file_that_outgrows_its_unit_becomes_a_volume():
    keys = {"command": WAIT, "user": "1000", "volumes": ["./list:/list", "./site:/site"]}
    folder = create("grown", {"app": keys}, {"list": "1", "site/page": "1"})
    for size in (1, 200_000, 3_000_000):
        (folder / "list").write_text("x" * size)
        compose(folder, "up", "--yes", "--timeout", "90s")
        seen = compose(folder, "exec", "app", "stat", "-c", "%s %u", "/list").stdout
        assert seen == f"{size} 1000\n", (size, seen)
        inside("grown:app", "sh", "-c", "echo run >>/site/runs")
        until("the folder is a volume", lambda: "site" in volumes("grown"))
        (folder / "site" / "page").write_text("x" * 200_000)
    assert inside("grown:app", "cat", "/site/runs") == "run\n" * 3
    compose(folder, "down", "--volumes", "--yes")


def test_a_container_that_has_exited_is_not_healthy_while_systemd_has_not_seen_it():
    # A stopped monitor tells systemd nothing, like one that waits for podman on a busy machine.
    stall = {"Service": {"ExecStartPost": "/usr/bin/systemctl kill --kill-whom=main --signal=STOP %n"}}
    start("late", {"db": {"command": "sh -c 'sleep 1.5; exit 1'", "restart": "always", "x-martlet": stall}})

    def is_a_problem():
        assert not any(row["healthy"] for row in query("ps") or [] if row["name"] == "late:db@.service")
        return "'late:db@1.service' has not become healthy" in martlet("health", code=None).stdout

    until("it is listed as a problem", is_a_problem)
    sh(machine("late:db@1"), "systemctl kill --kill-whom=main --signal=CONT late:db@1")


def test_scaling_restarts_nothing_and_a_failure_shows_the_containers_lines():
    web = {"command": SERVE, "scale": 1, "volumes": ["data:/data"], "healthcheck": {"test": "wget -qO- web"}}
    folder = create("scaled", {"web": web}, volumes={"data": None})
    deploy(folder)
    inside("scaled:web@1", "touch", "/first")
    assert "scale" in deploy(folder, scale=2).stdout
    assert [inside(f"scaled:web@{number}", "hostname") for number in (1, 2)] == ["web\n", "web-2\n"]
    deploy(folder, scale=1)
    errors = deploy(folder, code=1, command=["sh", "-c", "echo no payments; exit 3"], deploy=START_FIRST).stderr
    excerpt = {line.strip() for line in errors.splitlines() if line.startswith("  ")}
    assert "no payments" in excerpt and "the additional replica 2" in errors and ".service" not in errors, errors
    assert not any(word in line for line in excerpt for word in ("systemd", "conmon", "container create")), errors
    assert compose(folder, "exec", "web", "ls", "/first").stdout == "/first\n"
    compose(folder, "down", "--volumes", "--yes")


@slow
def test_a_failure_shows_what_the_health_check_has_printed():
    folder = create("checked", {"web": {"command": WAIT, "healthcheck": {"test": "true"}}})
    deploy(folder)
    errors = deploy(folder, code=1, healthcheck={"test": "echo no database; false", "interval": "1s"}).stderr
    assert "does not pass: exit code 1: no database" in errors, errors
    compose(folder, "down")


@contextlib.contextmanager
def always_served(domain):
    """Every request for the domain during the block must succeed."""
    ended = threading.Event()

    def failures():
        answers = []
        while not ended.wait(0.1):
            answers.append(acme.curl(f"https://{domain}/", "10.99.0.1", "--fail", ca=None))
        assert answers
        return [answer.stderr for answer in answers if answer.returncode]

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        client = pool.submit(failures)
        try:
            yield
        finally:
            ended.set()
    assert client.result() == []


@slow
def test_a_site_with_a_volume_stays_up_when_it_is_scaled_and_starts_first():
    web = {"command": SERVE, "volumes": ["data:/data"], "x-martlet": {"domains": ["media.localhost"]}}
    folder = create("media", {"web": web}, volumes={"data": None})
    deploy(folder)
    inside("media:web.service", "touch", "/data/upload")
    plan = json.loads(deploy(folder, "--dry-run", "--json", environment={"RELEASE": "2"}).stdout)
    assert [outage["domains"] for outage in plan["outages"]] == [["media.localhost"]], plan
    assert "start-first" in plan["outages"][0]["remedy"], plan
    with always_served("media.localhost"):
        assert "replace" in deploy(folder, scale=2).stdout
        deploy(folder, scale=1)
        assert "outage" not in deploy(folder, environment={"RELEASE": "3"}, deploy=START_FIRST).stderr
    assert inside("media:web@1", "sh", "-c", "echo $RELEASE /data/*") == "3 /data/upload\n"
    compose(folder, "down", "--volumes", "--yes")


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
