"""The sample application beside containers that take all they can, in QEMU, where the limits work.

The tests run in order, on one machine.
"""

import contextlib
import json
import os
import secrets
import subprocess
import sys
import time

import container_images
from application import SETTINGS, SOURCE, Ledger
from container_images import PROBE, REGISTRY, registry
from image_nodes import image
from nodes import ROOT, collect, run_tests, select, throughout, until
from releases import FOLDER, MARTLET

VM, ADDRESS, PATIENCE = ROOT / "compose" / "vm", "10.99.0.1", 900
LEDGER = Ledger(FOLDER / "ledger.jsonl")
WAIT = "trap exit TERM; sleep 9999 & wait"
WRITE = "while :; do cat /dev/zero >>{0} 2>/dev/null; sleep 1; done"
# Each waits for the file /files/go, and goes on after its processes are killed or refused.
GREEDY = {
    "volume": WRITE.format("/files/big"),
    "layer": f"cat /dev/zero >>/etc/hosts; {WRITE.format('/big')}",
    "memory": "while :; do tail /dev/zero; sleep 1; done",
    "forks": "while :; do (while :; do sleep 20 & done) 2>/dev/null; sleep 15; done",
    "flood": "yes $(printf %07000d)",
}
LIMITS = ["--memory", "400M", "--cpus", "0.3", "--disk", "200M", "--processes", "200"]


def vm(*words, check=True):
    done = subprocess.run([VM, *map(str, words)], stdin=subprocess.DEVNULL, capture_output=True, text=True)
    assert done.returncode == 0 or not check, (words, done.returncode, done.stdout, done.stderr)
    return done.stdout


def sh(script):
    return vm("exec", "n1", "sh", "-ec", script).strip()


def martlet(*words, check=True):
    return vm("outside", "env", f"MARTLET_CONFIG={FOLDER}/cluster/config", MARTLET, *words, check=check)


def compose(project, *words, check=True):
    return martlet("compose", "-p", project, *words, check=check)


def deploy(project, scripts, **keys):
    shared = {"image": PROBE, "volumes": ["files:/files"], "stop_grace_period": "1s"} | keys
    services = {name: shared | {"command": ["sh", "-c", script]} for name, script in scripts.items()}
    file = FOLDER / f"{project}.yaml"
    file.write_text(json.dumps({"services": services, "volumes": {"files": {}}}).replace("$", "$$"))
    compose(project, "-f", file, "up", "--timeout", "15m")


def causes():
    answer = json.loads(martlet("health", "--json", check=False) or "{}")
    return " | ".join(problem["cause"] for problem in answer.get("problems", [{"cause": "no answer"}]))


def healthy(service):
    answer = json.loads(martlet("service", "show", service, "--json", check=False) or "{}")
    return sum(instance["condition"] == "well" for instance in answer.get("instances", []))


def fetch(path):
    return json.loads(vm("outside", "curl", "-fsm", "30", "--noproxy", "*", f"http://{ADDRESS}{path}"))


def audit_log():
    return sh("journalctl -qu 'martlet-store@*' --grep ^audit: --output=cat | head -n 20")


@contextlib.contextmanager
def outside(*words):
    """Runs a Python program on the machine's network."""
    with subprocess.Popen([VM, "outside", sys.executable, *map(str, words)]) as process:
        try:
            yield
        finally:
            process.terminate()


@contextlib.contextmanager
def serving(title):
    """During the block, no request to the application fails, and no row is lost."""
    began = time.monotonic()
    # An emulated processor cannot serve the full load.
    LEDGER.path.with_suffix(".jsonl.light").touch()
    with outside(SOURCE / "client.py", LEDGER.path, ADDRESS):
        until("rows are acknowledged", lambda: any(entry.used_cache for entry in LEDGER.entries(began)))
        yield
    summary = LEDGER.compare(lambda: fetch("/rows"), began)
    print(f"{title}: {summary}", flush=True)
    summary.check()
    assert not summary.failures


@contextlib.contextmanager
def machine():
    folder = FOLDER / "cluster"
    subprocess.check_output([MARTLET, "cluster", "init", folder, f"--member=n1={ADDRESS}", "--no-install"])
    config = folder / "member.yaml"
    config.write_text(config.read_text().replace("\nmartlet:\n", f"\nmartlet:\n  {SETTINGS[0]}\n"))
    # One emulated processor needs seconds to reload systemd, which is longer than the client waits.
    os.environ["MARTLET_VM_QEMU"] = "-smp\n2"
    vm("up", "1", "--image", image(), "--config", config, "--memory", "1536")
    with outside(registry.__file__, "serve", REGISTRY, FOLDER / "registry"):
        until("it takes units", lambda: "ready" in martlet("machine", "list", check=False), PATIENCE)
        layers = subprocess.check_output([SOURCE / "layers"], text=True).strip()
        until("the registry answers", lambda: vm("outside", "curl", "-s", f"http://{REGISTRY}/v2/", check=False))
        vm("outside", sys.executable, SOURCE / "push.py", REGISTRY, layers)
        vm("outside", sys.executable, container_images.__file__, PROBE.split("/", 1)[1], "", "{}")
        (FOLDER / "password").write_text(secrets.token_hex())
        martlet("secret", "put", "db-password", FOLDER / "password")
        martlet("unit", "start", "--no-block", *sorted((SOURCE / "units").iterdir()))
        for name, count in {"db": 1, "cache": 1, "web": 3, "proxy": 1}.items():
            until(f"'{name}' is healthy", lambda n=name, c=count: healthy(n) == c, PATIENCE, pause=5)
        martlet("health", "--wait", "--timeout", "15m")
        yield


def test_a_confined_project_hurts_only_itself():
    audit, first_lines = audit_log(), martlet("logs", "db", "--tail", "all").splitlines()[:5]
    martlet("compose", "confine", "greedy", *LIMITS)
    start = "until [ -e /files/go ]; do sleep 1; done; "
    scripts = {name: start + script for name, script in GREEDY.items()}
    deploy("greedy", scripts, logging={"options": {"max-size": "1m", "max-file": "2"}})
    free = int(sh("df --output=avail -m /var | tail -n 1"))
    with serving("beside a confined project"):
        compose("greedy", "exec", "-T", "volume", "touch", "/files/go")
        for limit in ("memory limit of 400 MiB", "disk limit of 200 MiB", "limit of 200 processes"):
            until(f"health names the {limit}", lambda limit=limit: f"has reached its {limit}" in causes(), PATIENCE)

        def logged():
            header = sh("journalctl --header --file /var/log/journal/*/system.journal || true")
            return next((int(line.split()[3]) for line in header.splitlines() if line.startswith("Tail seq")), 0)

        entries = logged()
        until("the flood is more than journald keeps", lambda: logged() - entries > 40_000, 2 * PATIENCE, pause=10)
        assert int(sh("df --output=avail -m /var | tail -n 1")) > free - 400
    assert int(sh("df --output=pcent /run | tail -n 1").rstrip("%")) < 20
    assert int(sh("du -cm /var/log/journal/unit-greedy:flood* | tail -n 1").split()[0]) <= 3
    assert audit and audit_log().startswith(audit)
    assert first_lines and martlet("logs", "db", "--tail", "all").splitlines()[:5] == first_lines


def test_its_owner_can_free_space_and_remove_it():
    with serving("while it is removed"):
        compose("greedy", "stop", "memory", "forks", "flood", "layer")
        # The container may be restarting, because its shell ends when it cannot fork.
        free = ("exec", "-T", "volume", "sh", "-c", "rm -rf /files/big && mkdir /files/big && echo freed")
        until("the file is removed", lambda: "freed" in compose("greedy", *free, check=False), PATIENCE)
        until("the disk limit is not reached", lambda: "disk limit" not in causes())
        martlet("compose", "confine", "greedy", "--disk", "50M")
        size = ("exec", "-T", "volume", "stat", "-fc", "%b", "/files")
        until("the new limit applies", lambda: int(compose("greedy", *size)) == (50 << 20) // 4096)
        compose("greedy", "down", "--volumes", "--yes", "--timeout", "10m")
    until("no limit is reached", lambda: "limit" not in causes())


def test_a_granted_privileged_container_keeps_its_user_namespace_and_disk_limit():
    martlet("compose", "confine", "trusted", "--disk", "50M", "--grant", "option=--privileged")
    deploy("trusted", {"tool": WAIT}, privileged=True)
    script = "cat /proc/self/uid_map; stat -fc %b /files"
    _, root, _, blocks = compose("trusted", "exec", "-T", "tool", "sh", "-c", script).split()
    assert root != "0" and int(blocks) == (50 << 20) // 4096
    compose("trusted", "down", "--volumes", "--yes", "--timeout", "10m")


def test_the_machine_survives_a_project_without_limits():
    daemons = "systemctl show --value --property=MainPID 'martlet-store@*' martlet-scheduler martlet-discovery"
    before = sh(daemons)
    deploy("blog", {"web": f"echo started; {WAIT}"})
    assert "137" in compose("blog", "exec", "-T", "web", "sh", "-c", "tail /dev/zero; echo $?")
    assert "oom 0" not in sh("cat /sys/fs/cgroup/system.slice/system-units.slice/memory.events.local")
    fill = f"fallocate -l {int(sh('df --output=avail -m /var | tail -n 1')) - 50}M /files/most; cat /dev/zero >/rest"
    compose("blog", "exec", "-T", "web", "sh", "-c", fill, check=False)
    until("health names the unit", lambda: "100% full: /var" in (text := causes()) and "'blog:web" in text)
    throughout("the store takes writes", lambda: martlet("store", "put", "a", "1") is not None, 10)
    assert "started" in compose("blog", "logs")
    assert martlet("machine", "shell", "n1", "--", "echo", "here").strip() == "here"
    compose("blog", "exec", "-T", "web", "test", "-s", "/rest")
    compose("blog", "down", "--volumes", "--yes", "--timeout", "10m")
    until("the disk has space", lambda: "full" not in causes())
    assert sh(daemons) == before
    # A release without the module quota_v2 could not mount a partition with that feature.
    features = sh("tune2fs -l $(findmnt -no SOURCE /var) | grep '^Filesystem features'").split()
    assert "project" in features and "quota" not in features


if __name__ == "__main__":
    try:
        with machine():
            sys.exit(run_tests(select(collect(globals()), sys.argv[1:])))
    finally:
        vm("down")
