"""Proxies in front of the ingress, the options of a domain, and ports, with haproxy on the member n1 and the worker n2.

The services are one Compose project, and units whose server is haproxy. The clients run on the bridge.
"""

import json
import re
import sys

import acme
from clusters import TWO_WITH_REGISTRY
from container_images import PROBE, save
from image_nodes import main, node, reboot, rig, slow, until, write
from ingress_sites import FILES, SERVER, unit
from network_checks import await_health
from releases import FOLDER, martlet, query, sh

N1, N2, FLOATING, CLIENT = "10.99.0.1", "10.99.0.2", "10.99.0.100", "172.20.113.7"
DOMAINS = """edge.test
Domain=www.edge.test redirect=edge.test
Domain=edge.test/old redirect=other.test/new
Domain=edge.test/api strip-prefix=yes hsts=yes compress=yes
Domain=edge.test/admin password=staff
Domain=lan.test allow=10.99.0.1,172.20.113.0/24
Domain=slow.test rate-limit=3/h
Domain=sticky.test sticky=yes
Domain=h2.test protocol=h2c
Domain=front.martlet.dev tls=external"""
# Each request is noted, and gets its answer unless its path says otherwise.
NOTING = r"""
while read -r method path _; do
    while read -r line && [ ${#line} -gt 1 ]; do :; done
    echo "$method $path $NCAT_REMOTE_PORT" >>/tmp/noted
    case $path in /drop) exit ;; /wait) sleep 3 ;; esac
    printf 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok'
done
"""
# The second takes ncat from its machine. It has the port at which containers find the cluster's DNS.
SERVICES = {
    "name": ({"command": ["sh", "-c", "trap exit TERM; nc -ll -p 22 -e hostname & wait"]}, "2222:22"),
    "echo": (
        {
            "command": ["/usr/bin/ncat", "-ukl", "7", "-e", "/bin/cat"],
            "init": True,
            "volumes": ["/usr:/usr:ro", "/usr/lib:/lib:ro", "/usr/lib64:/lib64:ro"],
        },
        "53:7/udp",
    ),
}
# It prints what the server answers to its second argument, in which \r and \n stand for those bytes.
SPEAK = """
import socket, sys
address, port, transport = sys.argv[1].split(":")
link = socket.socket(type=socket.SOCK_DGRAM if transport == "udp" else socket.SOCK_STREAM)
link.settimeout(3)
link.connect((address, int(port)))
link.send(sys.argv[2].encode())
print(link.recv(999).decode(), end="")
"""
# It prints the status of two requests on one connection. haproxy has begun to stop before the second.
ACROSS_A_STOP = r"""
exec 3<>/dev/tcp/127.0.0.1/80
ask() {
    printf 'HEAD / HTTP/1.1\r\nHost: edge.test\r\n\r\n' >&3
    read -r _ code _ <&3 && echo "$code"
    while read -r line <&3 && [ ${#line} -gt 1 ]; do :; done
}
ask
systemctl stop --no-block martlet-haproxy
while (: <>/dev/tcp/127.0.0.1/80) 2>/dev/null; do :; done
ask
"""
CROWD = """
import resource, select, socket, sys, time
resource.setrlimit(resource.RLIMIT_NOFILE, (9000, 9000))
links = [socket.create_connection((sys.argv[1], 443)) for _ in range(int(sys.argv[2]))]
began, waiting = time.monotonic(), select.poll()
for link in links:
    waiting.register(link, select.POLLIN)
for moment in (2, 14):
    select.poll().poll((began + moment - time.monotonic()) * 1000)
    print(len(links) - len(waiting.poll(0)))
"""


def setup():
    for name in ("n1", "n2"):
        for path, text in (FILES | {"/opt/noting.sh": NOTING}).items():
            write(name, path, text)
    martlet("secret", "put", "edge:staff", save("staff", "me:open sesame\r\n"))
    start("web@.service", unit("web%i", DOMAINS, "[X-Martlet]\nCount=2\nConflicts=edge:web@*.service"))
    noting = 'ncat -kl ${MARTLET_PORT} --sh-exec "sh /opt/noting.sh"'
    start("noting.service", unit("", "noting.test timeout=1s", "[X-Martlet]\nMachineID=n1", noting))
    for name in ("edge.test/admin", "noting.test"):
        acme.await_domain(name, "self-signed")
    until("both instances answer", lambda: {get("edge.test/", at=N2) for _ in range(4)} == {"web1 200", "web2 200"})


def cleanup():
    martlet("ingress", "configure", "--trusted-proxies", "default", "--floating-address", "default")


def start(name, text):
    martlet("unit", "start", "--namespace=edge", save(name, text))


def get(url, *options, at=N1, scheme="http"):
    """The body and the status."""
    return acme.curl(f"{scheme}://{url}", at, "--path-as-is", "-w", " %{http_code}", *options, ca=None).stdout


def status(url, *options, **keys):
    return get(url, *options, **keys)[-3:]


def seen(*options, url="edge.test/headers", **keys):
    """The client's address and scheme that the service is told."""
    lines = get(url, *options, **keys).split("%0D%0A")
    return [line.split(": ")[1] for name in ("for", "proto") for line in lines if f"x-forwarded-{name}:" in line]


def speak(address, port, words="", transport="tcp"):
    return rig("outside", sys.executable, "-c", SPEAK, f"{address}:{port}:{transport}", words, check=False).stdout


def deploy_ports(machine):
    services = {
        name: keys | {"image": PROBE, "x-martlet": {"ports": [port], "MachineID": machine}}
        for name, (keys, port) in SERVICES.items()
    }
    file = save("compose.yaml", json.dumps({"name": "edge", "services": services}))
    assert "port 2222/tcp" in martlet("compose", "-f", file, "up").stdout
    for address in (N1, N2):
        assert speak(address, 2222) == "name\n"
        until("UDP is answered", lambda at=address: speak(at, 53, "ping", "udp") == "ping")


def await_tables():
    """haproxy hands its tables on only once it has got those of its predecessor, or has waited for them."""

    def has_them():
        peers = sh("n1", "echo '@1 show peers' | ncat -U /run/martlet-haproxy/master.sock")
        return any(int(flags, 16) & 3 == 3 for flags in re.findall(r"id=reload .*?flags=(\w+)", peers))

    until("haproxy has its tables", has_them)


def trust(ranges):
    await_tables()
    martlet("ingress", "configure", "--trusted-proxies", ranges)
    wanted = CLIENT if acme.BRIDGE in ranges else acme.BRIDGE
    for address in (N1, N2):
        until("it counts", lambda at=address: seen("-H", f"X-Forwarded-For: {CLIENT}", at=at)[:1] == [wanted])


def test_a_domain_redirects_and_takes_its_path_off():
    for url, target in {"www.edge.test/a?b=c": "edge.test/a?b=c", "edge.test/old/a?b": "other.test/new/a?b"}.items():
        assert get(url, "-w", "%{http_code} %{redirect_url}", scheme="https") == f"308 https://{target}"
    for path, rest in {"": "/", "/": "/", "/path?a=b": "/path?a=b"}.items():
        assert get(f"edge.test/api{path}", "-H", "Echo: path") == f"{rest} 200"
    assert "x-forwarded-prefix: /api" in get("edge.test/api/headers")


def test_a_response_is_compressed_and_has_hsts():
    headers = get("edge.test/api/headers", "--compressed", "--include", scheme="https")
    assert "content-encoding: gzip" in headers and "strict-transport-security: max-age=31536000" in headers, headers
    assert "strict-transport" not in get("edge.test/api", "--include") + get("edge.test/", "-i", scheme="https")


def test_no_spelling_of_a_path_avoids_its_password():
    for at in (N1, N2):
        answers = [status("edge.test/admin/a", *login, at=at) for login in ([], ["-ume:open"], ["-ume:open sesame"])]
        assert answers == ["401", "401", "200"]
    assert status("edge.test/admin", "--data", "x" * 40000) == "401"
    for path in ("//admin", "/./admin", "/a/../admin", "/%61dmin", "/ADMIN", "/admin;a", "/a/%2e%2e/admin", "/%zz"):
        assert status(f"edge.test{path}") == "400", path
    assert [status(f"edge.test{path}") for path in ("/", "/a/", "/a%20b", "/admins", "/API")] == ["200"] * 5


def test_a_client_is_limited_and_stays_with_its_instance():
    assert [status("slow.test/") for _ in range(4)] == ["200", "200", "200", "429"]
    jar = ("--cookie", FOLDER / "jar", "--cookie-jar", FOLDER / "jar")
    assert len({get("sticky.test/", *jar, at=at) for at in (N1, N1, N2, N2)}) == 1


def test_the_service_speaks_http2():
    assert [get(f"{host}.test/", "-H", "Echo: version") for host in ("h2", "edge")] == ["2.0 200", "1.1 200"]


@slow
def test_the_service_speaks_https_and_the_client_ipv6():
    write("n1", "/opt/own.pem", acme.self_signed(FOLDER / "own.pem", "DNS:other.test").read_text())
    write("n1", "/opt/tls.cfg", SERVER.replace('PORT}"', 'PORT}" ssl crt /opt/own.pem alpn h2,http/1.1'))
    command = "haproxy -db -f /opt/tls.cfg"
    await_tables()
    start("tls.service", unit("secure", "tls.test protocol=https", "[X-Martlet]\nMachineID=n1", command))
    acme.await_domain("tls.test", "self-signed")
    assert get("tls.test/", at=N2) == get("tls.test/", "--data", "x" * 40000, at=N2) == "secure 200"
    assert get("tls.test/", "-H", "Echo: version", scheme="https") == "2.0 200"
    assert "x-forwarded-for: ::1%0D" in sh("n1", "curl -sk --connect-to '::[::1]:' https://tls.test/headers")


def test_headers_of_64_kib_pass_in_both_directions():
    large = ["-H", "Echo: cookie", "-H", "Cookie: a=" + "b" * 60000]
    many = [word for number in range(200) for word in ("-H", f"A{number}: {'b' * 15}")]
    for version in ("--http1.1", "--http2"):
        assert len(get("edge.test/", version, "--include", *large, scheme="https")) > 60000
    assert status("edge.test/", *large, *many) == "200"


def test_a_post_shares_a_connection_and_is_never_repeated():
    urls = ["http://noting.test/post"] * 5
    assert get("noting.test/post", "--data", "", *urls).count("ok 200") == 6
    assert status("noting.test/drop", "--data", "") in ("000", "502")
    # curl would repeat a request that HTTP/2 calls refused.
    assert status("noting.test/drop", "--data", "", "https://noting.test/post", scheme="https") == "502"
    assert (status("noting.test/drop"), status("noting.test/wait")) == ("502", "504")
    noted = [line.split() for line in sh("n1", "cat /tmp/noted").splitlines()]
    assert len({port for _, _, port in noted[:6]}) < 6, noted
    assert [method for method, path, _ in noted if path == "/drop"] == ["POST"] * 2 + ["GET"] * 4, noted


@slow
def test_one_address_has_a_quarter_of_the_connections_and_ten_seconds_for_a_handshake():
    kept = rig("outside", sys.executable, "-c", CROWD, N1, "8200").stdout.split()
    assert kept == ["8000", "0"], kept


def test_only_a_trusted_proxy_names_the_client():
    forwarded = ("-H", f"X-Forwarded-For: 192.0.2.9, {CLIENT}, 198.51.100.1", "-H", "X-Forwarded-Proto: https")
    proxied = f"PROXY TCP4 {CLIENT} 192.0.2.1 5000 8080\r\nGET /headers HTTP/1.0\r\nHost: edge.test\r\n\r\n"
    trust(f"{acme.BRIDGE}, 198.51.100.0/24")
    assert seen(*forwarded) == seen(*forwarded, url="front.martlet.dev/headers") == [CLIENT, "https"]
    assert status("edge.test/", "-H", "X-Forwarded-For: 203.0.113.7") == "403", "a local name is public"
    assert seen() == [acme.BRIDGE, "http"]
    assert seen("--haproxy-protocol", scheme="https") == [acme.BRIDGE, "https"]
    assert f"x-forwarded-for: {CLIENT}%0D%0Ax-forwarded-proto: http%0D" in speak(N2, 80, proxied)
    assert " 200 " in speak(N2, 80, "PROXY UNKNOWN\r\nGET /.martlet/ready HTTP/1.0\r\n\r\n")
    assert (status("lan.test/", *forwarded), status("lan.test/")) == ("200", "403")
    trust("198.51.100.0/24")
    assert seen(*forwarded) == [acme.BRIDGE, "http"] and status("lan.test/", *forwarded) == "403"
    assert " 400 " in speak(N2, 80, proxied)
    trust("default")
    assert status("slow.test/") == "429", "a reload has reset the limit"
    assert acme.domain("front.martlet.dev")["certificate_state"] == "external"


def test_ports_answer_on_every_machine_and_belong_to_one_project():
    echo = "[Service]\nExecStart=ncat -{}kl ${{MARTLET_PORT}} -e /bin/cat\n[X-Service]\nPort=auto\nIngressPort={}\n"
    start("udp.service", echo.format("u", "5353\nProtocol=udp"))
    start("mail.service", echo.format("", "25 proxy-protocol=yes"))
    deploy_ports("n2")
    assert "Address" in martlet("compose", "-p", "edge", "exec", "-T", "name", "nslookup", "-type=a", "echo").stdout
    for address in (N1, N2):
        until("UDP is answered", lambda at=address: speak(at, 5353, "ping", "udp") == "ping")
    header = "import socket; print(socket.create_connection(('10.99.0.2', 25)).recv(99)[16:20].hex())"
    until("the header names the client", lambda: rig("outside", sys.executable, "-c", header).stdout == "0a6300fe\n")
    trust(acme.BRIDGE)
    assert speak(N1, 2222) == speak(N1, 2222, f"PROXY TCP4 {CLIENT} 192.0.2.1 5000 22\r\n") == "name\n"
    trust("default")
    other = save("other.service", echo.format("", "2222"))
    refusal = martlet("unit", "start", "--namespace=other", other, code=1).stderr
    assert "cannot have the port 2222/tcp" in refusal and "of project 'edge'" in refusal, refusal


@slow
def test_ports_follow_their_containers_to_another_machine():
    deploy_ports("n1")


@slow
def test_a_port_that_another_program_has_leaves_the_rest_working():
    sh("n2", "systemd-run -u other ncat -kl 7000")
    until("the port is taken", lambda: sh("n2", "ss -Hltn sport = :7000"))
    start("late.service", unit("late", "late.test", "IngressPort=7000"))
    acme.await_domain("late.test", "self-signed")
    assert "has port 7000" in acme.domain("7000/tcp")["reason"]
    until("health says so", lambda: "domain-unserved" in str(query("health")))
    sh("n2", "systemctl stop other; systemctl restart martlet-discovery@ingress")
    acme.await_domain("7000/tcp", "none")
    martlet("ingress", "configure", "--floating-address", FLOATING)
    until("the floating address has the port", lambda: get("x:7000/", at=FLOATING) == "late 200")
    assert speak(FLOATING, 53, "ping", "udp") == "ping"
    await_health()


@slow
def test_an_address_of_a_passthrough_balancer_is_served():
    """The route is that of docs/load-balancers.md."""
    sh("n1", "ip route replace local 203.0.113.10/32 dev lo")
    rig("outside", "ip", "route", "add", "203.0.113.10", "via", N1)
    assert status("edge.test/", at="203.0.113.10", scheme="https") == "200"


@slow
def test_a_worker_asks_for_the_password_after_a_reboot_without_the_store():
    sh("n1", "systemctl stop martlet-store.socket martlet-store@n1")
    reboot("n2")
    until("n2 serves again", lambda: status("edge.test/admin", "-ume:open sesame", at=N2) == "200")
    assert status("edge.test/admin", at=N2) == "401"
    sh("n1", "systemctl start martlet-store.socket martlet-store@n1")
    await_health()


def test_the_check_fails_and_holds_a_shutdown_only_if_somebody_asks_it():
    """Tests/Soak/balancers.py waits for the end."""
    check, state = "any.test/.martlet/ready", "systemctl show -P ActiveState martlet-withdraw"
    assert get(check, at=N2) == get(check, at=N2, scheme="https") == "ready\n 200"
    sh("n2", "systemctl stop --no-block martlet-withdraw")
    until("the check fails", lambda: status(check, at=N2) == "503")
    sh("n1", "timeout 30 systemctl stop martlet-withdraw")
    assert sh("n2", state) == "deactivating" and status("edge.test/", at=N2) == "200"
    until("it fails there too", lambda: status(check) == "503")
    answers = node("n1", "bash", "-c", ACROSS_A_STOP).stdout.split()
    assert answers == ["200", "200"], answers
    # systemd would hold this job back until the wait has ended by itself.
    sh("n2", "systemctl stop --job-mode=ignore-dependencies martlet-discovery@ingress")
    until("the wait ends with the daemon", lambda: sh("n2", state) != "deactivating", patience=20)


main(__doc__, globals(), setup, cluster=TWO_WITH_REGISTRY, cleanup=cleanup)
