"""Cloud-configs that were written for etcd2 and fleet form clusters."""

import json

from image_nodes import add, main, node, reboot, slow, until, up, write
from nodes import online_machines

HISTORIC = """#cloud-config
coreos:
  etcd2:
    %s
    advertise-client-urls: http://$private_ipv4:2379,http://$private_ipv4:4001
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://0.0.0.0:2379,http://0.0.0.0:4001
    listen-peer-urls: http://$private_ipv4:2380,http://$private_ipv4:7001
  fleet:
    public-ip: $public_ipv4
    metadata: region=west
  update:
    reboot-strategy: best-effort
  locksmith:
    window-start: Thu 4:00
    window-length: 1h30m
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
    - name: hello.service
      command: start
      content: |
        [Unit]
        Requires=etcd2.service
        After=etcd2.service
        [Service]
        Type=oneshot
        EnvironmentFile=/etc/environment
        ExecStart=/usr/bin/curl -fsS http://${COREOS_PRIVATE_IPV4}:4001/v2/keys/hello/%%H -XPUT -d value=1
"""
STATIC = "initial-cluster: a=http://10.99.0.1:2380,b=http://10.99.0.2:2380,c=http://10.99.0.3:2380"
PROXY = f"#cloud-config\ncoreos:\n  etcd2:\n    proxy: on\n    {STATIC}\n"


def voters(name):
    status = json.loads(node(name, "martlet", "status", "--json", check=False).stdout or "{}")
    return sorted(row["name"] for row in status.get("members", []) if row.get("role") in ("leader", "follower"))


def greetings(name):
    return node(name, "martlet", "keys", "ls", "/hello", check=False).stdout.split()


@slow
def test_a_static_list_and_a_proxy():
    up(3, HISTORIC % STATIC)
    add("n4", PROXY)
    until("three members vote", lambda: voters("n1") == ["n1", "n2", "n3"])
    until("four machines run units", lambda: online_machines("n4") == ["n1", "n2", "n3", "n4"])
    until("the units have used etcd's API", lambda: len(greetings("n4")) == 3)
    assert "region=west" in node("n2", "martlet", "machine", "list").stdout
    assert "no TLS" in node("n2", "martlet", "provision", "status").stdout
    node("n2", "systemctl", "is-active", "martlet-update")
    reboot("n1")
    until("it returns", lambda: voters("n1") == ["n1", "n2", "n3"])


@slow
def test_a_discovery_token():
    up(1, "#cloud-config\nmartlet: {discovery: {registry: '10.99.0.1:4003'}, firewall: {open: [4003]}}\n")
    request = ("curl", "-fsS", "http://10.99.0.1:4003/new?size=2")
    url = until("there is a token", lambda: node("n1", *request, check=False).stdout.strip())
    for name in ("n2", "n3", "n4"):
        add(name, HISTORIC % f"discovery: {url}")
    until("two members vote", lambda: voters("n2") == ["n2", "n3"])
    until("the third is a worker", lambda: online_machines("n2") == ["n2", "n3", "n4"])
    until("the units have used etcd's API", lambda: len(greetings("n4")) == 3)
    token = url.rsplit("/", 1)[1]
    assert token not in node("n2", "sh", "-c", "journalctl --boot; systemctl show etcd2").stdout
    write("n1", "/run/other.yaml", HISTORIC % STATIC)
    assert "already belongs" in node("n1", "martlet", "provision", "apply", "/run/other.yaml", check=False).stderr


if __name__ == "__main__":
    main(__doc__, globals())
