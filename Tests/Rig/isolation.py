"""Networks separate the projects `shop` and `blog`, on the member n1 and the worker n2. The tests run in order."""

import json
import subprocess

from clusters import TWO_WITH_REGISTRY
from container_images import PROBE, REGISTRY, save
from image_nodes import main, needs, node, rig, slow, until
from network_checks import DAEMON, await_health, failed_step, from_outside, scan, server
from nodes import throughout
from releases import FOLDER, command, martlet, query, sh

# Each service has its machine, and further keys. All listen on port 8080, for IPv4 and IPv6.
PROJECTS = {
    "shop": {
        "web": ("n1", {"networks": ["front", "back"], "x-martlet": {"port": 8080}}),
        "admin": ("n1", {"networks": ["back"], "ports": ["127.0.0.1:8081:8080"]}),
        "db": ("n2", {"networks": ["back"], "x-martlet": {"port": 8080}}),
        "gate": ("n2", {"networks": ["front", "edge"], "ports": ["8082:8080"]}),
    },
    "blog": {"web": ("n1", {"networks": ["default", "edge"]})},
}
NETWORKS = {
    "shop": {"front": {}, "back": {"internal": True}, "edge": {"name": "edge"}},
    "blog": {"edge": {"external": True}},
}


def compose(project, *words, **options):
    return martlet("compose", "-f", FOLDER / project / "compose.json", *words, **options)


def write(project, **changes):
    common = {"image": PROBE, "command": "httpd -f -p 8080 -h /app", "stop_grace_period": "0s", "restart": "always"}
    services = {}
    for name, (machine, keys) in PROJECTS[project].items():
        options = {"MachineID": machine, "Update": "healthy=0s"} | keys.get("x-martlet", {}) | changes
        services[name] = common | keys | {"x-martlet": options}
    (FOLDER / project).mkdir(exist_ok=True)
    text = json.dumps({"name": project, "services": services, "networks": NETWORKS[project]})
    (FOLDER / project / "compose.json").write_text(text)


def instance(service):
    return query("service", "show", service)["instances"][0]


def enter(service):
    """The machine of a service, and what a command begins with there to run in the container's network."""
    project, name = service.split(":")
    machine = PROJECTS[project][name][0]
    container = f"$(podman ps -q --filter name=^{project}_{name})"
    return machine, f"nsenter --net --target=$(podman inspect --format {{{{.State.Pid}}}} {container})"


def reached(client, targets):
    """Those of these HOST:PORT to which the client's container can connect."""
    project, name = client.split(":")
    probes = "".join(f"nc -w 2 {' '.join(target.rsplit(':', 1))} -e true && echo {target} & " for target in targets)
    container = f"$(podman ps -q --filter name=^{project}_{name})"
    return set(sh(PROJECTS[project][name][0], f"podman exec {container} sh -c '{probes}wait' 2>/dev/null").split())


def ways_into_the_shop():
    web, admin, db = (instance(f"shop:{name}") for name in ("web", "admin", "db"))
    names = ["db.shop", "admin.shop", "web.shop", "db.service.martlet", admin["container_address"]]
    host_ports = [f"10.99.0.1:{web['port']}", f"10.99.0.2:{db['port']}"]
    return {f"{host}:8080" for host in (*names, db["container_address"])} | set(host_ports)


def machine_ports():
    own = {f"10.99.0.1:{port}" for port in (22, 2380, 2385, 2386, 2387, 2390, 4001)}
    return own | {f"10.99.0.2:{port}" for port in (22, 2385, 2387)} | {"127.0.0.11:4001"}


def link_local(machine, entrance="", link="eth0"):
    return sh(machine, f"{entrance} ip -6 -brief address show dev {link} scope link").split()[2].partition("/")[0]


def over_ipv6():
    bridge = sh("n1", "ls /sys/class/net | grep ^podman-")
    return {f"{link_local(*enter('shop:admin'))}%eth0:8080", f"{link_local('n1', link=bridge)}%eth0:22"}


def test_turning_it_on_first_lists_what_it_cuts():
    martlet("isolation", "off")
    for project in PROJECTS:
        write(project)
        compose(project, "up")
    ways = ways_into_the_shop() | machine_ports() | over_ipv6()
    until("all is open", lambda: reached("blog:web", ways) == ways)
    assert reached("shop:web", ["db:8080", "admin:8080"]) and reached("shop:admin", [REGISTRY])
    blog = instance("blog:web")["unit"]
    expected = {
        (blog, "shop:db", "8080/tcp"),
        (blog, instance("shop:admin")["unit"], None),
        (blog, "the machine n2", "22/tcp"),
        (instance("shop:admin")["unit"], "10.99.0.254", "5000/tcp"),
    }

    def cuts():
        return {(row["from"], row["to"], row["port"]) for row in query("isolation")["cuts"]}

    until("they are listed", lambda: expected <= cuts(), pause=3)
    assert not [cut for cut in cuts() if cut[0].startswith("shop:web")]
    assert "shop:db" in martlet("isolation", "on", code=2).stderr and not query("isolation")["enabled"]
    connections = f"{enter('blog:web')[1]} ss -Htn state established"
    client = "(echo GET /version HTTP/1.0; while usleep 999999; do echo A: b; done) | nc db.shop 8080"
    sh("n1", f"podman exec --detach $(podman ps -q --filter name=^blog_web) sh -c '{client}'")
    until("it is connected", lambda: sh("n1", connections))
    martlet("isolation", "on", "--yes")
    until("the open connection is reset", lambda: not sh("n1", connections), 20)


@needs(test_turning_it_on_first_lists_what_it_cuts)
def test_a_container_reaches_only_its_networks_and_what_is_public():
    closed = ways_into_the_shop() | machine_ports() | over_ipv6()
    # The network `edge` joins the projects, also by the bare name.
    allowed = {"gate:8080", "gate.shop:8080", "10.99.0.2:8082", REGISTRY}
    own = {f"{host}:8080" for name in ("db", "admin") for host in (name, instance(f"shop:{name}")["container_address"])}
    neighbour = {target for target in over_ipv6() if target.endswith(":8080")}
    # The rig's kernel may have br_netfilter, which the image does not load. The rules must work with and without.
    for value in (0, 1):
        sh("n1", f"sysctl -qew net.bridge.bridge-nf-call-iptables={value} net.bridge.bridge-nf-call-ip6tables={value}")
        assert reached("blog:web", closed | allowed) == allowed
        assert reached("shop:web", own | neighbour | allowed | machine_ports()) == own | neighbour | allowed
    # `back` is internal, and `gate` is not in it.
    assert reached("shop:admin", {"db:8080", "web:8080"} | allowed) == {"db:8080", "web:8080"}
    assert reached("shop:gate", ["db:8080", "web:8080"]) == {"web:8080"}
    assert "404" in from_outside("10.99.0.2:8082") and "404" in sh("n1", "curl -s 127.0.0.1:8081")
    assert failed_step("db.shop", "--from=blog:web") == "network"
    assert failed_step("db", "--from=shop:web") is None


@needs(test_turning_it_on_first_lists_what_it_cuts)
def test_names_are_no_way_out_of_an_internal_network():
    def is_forwarded(service):
        count = "curl -fs 127.0.0.1:4404/metrics | grep ^martlet_dns_forwarded_queries_total"
        before = sh("n1", count)
        sh("n1", f"podman exec $(podman ps -q --filter name=^{service}) timeout 1 nslookup example.test || :")
        return sh("n1", count) != before

    assert not is_forwarded("shop_admin") and is_forwarded("shop_web")


@needs(test_turning_it_on_first_lists_what_it_cuts)
def test_a_container_cannot_borrow_an_address():
    """The victim counts the pings that reach it, so a missing answer proves nothing here."""
    (_, blog), (_, web), (_, admin) = enter("blog:web"), enter("shop:web"), enter("shop:admin")
    own, borrowed, victim = (instance(name)["container_address"] for name in ("blog:web", "shop:web", "shop:admin"))

    def pings():
        return sh("n1", f"{admin} awk '/^Icmp: [0-9]/ {{ print $2 }}' /proc/net/snmp")

    def mac(entrance):
        return sh("n1", f"{entrance} ip -brief link show eth0").split()[2]

    before, original = pings(), mac(blog)
    ping = f"ping -qc1 -W0.2 -I {borrowed} {victim}"
    script = f"""
        ip address add {borrowed}/32 dev eth0; ip neighbour replace {victim} lladdr {mac(admin)} dev eth0; {ping}
        ip link set eth0 address {mac(web)}; ip neighbour replace {victim} lladdr {mac(admin)} dev eth0; {ping}
        ip link set eth0 address {original}; ip address delete {borrowed}/32 dev eth0; ip address show to {own}
    """
    assert sh("n1", f"{blog} sh -c '{script}'").count("1 packets transmitted") == 2
    assert pings() == before
    sh("n1", f"{web} {ping}")
    assert pings() != before


@needs(test_turning_it_on_first_lists_what_it_cuts)
def test_a_run_has_its_networks_from_its_first_packet():
    """It registers no service, so only its machine can tell the others where it is."""
    script = "nc -w2 db 8080 -e true && ! nc -w2 10.99.0.1 22 -e true && httpd -p 8080 && hostname -i && cat"
    words = command("compose", "-f", FOLDER / "shop" / "compose.json", "run", "-T", "web", "sh", "-c", script)
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as run:
        address = run.stdout.readline().strip()
        assert address, "it has not connected, or to too much"
        until("its network reaches it from the other machine", lambda: reached("shop:db", [f"{address}:8080"]))
        assert not reached("blog:web", [f"{address}:8080"])
    assert run.returncode == 0


@needs(test_turning_it_on_first_lists_what_it_cuts)
def test_the_clusters_apis_are_for_those_that_ask_and_a_start_waits_for_its_rules():
    write("blog", cluster_apis=True)
    sh("n1", f"systemctl stop {DAEMON}")
    assert reached("blog:web", ["db.shop:8080", "gate:8080"]) == {"gate:8080"}
    compose("blog", "up", "--no-block")
    until("the container waits", lambda: "true" in sh("n1", "cat /run/martlet-containers/by-address/* | grep apis"))
    throughout("it does not start", lambda: sh("n1", "systemctl show -P ActiveState blog:web@1") == "activating", 2)
    sh("n1", f"systemctl start {DAEMON}")
    compose("blog", "up")
    assert reached("blog:web", machine_ports() | ways_into_the_shop()) == machine_ports()


def test_the_firewall_is_loaded_before_the_network():
    """As at a boot, there is neither a table nor the daemon."""
    assert "martlet-firewall.service" in sh("n2", "systemctl show -P After network-pre.target")
    assert sh("n2", "systemctl is-active martlet-firewall") == "active"
    sh("n2", f"systemctl stop {DAEMON}")
    load = "nft delete table inet martlet-firewall; /usr/lib/martlet/boot-firewall load"
    sh("n2", load)
    assert scan("10.99.0.2", "22,2385,2387") == {"22/tcp"} and "2385" in sh("n1", "ncat -zv 10.99.0.2 2385 2>&1")
    sh("n2", f"rm /var/lib/martlet/network/firewall.nft; {load}")
    assert scan("10.99.0.2", "22,2385,2387,8082") == {"22/tcp"}
    assert node("n1", "ncat", "-z", "10.99.0.2", "2385", check=False).returncode != 0
    sh("n2", f"systemctl start {DAEMON}")


@slow
@needs(test_turning_it_on_first_lists_what_it_cuts)
def test_a_reboot_without_the_store_cuts_nothing_and_opens_nothing():
    closed = {"db:8080", "10.99.0.1:22", f"{instance('shop:admin')['container_address']}:8080"}
    socket = "[Socket]\nListenStream=9100\nAccept=yes\n[Install]\nWantedBy=sockets.target"
    sh("n2", f"cd /etc/systemd/system; echo '{socket}' >early.socket; systemctl enable early.socket")
    sh("n2", "printf '[Service]\\nExecStart=true\\n' >/etc/systemd/system/early@.service")
    sh("n1", "systemctl stop martlet-provision martlet-store.socket martlet-store@n1")
    rig("crash", "n2")
    rig("spawn", "sh", "-c", f"while sleep 0.05; do curl -sm1 10.99.0.2:9100; echo $?; done >{FOLDER}/attempts")
    rig("start", "n2")
    until("'gate' is back", lambda: reached("shop:gate", ["web:8080"]), retry_on=(AssertionError,))
    throughout("the rest stays closed", lambda: not reached("shop:gate", closed), 8)
    assert "9100" in sh("n2", "ss -Htln")
    # These are curl's codes for a connection that is refused or not answered.
    assert set((FOLDER / "attempts").read_text().split()) <= {"7", "28"}
    sh("n2", "systemctl disable --now early.socket")
    sh("n1", "systemctl start martlet.target")
    await_health()


@needs(test_turning_it_on_first_lists_what_it_cuts)
def test_turning_it_off_opens_all_again():
    martlet("isolation", "off")
    assert reached("shop:gate", ["db:8080", "10.99.0.1:22"]) == {"db:8080", "10.99.0.1:22"}


@needs(test_turning_it_off_opens_all_again)
def test_a_cluster_that_never_chose_isolates_only_the_projects_that_this_release_has_deployed():
    def reached_by_a_plain_unit():
        probes = "for to in 'db.shop 8080' '10.99.0.2 22'; do nc -w 2 $to -e true && echo $to; done; true"
        return node("n1", "podman", "exec", "plain", "sh", "-c", probes).stdout.splitlines()

    martlet("unit", "start", server("plain", "plain", "n1"))
    assert reached_by_a_plain_unit() == ["db.shop 8080", "10.99.0.2 22"]
    martlet("store", "txn", "--file", save("forget.txn", '\ndelete "\\x00network/plan/isolation-off"\n'))
    until("both are isolated", lambda: {"blog", "shop"} <= set(query("isolation")["projects"]))
    until("the shop is closed", lambda: reached_by_a_plain_unit() == ["10.99.0.2 22"], 20)
    assert reached("blog:web", ["db.shop:8080", "gate:8080"]) == {"gate:8080"}
    assert reached("shop:gate", ["db:8080", "web:8080", "10.99.0.1:22"]) == {"web:8080"}


def cleanup():
    for project in PROJECTS:
        compose(project, "down", "--yes")
    martlet("isolation", "on", "--yes")


if __name__ == "__main__":
    main(__doc__, globals(), cluster=TWO_WITH_REGISTRY, cleanup=cleanup)
