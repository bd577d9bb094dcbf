"""The ingress with haproxy, uacme and pebble, on the member n1 and the worker n2. The tests run in order."""

import json

import acme
from acme import await_domain, curl, domain
from clusters import TWO_WITH_REGISTRY
from container_images import PROBE, save
from image_nodes import main, needs, node, reboot, rig, slow, until, write
from ingress_sites import ECHO, FILES, running, unit
from network_checks import await_health, listed_ports
from nodes import rig_command, throughout
from releases import FOLDER, martlet, query, sh

N1, N2, FLOATING = "10.99.0.1", "10.99.0.2", "10.99.0.100"
UNITS = "martlet-discovery@ingress martlet-haproxy"
SPREAD = "[X-Martlet]\nCount=2\nConflicts=shop:web@*.service"


def setup():
    for name in ("n1", "n2"):
        for path, text in FILES.items():
            write(name, path, text)


def cleanup():
    martlet("ingress", "configure", "--machines", "default", "--acme-directory", "none")
    martlet("machine", "label", "n1", "role=", "martlet.test=")
    until("the ingress has stopped", lambda: states("n1") == states("n2") == ["inactive"] * 2)


def start(name, *words, namespace="shop", code=0, **options):
    return martlet("unit", "start", f"--namespace={namespace}", save(name, unit(*words, **options)), code=code)


def update(name, *words):
    martlet("unit", "update", f"shop:{name}", "--file", save(name, unit(*words)))


def client(*words):
    return running(rig_command("outside"), *words)


def states(name):
    return node(name, "systemctl", "is-active", *UNITS.split(), check=False).stdout.split()


def problem(kind):
    def question():
        return next((row for row in (query("health") or {}).get("problems", []) if row["kind"] == kind), None)

    return until(f"health reports {kind}", question)["cause"]


def test_a_local_name_is_served_without_an_order():
    assert states("n1") == states("n2") == ["inactive"] * 2 and "80/tcp" not in listed_ports("n2")
    start("web@.service", "one", "Shop.test. shop.localhost", SPREAD)
    start("api.service", "api", "shop.test/api *.shop.test")
    for name in ("shop.test", "shop.test/api"):
        assert await_domain(name, "self-signed")["next_order"] is None
    until("the firewall lists the ports", lambda: {"80/tcp", "443/tcp"} <= listed_ports("n2"))
    for address in (N1, N2):
        assert curl("http://shop.localhost/", address, ca=None).stdout == "one"
        assert curl("https://shop.localhost/", address, ca=None).stdout == "one"
    assert sh("n2", "curl -sk --connect-to ::[::1]: https://shop.test/") == "one"


def test_the_host_and_the_longest_path_choose_the_service():
    pages = {"SHOP.test.:80/": "one", "shop.test/api": "api", "shop.test/api/x?y": "api", "shop.test/apis": "one"}
    for url, page in (pages | {"a.shop.test/": "api"}).items():
        assert curl(f"http://{url}", ca=None).stdout == page, url
    for host in ("other.test", "a.b.shop.test", "shop.test.other"):
        assert curl("http://x/", N1, "-H", f"Host: {host}", "-w", "%{http_code}", ca=None).stdout[-3:] == "404", host


def test_the_clients_own_forwarded_headers_are_dropped():
    names = ("X-Forwarded-For", "X_Forwarded_For", "X-Forwarded-Proto", "X-Forwarded-Host", "Forwarded", "X-Real-IP")
    forged = [word for name in names for word in ("-H", f"{name}: forged")]
    for scheme in ("http", "https"):
        seen = curl(f"{scheme}://shop.test/headers", N2, *forged, ca=None).stdout.split("%0D%0A")
        assert {f"x-forwarded-for: {acme.BRIDGE}", f"x-forwarded-proto: {scheme}"} <= set(seen), seen
        assert not any("forged" in line for line in seen), seen


def test_another_namespace_or_a_host_port_is_refused():
    assert "belongs to 'shop:" in start("blog.service", "x", "shop.test/blog", namespace="blog", code=1).stderr
    proxy = save("proxy.container", "[Container]\nImage=localhost/proxy\nPublishPort=443:443\n")
    assert "host port 443" in martlet("unit", "submit", proxy, code=1).stderr


@slow
@needs(test_a_local_name_is_served_without_an_order)
def test_a_limited_role_sees_its_projects_domain_and_cannot_take_another():
    martlet("store", "role", "add", "lab", "--units-of", "lab")
    martlet("compose", "confine", "lab", "--off", "--yes")
    martlet("store", "user", "add", "lab:opensesame")
    martlet("store", "user", "grant-role", "lab", "lab")

    def compose(*words, host="lab.test", replicas=1, code=0):
        command = ["sh", "-c", "trap exit TERM; httpd -h /app; sleep 999 & wait"]
        web = {"image": PROBE, "command": command, "scale": replicas, "x-martlet": {"domains": [host]}}
        file = save("compose.yaml", json.dumps({"name": "lab", "services": {"web": web}}))
        return martlet("compose", "-f", file, *words, "--user", "lab:opensesame", code=code)

    def status():
        return curl("http://lab.test/version", N2, "-w", "%{http_code}", ca=None).stdout[-3:]

    assert "https://lab.test/ (self-signed" in compose("up").stdout and status() == "200"
    refusal = compose("up", host="shop.test", code=1).stderr
    assert "belongs to 'shop:" in refusal and "No service was changed" in refusal, refusal
    assert "https://lab.test/ (self-signed" in compose("ps").stdout and status() == "200"
    compose("up", replicas=0)
    until("the domain has no instance", lambda: "its service is stopped" in compose("ps").stdout)
    until("it is unavailable", lambda: status() == "503")
    compose("down")
    for noun in ("user", "role"):
        martlet("store", noun, "delete", "lab", "--yes")


@needs(test_a_local_name_is_served_without_an_order)
def test_one_machine_orders_and_another_answers_the_challenge():
    update("api.service", "api", "shop.test/api")
    start("ws.service", "", "ws.shop.test", command=ECHO)
    acme.start(N2)
    for name in ("shop.test", "ws.shop.test"):
        await_domain(name)
    for address in (N1, N2):
        assert curl("https://shop.test/", address, "-w", " %{http_version}").stdout == "one 2"
    moved = curl("http://shop.test/api?a=b", N2, "-w", "%{http_code} %{redirect_url}").stdout
    assert moved == "308 https://shop.test/api?a=b"
    answers = {curl(f"{scheme}://shop.test/.well-known/acme-challenge/abcd").stdout for scheme in ("http", "https")}
    assert [answer[:5] for answer in answers] == ["abcd."], answers
    assert query("secret", "list") == []


@needs(test_one_machine_orders_and_another_answers_the_challenge)
def test_no_change_fails_a_request():
    old = domain("shop.test")["certificate"]["id"]
    with client("load", "shop.test", acme.ROOT, N1, N2) as answers, client("idle", "shop.test", acme.ROOT, N2) as idle:
        assert query("ingress", "renew", "shop.test")["id"] != old
        update("web@.service", "two", "shop.test", SPREAD)
        sh("n2", "systemctl restart martlet-discovery@ingress")
        martlet("unit", "destroy", "--yes", "shop:api.service")
        until("the path is gone", lambda: curl("https://shop.test/api", N2).stdout == "two")
    assert set(answers) == {"200 one", "200 two"}, answers
    assert idle == {"echo": "ping", "pages": ["one", "two"]}, idle


def test_a_failed_order_is_reported_and_the_operators_certificate_replaces_it():
    acme.resolve("www.own.test", acme.BRIDGE)
    start("own.service", "own", "www.own.test")
    assert "connection refused" in problem("certificate-missing") and domain("www.own.test")["next_order"]
    own, other = (acme.self_signed(FOLDER / name, "DNS:*.own.test") for name in ("own.pem", "other.pem"))
    assert "does not match" in martlet("ingress", "certificate", "add", own, other, code=1).stderr
    (FOLDER / "windows.pem").write_bytes(own.read_text().replace("\n", "\r\n").encode("utf-16"))
    assert "for www.own.test" in martlet("ingress", "certificate", "add", FOLDER / "windows.pem").stdout
    await_domain("www.own.test")
    assert curl("https://www.own.test/", N2, ca=own).stdout == "own"
    assert "of your own" in martlet("ingress", "renew", "www.own.test", code=1).stderr


@slow
@needs(test_no_change_fails_a_request)
def test_a_machine_that_cannot_write_its_files_follows_the_instances():
    config = "/var/lib/martlet/ingress/haproxy.cfg"
    daemon = "nsenter --mount --target $(systemctl show -P MainPID martlet-discovery@ingress)"
    sh("n2", f"{daemon} mount --bind {config} {config}")
    with client("load", "shop.test", acme.ROOT, N2) as answers:
        update("web@.service", "three", "shop.test", SPREAD)
        martlet("unit", "scale", "shop:web@.service", "1")
        assert "cannot write" in problem("ingress-down")
    assert set(answers) == {"200 two", "200 three"}, answers
    sh("n2", f"{daemon} umount {config}")
    martlet("unit", "scale", "shop:web@.service", "2")
    update("web@.service", "two", "shop.test", SPREAD)
    await_health()


@slow
@needs(test_no_change_fails_a_request)
def test_it_serves_its_last_state_after_a_reboot_without_the_store():
    await_health()
    sh("n1", "systemctl stop martlet-store.socket martlet-store@n1")
    reboot("n2")
    until("n2 serves again", lambda: curl("https://shop.test/", N2).stdout == "two")
    throughout("n2 serves", lambda: curl("https://shop.test/", N2).stdout == "two", 8)
    sh("n1", "systemctl start martlet-store.socket martlet-store@n1")
    await_health()


def floating_holders(*names):
    return [name for name in names if FLOATING in sh(name, "ip -4 address")]


@slow
@needs(test_no_change_fails_a_request)
def test_the_floating_address_leaves_a_machine_that_crashes():
    martlet("ingress", "configure", "--floating-address", FLOATING, "--machines", "martlet.test!=off")
    martlet("machine", "label", "n1", "martlet.test=off")
    until("n2 has the address", lambda: floating_holders("n1", "n2") == ["n2"])
    martlet("machine", "label", "n1", "martlet.test=on")
    until("n1 serves again", lambda: curl("https://shop.test/", N1).stdout == "two")
    sh("n1", "systemctl stop martlet-store.socket martlet-store@n1")
    throughout("n2 keeps it without the store", lambda: floating_holders("n1", "n2") == ["n2"], 10)
    sh("n1", "systemctl start martlet-store.socket martlet-store@n1")
    await_health()
    assert {row["address"] for row in query("machine", "list")} == {N1, N2}
    with client("load", "shop.test", acme.ROOT, N1) as answers:
        rig("crash", "n2")
        until("n1 answers at the address", lambda: curl("https://shop.test/", FLOATING, "-m1").stdout == "two")
    # A POST that the machine has received when it crashes must not be repeated.
    assert sum(answers.values()) - answers["200 two"] <= 1, answers
    rig("start", "n2")
    await_health()
    martlet("ingress", "configure", "--floating-address", "default")
    until("the address is gone", lambda: floating_holders("n1", "n2") == [])


@slow
@needs(test_no_change_fails_a_request)
def test_a_machine_whose_port_is_taken_says_so():
    sh("n2", "systemctl stop martlet-haproxy.path martlet-haproxy; systemd-run -u other ncat -kl 443")
    until("the port is taken", lambda: sh("n2", "ss -Hltn sport = :443"))
    sh("n2", "systemctl start martlet-haproxy.path")
    assert "has port 443" in problem("ingress-down")
    sh("n2", "systemctl stop other")
    await_health()


@slow
@needs(test_no_change_fails_a_request)
def test_a_route_on_port_80_works_beside_it():
    start("routed.service", "routed", "", "Meta.Route=127.1.0.1:80")
    until("the route is open", lambda: node("n2", "curl", "-s", "127.1.0.1", check=False).stdout == "routed")
    assert curl("https://shop.test/", N2).stdout == "two"


def test_a_machine_that_is_no_ingress_machine_has_no_process_no_port_and_no_key():
    martlet("machine", "label", "n1", "role=edge")
    martlet("ingress", "configure", "--machines", "role=edge")
    until("n2 has stopped", lambda: states("n2") == ["inactive"] * 2 and "80/tcp" not in listed_ports("n2"))
    assert sh("n2", "find /var/lib/martlet/ingress -type f") == ""
    until("n2 may not read the keys", lambda: ".ingress" not in martlet("store", "role", "get", "worker:n2").stdout)
    assert curl("https://shop.test/").stdout == "two"
    names = [row["unit"] for row in query("unit", "list-files")]
    martlet("unit", "destroy", "--yes", *names)
    until("n1 has stopped", lambda: states("n1") == ["inactive"] * 2)


main(__doc__, globals(), setup, cluster=TWO_WITH_REGISTRY, cleanup=cleanup)
