"""A web tier and its database as Quadlet files, as fleet units and as Kubernetes manifests, on three members."""

from clusters import FOUR_WITH_REGISTRY
from container_images import PROBE, REGISTRY, fetch, push, save
from image_nodes import destructive, main, node, rig, slow, until
from nodes import ROOT, service_conditions
from releases import martlet, query, sh

SHOP = ROOT / "Tests" / "Cases" / "shop"
DATABASES = ("stock.service", "db.service", "orders@1.service")
PAGES = {
    "quadlet": "http://shop.service.martlet:8081/cgi-bin/db",
    "fleet": "http://10.99.0.1:8082/cgi-bin/db",
    "kubernetes": "http://front.default.svc.cluster.local:8084/cgi-bin/db",
}
POD = f"""\
apiVersion: v1
kind: Pod
metadata: {{name: checked, labels: {{app: checked}}}}
spec:
  nodeName: n1
  terminationGracePeriodSeconds: 0
  volumes: [{{name: www, emptyDir: {{}}}}]
  initContainers:
    - {{name: fill, image: "{PROBE}", command: [touch, /www/ready], volumeMounts: [{{name: www, mountPath: /www}}]}}
  containers:
    - name: main
      image: "{PROBE}"
      command: [sh, -c, "httpd -h /app; exec sleep 999"]
      volumeMounts: [{{name: www, mountPath: /www}}]
      readinessProbe: {{exec: {{command: [test, -e, /www/ready]}}, periodSeconds: 1, failureThreshold: 1}}
      livenessProbe: {{httpGet: {{path: /version, port: 80}}, periodSeconds: 1, initialDelaySeconds: 1}}
---
apiVersion: v1
kind: Service
metadata: {{name: checked}}
spec: {{selector: {{app: checked}}, ports: [{{port: 8085, targetPort: 80}}]}}
"""


def setup():
    martlet("machine", "cordon", "n4")


def cleanup():
    sh("n1", "podman volume rm diary")


def inside(unit, *words):
    return martlet("unit", "exec", unit, "--", *words).stdout.strip()


def machine(unit):
    return next((place["machine"] for row in query("unit", "list", unit) or [] for place in row["machines"]), None)


def run_site(tag, *options, code=0):
    command = ("sh", "-c", 'trap exit TERM; echo "$WORD" | tee /app/word; httpd -h /app; sleep 999 & wait')
    common = ("--name", "site", "--port", "auto:80", "--route", "127.1.0.9:8090", "--count", "2", "--secret", "token")
    word = ("--env", 'WORD=50% of "$HOME"\\')
    return martlet("run", f"{REGISTRY}/site:{tag}", *common, *word, *options, "--", *command, code=code)


def test_run_starts_instances_of_one_digest():
    push("site:1", "first")
    martlet("secret", "put", "token", save("token", "opensesame"))
    run_site(1)
    until("it serves", lambda: fetch("n1", "http://site.route.martlet:8090/word") == '50% of "$HOME"\\')
    assert inside("site@1", "sh", "-c", "cat $CREDENTIALS_DIRECTORY/token") == "opensesame"
    until("it has logged", lambda: "50% of" in martlet("unit", "journal", "site@1").stdout)
    push("site:1", "moved")
    martlet("unit", "scale", "site@", "4")
    until("all run", lambda: martlet("unit", "list", "site@*").stdout.count("running") == 4)
    assert {inside(f"site@{number}", "cat", "/app/version") for number in range(1, 5)} == {"first"}


def test_an_update_pulls_before_it_stops_anything():
    def started():
        return [sh(name, "podman ps --quiet") for name in ("n1", "n2", "n3")]

    before = started()
    assert "the image does not exist" in run_site(2, code=1).stderr
    assert started() == before
    martlet("unit", "destroy", "--yes", "site@", "--no-block")


def explains(name, text, cause):
    martlet("unit", "start", "--no-block", save(name, text + "[X-Martlet]\nRetry=attempts=2 pause=500ms\n"))
    for verb in ("status", "why"):
        until(f"'{verb}' has '{cause}'", lambda verb=verb: cause in martlet("unit", verb, name, code=None).stdout, 30)
    martlet("unit", "destroy", "--yes", name)


@slow
def test_failures_show_their_cause():
    def quadlet(image, more=""):
        return f"[Container]\nImage={image}\nExec=sleep 99\n{more}"

    explains("missing.container", quadlet(f"{REGISTRY}/nothing"), "the image does not exist")
    explains("digest.container", quadlet(f"{REGISTRY}/web@sha256:{'0' * 64}"), "no image with this digest")
    explains("port.container", quadlet(PROBE, "PublishPort=22:80\n"), "a port is already in use")
    explains("typo.container", quadlet(PROBE, "Publish=80\n"), "unsupported key 'Publish'")
    here = "[X-Fleet]\nMachineID=n1\n"
    explains("down.service", f"[Service]\nExecStart=docker run 127.0.0.1:1/web\n{here}", "the registry is unreachable")
    answer = "printf 'HTTP/1.0 401 No\\r\\nWWW-Authenticate: Basic realm=\"r\"\\r\\n\\r\\n'"
    node("n1", "systemd-run", "ncat", "-kl", "127.0.0.1", "5000", "--sh-exec", f"head -c 3 >/dev/null; {answer}")
    explains("private.container", quadlet("127.0.0.1:5000/web", here), "requires credentials")
    push("large:1", "large")
    policy = "/etc/containers/policy.json"
    sh("n1", f"sed -i s/insecureAcceptAnything/reject/ {policy}")
    explains("unsigned.container", quadlet(f"{REGISTRY}/large:1", here), "the signature policy rejects the image")
    sh("n1", f"sed -i s/reject/insecureAcceptAnything/ {policy}")
    sh("n1", "mount -t tmpfs -o size=64k full /var/tmp")
    try:
        explains("full.container", quadlet(f"{REGISTRY}/large:1", here), "the disk is full")
    finally:
        # A pull that had begun may still have a file open.
        sh("n1", "umount --lazy /var/tmp")


def test_a_quadlet_file_is_verified_and_its_health_command_restarts_it():
    text = f"[Container]\nImage={PROBE}\nExec=sleep 999\nStopTimeout=0\nPublishPort=80\n"
    text += "HealthCmd=test ! -e /ill\nHealthInterval=1s\nHealthRetries=1\n"
    text += "[X-Service]\nPort=80\nDrain=0\nMeta.Route=127.1.0.8:8086\n[X-Fleet]\nMachineID=n1\n"
    wrong = martlet("unit", "verify", save("ill.container", text + "[Service]\nMemoryMax=64MB\n"), code=1)
    assert "line 16: Invalid memory limit" in wrong.stdout, wrong.stdout
    martlet("unit", "verify", save("ill.container", text))
    martlet("unit", "start", save("ill.container", text))
    assert len(sh("n1", "podman port ill").splitlines()) == 1
    rival = save("rival.service", "[Service]\nExecStart=true\n[X-Martlet]\nPorts=8086\n")
    assert "both use 8086" in martlet("unit", "submit", rival).stderr
    rival = save("rival.service", "[Service]\nExecStart=false\n[X-Martlet]\nPorts=8086\n")
    assert "both use 8086" in martlet("unit", "submit", "--replace", rival, save("ill.container", text)).stderr
    martlet("unit", "exec", "ill", "--", "touch", "/ill", code=None)
    until("it is restarted", lambda: sh("n1", "systemctl show -P NRestarts ill") == "1")
    martlet("unit", "destroy", "--yes", "ill", "rival")


@slow
def test_exec_and_waits_of_a_unit_that_runs_podman():
    text = f"""\
[Service]
ExecStart=/usr/bin/podman run --rm --name box --network none --volume /run/box:/data {PROBE} sleep 999
ExecStop=-/usr/bin/podman kill box
ExecStopPost=sh -c "test ! -e /run/box/slow || sleep 35"
[X-Fleet]
MachineID=n1
"""
    sh("n1", "mkdir /run/box && echo inside >/run/box/place")
    martlet("unit", "start", save("box.service", text))
    until("the container runs", lambda: "box" in sh("n1", "podman ps --format {{.Names}}"))
    assert inside("box", "cat", "/data/place") == "inside"
    assert martlet("unit", "exec", "box", "--on-host", "--", "cat", "/run/box/place").stdout == "inside\n"
    done = martlet("unit", "exec", "box", "--", "podman", "exec", "box", "cat", "/data/place")
    assert done.stdout == "inside\n" and "running it on the host" in done.stderr, done
    assert "no program" in martlet("unit", "exec", "box", "--", "systemctl", "--version", code=127).stderr

    martlet("store", "role", "add", "visitor")
    martlet("store", "role", "grant", "visitor", "--machine-access", "exec")
    martlet("store", "user", "add", "visitor:opensesame")
    martlet("store", "user", "grant-role", "visitor", "visitor")
    visit = ("--user", "visitor:opensesame", "unit", "exec", "box")
    assert martlet(*visit, "--", "cat", "/data/place").stdout == "inside\n"
    for words in (("--on-host", "--", "true"), ("--", "podman", "ps")):
        assert "permission denied" in martlet(*visit, *words, code=1).stderr

    sh("n1", "touch /run/box/slow")
    martlet("unit", "stop", "box")
    assert sh("n1", "systemctl show -P ActiveState box") in ("inactive", "failed")
    sh("n1", "rm /run/box/slow")
    martlet("unit", "destroy", "--yes", "box")


def test_a_restart_fails_if_the_container_exits_at_once():
    text = f"""\
[Container]
Image={PROBE}
Exec=sh -c "test ! -e /data/broken || exit 1; exec sleep 999"
Volume=diary:/data
StopTimeout=0
[X-Fleet]
MachineID=n1
"""
    martlet("unit", "start", save("diary.container", text))
    martlet("unit", "restart", "diary")
    inside("diary", "touch", "/data/broken")
    assert "'diary.service'" in martlet("unit", "restart", "diary", code=1).stderr
    martlet("unit", "destroy", "--yes", "diary")


@slow
def test_probes_of_an_imported_pod():
    def conditions():
        return service_conditions(martlet("service", "show", "checked", "--json", code=None))

    def is_ready():
        return conditions() == ["well"]

    def restarts():
        return sh("n1", "systemctl show -P NRestarts checked_main")

    martlet("unit", "import", "-f", save("pod.yaml", POD))
    until("it is ready", is_ready)
    assert sh("n1", "stat -c %a /run/pods/checked") == "700"
    inside("checked_main", "rm", "/www/ready")
    until("it has left its service", lambda: conditions() in ([], ["failing"]))
    inside("checked_main", "touch", "/www/ready")
    until("it is back", is_ready)
    assert restarts() == "0"
    inside("checked_main", "killall", "-STOP", "httpd")
    until("the hung server is restarted", lambda: restarts() == "1")
    assert "liveness probe failed: timed out" in sh("n1", "journalctl -u checked_main")


@slow
@destructive
def test_the_shop_runs_three_ways_and_survives_the_loss_of_a_machine():
    for name in ("n1", "n3"):
        martlet("machine", "cordon", name)
    martlet("unit", "start", SHOP / "stock.container", SHOP / "db.service", SHOP / "db-announce.service")
    martlet("unit", "import", "-f", SHOP / "shop.yaml")
    for name in ("n1", "n3"):
        martlet("machine", "uncordon", name)
    martlet("unit", "start", SHOP / "shop@.container", *(SHOP / f"web@{number}.service" for number in (1, 2, 3)))
    assert {machine(unit) for unit in DATABASES} == {"n2"}
    for way, page in PAGES.items():
        until(f"the {way} shop answers", lambda way=way, page=page: fetch("n1", page) == way)
    assert inside("front@1", "cat", "/etc/shop/password") == "opensesame"
    assert inside("db.service", "cat", "/www/index.html") == "fleet"
    rig("crash", "n2")
    until("the databases have moved", lambda: not {machine(unit) for unit in DATABASES} & {"n2", None}, patience=120)
    for way, page in PAGES.items():
        until(f"the {way} shop answers again", lambda way=way, page=page: fetch("n1", page) == way)


if __name__ == "__main__":
    main(__doc__, globals(), setup, cluster=FOUR_WITH_REGISTRY, cleanup=cleanup)
