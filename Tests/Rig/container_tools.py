"""docker, rkt, etcdctl and fleetctl on one machine, with the units of Tests/Cases/containers unchanged."""

import json
import subprocess

from clusters import ONE_WITH_REGISTRY
from container_images import PROBE, REGISTRY, aci_files, fetch, install, push
from image_nodes import main, node, slow, until, write
from nodes import RIG, ROOT
from releases import FOLDER

CASES = ROOT / "Tests" / "Cases" / "containers"


def run(*words, check=True):
    return node("n1", *words, check=check)


def out(*words):
    return run(*words).stdout.strip()


def containers():
    lines = out("docker", "ps", "-a", "--format", "{{.Names}} {{.State}}").splitlines()
    return dict(line.split() for line in lines)


def logged(unit, *lines):
    def question():
        return set(lines) <= set(out("journalctl", "-o", "cat", "-u", unit).splitlines())

    until(f"'{unit}' has logged {lines}", question, patience=20)


def refuses(port):
    return run("curl", "--silent", f"http://127.0.0.1:{port}/", check=False).returncode == 7


def setup():
    for case in CASES.iterdir():
        write("n1", f"/etc/systemd/system/{case.name}", case.read_text())
    # The cases have their registry on the loopback.
    install("n1", "registry.socket", "[Socket]\nListenStream=127.0.0.1:5000\n")
    install("n1", "registry.service", f"[Service]\nExecStart=/usr/lib/systemd/systemd-socket-proxyd {REGISTRY}\n")
    run("systemctl", "start", "registry.socket")
    run("sh", "-c", f"docker pull {PROBE} && docker tag {PROBE} probe:1 && etcdctl set /shop/shift late")


def cleanup():
    units = [case.name for case in CASES.iterdir()]
    units += [f"{name}.service" for name in ("registry", "ends", "plain", "stopped", "silent")]
    units += ["registry.socket", "silent.socket"]
    run("systemctl", "stop", *(unit for unit in units if "@" not in unit), check=False)
    run("rm", "-f", *(f"/etc/systemd/system/{unit}" for unit in units))
    run("sh", "-ec", "systemctl daemon-reload; systemctl reset-failed; podman rm --all --force --volumes --time 0")


def test_front_and_its_link():
    run("systemctl", "start", "front")
    until("it serves", lambda: fetch("n1", "http://127.0.0.1:8080/sign") == "open all day")
    processes = out("systemd-cgls", "--unit", "front.service")
    assert "httpd" in processes and "podman run" not in processes, processes
    assert "front.service" in out(
        "sh", "-c", "docker exec front sh -c 'sleep 77 &>/dev/null &'; ps -eo cgroup:99,args | grep ' sleep 77$'"
    )
    run("systemctl", "start", "ledger")
    logged("ledger", "1", "80", "nameserver 192.0.2.53")
    assert "nameserver 127" not in out("journalctl", "-u", "ledger")
    run("systemctl", "start", "ledger")
    logged("ledger", "2")
    run("systemctl", "stop", "front")
    assert refuses(8080) and containers()["front"] == "exited"
    run("systemctl", "start", "front")
    until("it serves again", lambda: fetch("n1", "http://127.0.0.1:8080/sign") == "open all day")


def test_the_cluster_is_on_the_loopback_of_a_container():
    for url in ("127.0.0.1:4001", "172.17.42.1:4001", "10.99.0.1:2379"):
        assert '"late"' in out("docker", "exec", "front", "wget", "-qO-", f"http://{url}/v2/keys/shop/shift")
    assert "10.99.0.1" in out("docker", "exec", "front", "nslookup", "-type=a", "n1.node.martlet")
    key = ("probe:1", "wget", "-qO-", "http://127.0.0.1:4001/v2/keys/shop/shift")
    assert run("docker", "run", "--rm", "--annotation", "martlet.cluster=off", *key, check=False).returncode == 1


def test_the_socket_serves_the_docker_api():
    listed = out("curl", "--silent", "--unix-socket", "/run/docker.sock", "http://localhost/v1.24/containers/json")
    assert ["/front"] in [row["Names"] for row in json.loads(listed)]
    run("sh", "-c", "systemctl stop --no-block front; docker kill front; true")


def test_till_and_its_sidekick():
    run("systemctl", "start", "till@8100", "till-notice@8100")
    until("it serves", lambda: fetch("n1", "http://10.99.0.1:8100/host") == "n1")
    assert refuses(8100) and containers()["till-8100"] == "running"
    notice = ("etcdctl", "get", "/shop/tills/8100")
    until("it is announced", lambda: run(*notice, check=False).stdout.startswith("10.99.0.1:8100 10.24."))
    assert json.loads(out("etcdctl", "-o", "json", *notice[1:]))["node"]["ttl"] <= 10
    run("systemctl", "stop", "till@8100")
    assert "till-8100" not in containers() and out("cat", "/srv/till/8100/host") == "n1"
    until("the key is gone", lambda: run(*notice, check=False).returncode == 4, patience=3)


def test_clerk_runs_as_core():
    run("systemctl", "start", "clerk")
    logged("clerk", "late", "0")
    run("systemctl", "stop", "clerk")
    assert run("docker", "inspect", "clerk", check=False).returncode == 1
    assert run("pgrep", "-f", "^sleep 3600", check=False).returncode == 1
    refused = run("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "docker", "ps", check=False)
    assert "group 'docker'" in refused.stderr


def test_meter_is_privileged_on_the_hosts_network():
    run("systemctl", "start", "meter")
    logged("meter", "30", "mounted", "refused")
    until("it listens", lambda: not refuses(9100))
    assert containers()["meter.service"] == "running"
    run("systemctl", "stop", "meter")
    assert refuses(9100) and "meter.service" not in containers()


def test_a_unit_ends_with_its_container():
    install("n1", "ends.service", "[Service]\nType=oneshot\nExecStart=docker run --rm probe:1 sh -c 'exit 7'\n")
    run("systemctl", "start", "ends", check=False)
    assert out("systemctl", "show", "-P", "ExecMainStatus", "ends") == "7"
    install("n1", "plain.service", "[Service]\nExecStart=docker run --rm --init --name plain probe:1 sleep 99\n")
    for end in (["kill", "--signal=KILL"], ["stop"]):
        run("systemctl", "start", "plain")
        until("it runs", lambda: run("docker", "exec", "plain", "true", check=False).returncode == 0)
        run("systemctl", *end, "plain", check=False)
        until("it has ended", lambda: run("systemctl", "is-active", "plain", check=False).returncode != 0)
    assert "plain" not in containers()


def test_archive_runs_under_rkt():
    run("systemctl", "start", "archive")
    until("it has written", lambda: run("cat", "/srv/archive/shelf", check=False).stdout == "upper\n")
    first = out("cat", "/run/archive.uuid")
    assert out("rkt", "list", "--full", "--no-legend").split("\t")[::3] == [first, "running"]
    run("systemctl", "restart", "archive")
    until("it is a new pod", lambda: "running" in (text := out("rkt", "list", "--full")) and first not in text)
    run("systemctl", "stop", "archive")
    run("rkt", "gc", "--grace-period=0s")
    assert out("rkt", "list", "--no-legend") == ""


def test_an_aci_file_needs_a_trusted_signature():
    aci_files(FOLDER / "aci")
    archive = subprocess.run(["tar", "-cC", FOLDER / "aci", "."], capture_output=True, check=True).stdout
    subprocess.run([RIG, "exec", "n1", "tar", "-xC", "/srv"], input=archive, check=True)
    command = ("rkt", "run", "/srv/shop.aci", "--volume", "data,kind=host,source=/srv/data")
    run("rkt", "trust", "--prefix", "example.org", "--skip-fingerprint-review", "/srv/key.asc")
    assert "no key is trusted" in run(*command, check=False).stderr
    run("rkt", "trust", "--prefix", "example.com", "--skip-fingerprint-review", "/srv/key.asc")
    run(*command)
    assert out("cat", "/srv/data/sign") == "open all day"
    run("sh", "-c", "echo >>/srv/shop.aci")
    assert "is not valid" in run(*command, check=False).stderr
    run("rkt", "fetch", "--insecure-options=image", "/srv/shop.aci")


def test_fleetctl_runs_a_unit():
    write("n1", "/srv/nap@.service", "[Service]\nExecStart=/bin/sleep 999\n")
    run("fleetctl", "start", "/srv/nap@1.service")
    assert (
        out("fleetctl", "list-units").split()
        == "UNIT MACHINE ACTIVE SUB nap@1.service n1/10.99.0.1 active running".split()
    )
    assert out("fleetctl", "list-machines", "-no-legend", "-fields=ip") == "10.99.0.1"
    assert "launched" in out("fleetctl", "list-unit-files")
    assert out("fleetctl", "ssh", "nap@1", "echo $((1 + 1))") == "2"
    run("fleetctl", "destroy", "nap@1")
    assert out("fleetctl", "list-units", "--no-legend") == ""


@slow
def test_collection_keeps_the_images_that_units_name():
    for name in ("kept:1", "kept:2"):
        push(name, name)
        run("docker", "pull", f"{REGISTRY}/{name}")
    install("n1", "stopped.service", f"[Service]\nExecStart=docker run {REGISTRY}/kept:2\n")
    run("/usr/lib/martlet/bin/martlet-container", "gc", "--force")
    assert out("docker", "images", "--format", "{{.Tag}}", f"{REGISTRY}/kept") == "2"


def test_a_client_that_connects_during_a_start_is_not_left_waiting():
    """podman listens on a published port before it forwards it, and accepts nothing there."""
    script = f"""
        podman run --detach --name early --publish 8097:80 {PROBE} httpd -f >/dev/null &
        until exec 3<>/dev/tcp/127.0.0.1/8097 || ((SECONDS > 60)); do :; done 2>/dev/null
        printf 'GET / HTTP/1.0\\r\\n\\r\\n' >&3
        wait $! || exit
        timeout 20 cat <&3 >/dev/null 2>&1
        echo $?
    """
    status = out("bash", "-c", script)
    run("podman", "rm", "--force", "--time", "0", "early")
    assert status in ("0", "1"), "the connection was neither answered nor reset"


@slow
def test_a_pull_from_a_silent_registry_ends():
    silent = "127.0.0.1:5009"
    entry = f'[[registry]]\nlocation = "{silent}"\ninsecure = true\n'
    write("n1", "/etc/containers/registries.conf.d/silent.conf", entry)
    install("n1", "silent.service", "[Service]\nExecStart=sleep infinity\n")
    install("n1", "silent.socket", f"[Socket]\nListenStream={silent}\n")
    run("systemctl", "start", "silent.socket")
    done = run("timeout", "180", "/usr/lib/martlet/bin/martlet-container", "pull", f"{silent}/web:1", check=False)
    assert done.returncode == 1 and "no progress for 60 s" in done.stderr, done


if __name__ == "__main__":
    main(__doc__, globals(), setup, cluster=ONE_WITH_REGISTRY, cleanup=cleanup)
