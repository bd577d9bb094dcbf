"""The deployer of a confined project runs ordinary services, and reaches nothing else. The tests run in order."""

import collections
import concurrent.futures
import contextlib
import json
import os
import re
import subprocess
from base64 import b64encode

from clusters import TWO_WITH_REGISTRY
from compose_units import SERVE, WAIT, create, machine
from container_images import IS_CONFINED, PROBE, save
from image_nodes import main, needs, node, slow, until
from nodes import ROOT
from releases import FOLDER, command, martlet, query, sh
from volume_copies import VOLUMES

PROJECT = FOLDER / "blog"
CREDENTIAL = FOLDER / "blog.credential"
TOP = """
volumes:
  own: {}
  named: {name: shop_data}
  external: {name: shop_uploads, external: true}
  bound: {driver_opts: {type: none, o: bind, device: /}}
  disk: {driver_opts: {type: ext4, device: /dev/vda}}
"""
IDLE = f"[Container]\nImage={PROBE}\nExec=sleep 999\nStopSignal=SIGKILL\n"
QUICK = {"stop_signal": "SIGKILL", "deploy": {"update_config": {"monitor": "1s"}}}


def rows(name):
    lines = (ROOT / "Tests" / "Cases" / "confinement" / name).read_text().split("\n")[:-1]
    return [(need, parts) for need, *parts in (line.split(" | ") for line in lines)]


def deployer(*words, code=0):
    return martlet(*words, code=code, credential=CREDENTIAL.read_text())


def compose(*words, code=0):
    return deployer("compose", "-f", PROJECT / "compose.yaml", *words, code=code)


def inside(service, script):
    return compose("exec", "-T", service, "sh", "-ec", script).stdout.strip()


def put(key, text):
    """The line of a transaction that launches a unit; see UnitWish in proto/scheduler.proto."""
    data = text.encode()
    record = bytes([0x0A, len(data) & 0x7F | 0x80, len(data) >> 7]) + data + b"\x10\x02"
    return f"put --base64 {b64encode(key.encode()).decode()} {b64encode(record).decode()}\n"


def setup():
    web = {"command": SERVE, "user": "999:999", "working_dir": "/app", "secrets": ["key"], "tmpfs": ["/app:mode=1777"]}
    web |= {"volumes": ["data:/data", "./site:/site", "./note:/note:ro"], "expose": [80]} | QUICK
    # Its program looks a name up once, as the first thing that it does.
    lookup = {"command": ["sh", "-c", "nslookup -type=a -retry=1 web.blog.svc.martlet && exec sleep 999"]}
    lookup |= {"depends_on": ["web"], "restart": "no"} | QUICK
    beside = {"command": WAIT, "network_mode": "service:web"} | QUICK
    files = {"key": "k", "note": "n", "site/index.html": "i"}
    services = {"web": web, "lookup": lookup, "beside": beside}
    create("blog", services, files, volumes={"data": {}}, secrets={"key": {"file": "key"}})


def cleanup():
    martlet("compose", "-p", "blog", "down", "--volumes", "--yes", code=None)
    martlet("compose", "confine", "blog", "--off", "--yes", code=None)


def test_a_running_project_is_confined_with_its_data():
    martlet("compose", "-f", PROJECT / "compose.yaml", "up", "web")
    martlet("compose", "-p", "blog", "exec", "-T", "web", "sh", "-c", "echo before >/data/row")
    assert "Add --yes" in martlet("cluster", "credential", "--project", "blog", code=2).stderr
    CREDENTIAL.write_text(martlet("cluster", "credential", "--project", "blog", "--days", "1", "--yes").stdout)
    inside("web", IS_CONFINED)
    assert "the services of 'blog' share" in compose("stats").stdout
    assert json.loads(deployer("stats", "--json").stdout)["services"][0]["cpu_limit"] > 0
    compose("up")
    script = "echo after >>/data/row; echo new >/site/new; cat /data/row /run/secrets/key /note /site/index.html"
    assert inside("web", script) == "before\nafter\nkni"
    assert sh(machine("blog:web"), f"stat -c %u:%g {VOLUMES}/blog_data/_data/row") == "999:999"
    assert inside("beside", f"{IS_CONFINED}; wget -qO- localhost") == "web"
    assert "Name:" in compose("logs", "lookup").stdout
    assert compose("run", "-T", "--no-deps", "web", "sh", "-c", f"{IS_CONFINED} && id -u").stdout == "999\n"
    compose("cp", "web:/data/row", FOLDER / "row")
    compose("cp", FOLDER / "row", "web:/data/copy")
    assert inside("web", "cat /data/copy; ln -s /var/tmp /data/link") == "before\nafter"
    (FOLDER / "link").mkdir()
    (FOLDER / "link" / "escaped").touch()
    subprocess.run(["tar", "-cf", FOLDER / "link.tar", "-C", FOLDER, "link/escaped"], check=True)
    words = command("compose", "-p", "blog", "cp", "-", "web:/data", credential=CREDENTIAL.read_text())
    subprocess.run(words, input=(FOLDER / "link.tar").read_bytes(), check=False)
    assert "escaped" not in sh(machine("blog:web"), "ls /var/tmp")


@contextlib.contextmanager
def answering(host):
    """Fails if the ingress of n1 answers one request with an error."""
    fetch = f"curl -sko /dev/null -m 5 -w '%{{http_code}}\\n' --resolve {host}:443:10.99.0.1 https://{host}/"
    script = f"until [ -e /run/answered ]; do {fetch}; sleep 0.1; done; rm /run/answered"
    with concurrent.futures.ThreadPoolExecutor() as pool:
        client = pool.submit(sh, "n1", script)
        try:
            yield
        finally:
            sh("n1", "touch /run/answered")
    codes = client.result().split()
    assert set(codes) == {"200"}, collections.Counter(codes)


def is_confined(project, index):
    words = "compose", "-p", project, "exec", "-T", "--index", str(index), "web", "sh", "-c", IS_CONFINED
    return martlet(*words, code=None).returncode == 0


@slow
def test_replicas_enter_and_leave_without_a_failed_request():
    web = {"command": SERVE, "x-martlet": {"domains": ["shop.test"]}, "expose": [80], "restart": "always"}
    web |= {"deploy": {"replicas": 2, "update_config": {"monitor": "1s"}}}
    shop = create("shop", {"web": web}) / "compose.yaml"
    martlet("compose", "-f", shop, "up")
    with answering("shop.test"):
        assert "The cluster goes on" in martlet("compose", "confine", "shop", "--yes", "--timeout", "1s", code=1).stderr
        until("it is listed", lambda: "shop" in martlet("rollout").stdout)
        assert "is confined" in martlet("compose", "confine", "shop").stdout
        assert is_confined("shop", 1) and is_confined("shop", 2)
        martlet("compose", "confine", "shop", "--off", "--yes")
        assert not is_confined("shop", 1) and not is_confined("shop", 2)
    # This user has no ID in a user namespace.
    shop.write_text(shop.read_text().replace('"expose"', '"user": "70000", "tmpfs": ["/app:mode=1777"], "expose"'))
    martlet("compose", "-f", shop, "up")
    with answering("shop.test"):
        failure = martlet("cluster", "credential", "--project", "shop", "--yes", code=1)
    assert "is not confined, and runs as before: service 'web'" in failure.stderr and not failure.stdout, failure
    assert "deploy-shop" not in martlet("user", "list").stdout
    assert "share" not in martlet("compose", "-p", "shop", "stats").stdout
    for name in ("n1", "n2"):
        assert "system-units-shop.slice" not in sh(name, "ls /run/systemd/system")
    martlet("compose", "-f", shop, "down")


@needs(test_a_running_project_is_confined_with_its_data)
def test_the_deployer_sends_a_folder_that_is_a_volume():
    """It is too large for a unit, and lies on the worker, which runs no command for a project."""
    files = {"big/data": os.urandom(150_000).hex(), "big/note": "one"}
    service = {"command": WAIT, "volumes": ["./big:/big"], "x-martlet": {"MachineID": "n2"}} | QUICK
    create("checkout", {"files": service}, files)
    words = "compose", "--project-directory", FOLDER / "checkout"
    assert "add '--namespace blog'" in deployer(*words, "up", code=1).stderr
    for text in ("one", "two"):
        (FOLDER / "checkout/big/note").write_text(text)
        deployer(*words, "up", "--namespace", "blog")
        assert deployer("compose", "-p", "blog", "exec", "-T", "files", "cat", "/big/note").stdout == text


@needs(test_a_running_project_is_confined_with_its_data)
def test_every_compose_key_is_refused_or_harmless():
    table = rows("compose.txt")

    def file(chosen):
        defaults = f"command: {json.dumps(WAIT)}, stop_signal: SIGKILL, deploy: {{update_config: {{monitor: 1s}}}}"
        lines = [
            f"  s{index}: {{{'' if keys.startswith('image') else f'image: {PROBE}, '}{defaults}, {keys}}}"
            for index, (need, (keys,)) in enumerate(table)
            if chosen(need)
        ]
        return save("table.yaml", "services:\n" + "\n".join(lines) + TOP)

    errors = deployer("compose", "-p", "blog", "-f", file(lambda need: need != "ok"), "up", code=1).stderr
    for index, (need, _) in enumerate(table):
        pattern = rf"table.yaml:\d+: service 's{index}': this value of '[\w.-]+' .* confine blog {re.escape(need)}\n"
        assert need == "ok" or re.search(pattern, errors), (need, errors)
    deployer("compose", "-p", "blog", "-f", file(lambda need: need == "ok"), "up")
    for index in (index for index, (need, _) in enumerate(table) if need == "ok"):
        deployer("compose", "-p", "blog", "exec", "-T", f"s{index}", "sh", "-ec", IS_CONFINED)


@needs(test_a_running_project_is_confined_with_its_data)
def test_every_unit_option_is_refused_or_harmless():
    table = {f"blog:probe{index}.service": row for index, row in enumerate(rows("units.txt"))}
    texts = {unit: IDLE + "\n".join(lines) + "\n" for unit, (_, lines) in table.items()}
    file = save("probe.container", texts["blog:probe1.service"])
    errors = deployer("unit", "start", "--namespace", "blog", file, code=1).stderr
    assert "line 6: ExecStartPre= in [Service] is not allowed" in errors, errors
    puts = "".join(put(f"\0units/{unit}", text) for unit, text in texts.items())
    deployer("store", "txn", "--file", save("units.txn", "\n" + puts))
    harmless = [unit for unit, (need, _) in table.items() if need == "ok"]
    for unit in harmless:
        words = ("unit", "exec", unit, "--", "sh", "-ec", IS_CONFINED)
        until(f"{unit} runs", lambda words=words: deployer(*words, code=None).returncode == 0)
    installed = sh("n1", "ls /run/systemd/system").split() + sh("n2", "ls /run/systemd/system").split()
    assert sorted(set(installed) & set(table)) == sorted(harmless)
    kinds = {problem["kind"] for problem in query("health")["problems"]}
    assert "unit-refused" in kinds and "unit-pending" not in kinds, kinds
    assert "is not run: line 6: ExecStartPre=" in deployer("unit", "why", "probe1").stdout
    for key in ("confined/blog:", "work/n1/blog:probe0.service", "units/probe.service", "units/blog2:a.service"):
        done = deployer("store", "txn", "--file", save("other.txn", "\n" + put(f"\0{key}", IDLE)), code=1)
        assert "permi" in done.stderr, done.stderr
    deployer("unit", "destroy", "--yes", *table)


@needs(test_a_running_project_is_confined_with_its_data)
def test_the_machine_stops_what_has_lost_its_grant():
    martlet("compose", "confine", "blog", "--grant", "port=2525", "--grant", "device=/dev/zero")
    file = save("mail.container", IDLE + "PublishPort=2525:25\nAddDevice=/dev/zero:/dev/granted\n")
    deployer("unit", "start", "--namespace", "blog", file)
    assert deployer("unit", "exec", "blog:mail", "--", "head", "-c1", "/dev/granted").stdout == "\0"
    home = machine("blog:mail")
    assert "need --grant port=2525" in martlet("compose", "confine", "blog", "--revoke", "port=2525", code=1).stderr
    # An empty record has no grant, as if a revocation had crossed the deployment.
    martlet("store", "txn", "--file", save("revoke.txn", '\nput "\\x00confined/blog:" ""\n'))
    until("it is removed", lambda: node(home, "systemctl", "cat", "blog:mail.service", check=False).returncode)
    assert "--grant port=2525" in deployer("unit", "status", "blog:mail", code=None).stdout
    deployer("unit", "destroy", "--yes", "blog:mail")


@needs(test_a_running_project_is_confined_with_its_data)
def test_a_container_that_podman_could_not_remove_keeps_no_volume():
    home = machine("blog:web")
    options = "--name left --label PODMAN_SYSTEMD_UNIT=blog:ended.service --volume blog_data:/data"
    sh(home, f"podman run -d {options} {PROBE} sleep 999")
    sh(home, "kill -9 $(podman inspect left --format '{{.State.ConmonPid}} {{.State.Pid}}')")
    compose("down", "--volumes", "--yes")
    assert "blog_data" not in sh(home, "podman volume ls")


@needs(test_a_running_project_is_confined_with_its_data)
def test_the_credential_is_revoked():
    deployer("compose", "confine", "blog", "--memory", "0", code=1)
    martlet("user", "delete", "deploy-blog", "--yes")
    compose("ps", "--timeout", "5s", code=1)


if __name__ == "__main__":
    main(__doc__, globals(), setup, cluster=TWO_WITH_REGISTRY)
