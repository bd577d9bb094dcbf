"""`martlet.proxy` and `ca_certs` reach every client on a running machine.

The names under outside.test exist only behind the proxy, and their certificate is private. So a request
in the server's log has used both settings.
"""

import functools
import json
import sys

import ingress_sites
import proxy_server
from acme import BRIDGE, self_signed
from container_images import save
from image_nodes import main, node, rig, slow, until, write
from provision import output
from proxy_server import LOGIN, s3_stand_in
from releases import FOLDER, cluster, martlet

LOG = FOLDER / "requests.log"
CONFIG = f"""#cloud-config
users: [{{name: deploy, coreos-ssh-import-url: "https://keys.outside.test/keys"}}]
runcmd: ["curl -sS https://runcmd.outside.test/"]
martlet:
  proxy: {{http: "http://{LOGIN}@{BRIDGE}:3128", https: "http://{LOGIN}@{BRIDGE}:3128"}}
  update: {{source: "https://update.outside.test/martlet.update?sig=s3cret"}}
"""
DOCKER_API = ("curl", "-sS", "--unix-socket", "/run/docker.sock")


@functools.cache
def start():
    cluster(1)
    pem = self_signed(FOLDER / "outside.pem", "DNS:*.outside.test")
    rig("spawn", sys.executable, proxy_server.__file__, BRIDGE, "3128", pem, LOG)
    until("the proxy listens", LOG.exists)
    # A client keeps the API running while the settings arrive.
    output("systemctl", "start", "docker.socket")
    output("systemd-run", *DOCKER_API, "http://localhost/events")
    assert output(*DOCKER_API, "http://localhost/_ping") == "OK"
    config = save("proxy.yaml", CONFIG + f"ca_certs: {{trusted: [{json.dumps(pem.read_text())}]}}\n")
    martlet("provision", "apply", config, "--machines", "all", "--soak", "1s")


def has_requested(client):
    return f"{client}.outside.test " in LOG.read_text()


@slow
def test_provisioning_uses_the_proxy_except_for_metadata():
    start()
    assert "platform@example.org" in output("cat", "/home/deploy/.ssh/authorized_keys") and has_requested("runcmd")
    output("martlet", "provision", "validate", "https://config.outside.test/user-data")
    assert has_requested("config")
    plan = f"martlet provision plan --source ec2 --metadata-url http://{BRIDGE}:3129"
    assert "platform@example.org" in output("bash", "-lc", plan)


@slow
def test_a_wrong_password_is_reported_as_the_proxys_refusal():
    start()
    command = ["martlet", "provision", "plan", "--timeout", "1ms", "https://config.outside.test/user-data"]
    shown = node("n1", "env", f"https_proxy=http://ops:wrong@{BRIDGE}:3128", *command, check=False).stderr
    assert "the proxy has refused" in shown and "407" in shown and "wrong" not in shown, shown


@slow
def test_pulls_and_shells():
    start()
    commands = {
        "unit": ("systemd-run", "--wait", "podman", "pull", "unit.outside.test/a"),
        "docker": ("docker", "pull", "docker.outside.test/a"),
        "api": (*DOCKER_API, "-XPOST", "http://localhost/images/create?fromImage=api.outside.test/a&tag=1"),
        "rkt": ("rkt", "fetch", "https://rkt.outside.test/a.aci?sig=s3cret"),
        "curl": ("bash", "-lc", "curl https://curl.outside.test/"),
        "wget": ("bash", "-lc", "wget -O- https://wget.outside.test/"),
    }
    for client, words in commands.items():
        done = node("n1", *words, check=False)
        assert has_requested(client) and "s3cret" not in done.stdout + done.stderr, done


@slow
def test_backups():
    start()
    variables = [f"AWS_ACCESS_KEY_ID={s3_stand_in.KEY_ID}", f"AWS_SECRET_ACCESS_KEY={s3_stand_in.SECRET}"]
    variables += [f"AWS_REGION={s3_stand_in.REGION}", "AWS_ENDPOINT_URL=https://s3.outside.test"]
    output("env", *variables, "martlet", "backup", "target", "set", f"s3://{s3_stand_in.BUCKET}")
    output("systemctl", "start", "martlet-backup.service")
    until("a backup is sent", lambda: ".backup\n" in LOG.read_text())


@slow
def test_daemons():
    start()
    martlet("webhook", "set", "https://webhook.outside.test/hook")
    martlet("update", "check", "--machine", "n1", code=None)
    martlet("ingress", "configure", "--acme-directory", "https://acme.outside.test/dir?key=s3cret")
    write("n1", "/opt/site.cfg", ingress_sites.SERVER)
    martlet("unit", "start", save("site.service", ingress_sites.unit("site", "shop.test")))
    for client in ("webhook", "update", "acme"):
        until(f"the {client} server has a request", functools.partial(has_requested, client))
    until("the order has failed", lambda: "failed to fetch directory" in output("journalctl", "--boot"))
    shown = output("journalctl", "--boot") + martlet("health", code=None).stdout + martlet("events").stdout
    assert [line for line in shown.splitlines() if "s3cret" in line] == []


main(__doc__, globals())
