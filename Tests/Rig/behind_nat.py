"""Workers behind NAT, and the script that runs the CLI on a member. The tests run in order.

n1 is the member, and n2 a worker. n3 and n4 are each behind a router that lets nothing in.
"""

import json
import subprocess

import ssh_hosts
from container_images import PROBE, REGISTRIES, push, save, serve_registry
from image_nodes import main, needs, reboot, rig, slow, until
from nodes import ROOT
from releases import FOLDER, martlet, query, sh, small_bundle
from ssh_hosts import operator

ROUTER = """
table ip router {
    chain forward {
        type filter hook forward priority 0
        ip daddr 192.168.0.0/16 ct state new drop
    }
    chain leaving {
        type nat hook postrouting priority 100
        ip saddr 192.168.0.0/16 ip daddr 10.99.0.0/24 ip saddr != { 192.168.3.254, 192.168.4.254 } masquerade random
    }
}
"""
PROJECT = FOLDER / "my project's"
NAMES = ["n1", "n2", "n3", "n4"]


def forward(name):
    """Does what udev does for a new link. The rig has no udev."""
    sh(name, "/usr/lib/systemd/systemd-sysctl --prefix=/net/ipv4/conf/martlet0")


def setup():
    ssh_hosts.boot(4, f"martlet: {{{REGISTRIES}}}\n")
    serve_registry()
    push("cases/probe:1")
    rig("outside", "nft", "-f", "/dev/stdin", stdin=ROUTER)
    hidden = [ssh_hosts.move(name, f"192.168.{name[1]}") for name in ("n3", "n4")]
    said = ssh_hosts.create(*(f"core@{address}" for address in (hidden[0], "10.99.0.1", "10.99.0.2"))).stderr
    assert said.count("behind NAT") == 1, said
    forward("n1")
    assert "behind NAT" in operator("machine", "add", f"core@{hidden[1]}", "--yes").stderr


def fetch(source, target):
    return martlet(
        "unit", "exec", f"web-{source}", "--", "timeout", "3", "wget", "-qO-", f"http://web-{target}:8080/", code=None
    ).stdout


def await_all_pairs():
    for source in NAMES:
        for target in NAMES:
            until(f"{source} reaches {target}", lambda pair=(source, target): fetch(*pair) == f"{pair[1]}\n")
    until("all is well", lambda: not {row["kind"] for row in query("health")["problems"]} - {"machine-unstable"})


@slow
def test_they_take_part_in_the_network_and_in_logs_and_exec():
    assert [row["name"] for row in query("store", "member", "list")["members"]] == ["n1"]
    for name in NAMES:
        script = f"echo {name} | tee /app/index.html; exec httpd -f -p 8080 -h /app"
        unit = f'[Container]\nImage={PROBE}\nExec=sh -c "{script}"\nStopTimeout=0\n'
        unit += f"[X-Service]\nPort=8080\n[X-Martlet]\nMachineID={name}\n"
        (FOLDER / f"web-{name}.container").write_text(unit)
    martlet("unit", "start", *FOLDER.glob("web-*.container"))
    await_all_pairs()
    assert "n3" in martlet("unit", "journal", "web-n3").stdout.split()
    assert "2384/udp" in martlet("firewall", "--machine", "n2").stdout


@slow
@needs(test_they_take_part_in_the_network_and_in_logs_and_exec)
def test_the_tunnels_return_after_reboots():
    for name in ("n3", "n1"):
        reboot(name)
        await_all_pairs()


@slow
@needs(test_they_take_part_in_the_network_and_in_logs_and_exec)
def test_a_cloud_config_makes_them_trust_the_owners_release_key():
    key = FOLDER / "owner.pem"
    subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", key], check=True)
    public = subprocess.check_output(["openssl", "pkey", "-in", key, "-pubout"], text=True)
    install = ["update", "install", small_bundle("5", key=key), "--machine", "n3"]
    assert "not a trusted release key" in martlet(*install, code=1).stderr
    settings = f"{REGISTRIES}, release-keys: {json.dumps(public)}, update: {{strategy: 'off'}}"
    config = ssh_hosts.own_config() + f"martlet: {{{settings}}}\n"
    martlet("provision", "apply", save("keys.yaml", config), "--machines", "n3", "--soak", "1s")
    martlet(*install)
    martlet("update", "install", small_bundle("6"), "--machine", "n3")


def remote(shell, *words, code=0, **variables):
    settings = ["MARTLET_SSH=core@10.99.0.1", *(f"{name}={value}" for name, value in variables.items())]
    done = rig(
        "outside",
        "env",
        f"--chdir={PROJECT}",
        *settings,
        *shell,
        ROOT / "compose/parts/kit/martlet-remote",
        *words,
        check=False,
    )
    assert done.returncode == code, done
    return done


@slow
def test_the_script_runs_the_cli_on_a_member():
    PROJECT.mkdir()
    (PROJECT / "page").write_text("from the laptop\n")
    (PROJECT / "compose.yaml").write_text(
        f"name: note\nservices:\n  note:\n    image: {PROBE}\n    command: sleep 9999\n    stop_grace_period: 0s\n"
        "    volumes: [./page:/page:ro]\n    environment:\n      - WORD=${WORD}\n      - PASSED\n"
    )
    # With BusyBox, every tool but ssh is its applet.
    applets = FOLDER / "applets"
    applets.mkdir()
    subprocess.run(["busybox", "--install", "-s", applets], check=True)
    busybox = [f"PATH={FOLDER}/bin:{applets}", applets / "sh"]
    word = "it's a $secret; \\ `x`"
    remote(["dash"], "compose", "up", WORD=word, PASSED="1", OTHER="2")
    assert "nothing to change" in remote(busybox, "compose", "up", WORD=word, PASSED="1").stdout
    for index, shell in enumerate((["dash"], busybox)):
        script = 'echo "$WORD$PASSED$OTHER"; cat /page; exit 7'
        assert (
            remote(shell, "compose", "exec", "note", "sh", "-c", script, code=7).stdout == f"{word}1\nfrom the laptop\n"
        )
        remote(shell, "compose", "cp", "note:/page", f"copy-{index}")
        assert (PROJECT / f"copy-{index}").read_text() == "from the laptop\n"
        remote(shell, "secret", "put", f"page-{index}", "page")
        assert "not below this directory" in remote(shell, "secret", "put", "x", "/etc/passwd", code=2).stderr
    assert not sh("n1", "ls /var/tmp | grep martlet-remote || :") and "secret;" not in sh("n1", "journalctl -t sudo")


main(__doc__, globals(), setup)
