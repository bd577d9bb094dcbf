"""On each platform a machine boots, takes its addresses, name and SSH key from there, and joins a cluster."""

import contextlib
import json

from machine import PATIENCE, Machine, new_cluster
from metadata_mocks import PUBLIC
from nodes import run_file, until
from provider_network import (
    AZURE_WIRE_SERVER,
    KNOWN_NAME,
    NAME_SERVER,
    PRIVATE,
    PUBLIC_IPV6,
    PUBLIC_ROUTER,
    REMOTE_IPV6,
    await_arp_reply,
)
from releases import FOLDER, martlet, query
from stand_ins import NAME, PROXMOX_NETWORK, VLAN, VLAN_ADDRESS

ERRORS = "! test -e /run/martlet/platform-errors || sudo cat /run/martlet/platform-errors"


@contextlib.contextmanager
def booted(profile, user_data, network=None):
    with Machine(profile, user_data.encode(), network) as machine:
        try:
            machine.await_login()
            yield machine
        except Exception:
            print(machine.diagnosis(), flush=True)
            raise


@contextlib.contextmanager
def joined(profile, **variables):
    """Yields a worker that has passed the checks of all platforms. `variables` are those of its cloud-config."""
    variables["private_ipv4"] = PRIVATE
    files = [{"path": "/etc/variables", "content": " ".join(f"${name}" for name in variables)}]
    with booted(profile, f"{new_cluster()}write_files: {json.dumps(files)}\n") as machine:
        check_worker(machine)
        assert (seen := machine.run("cat /etc/variables").lower().split()) == list(variables.values()), seen
        assert not (errors := machine.run(ERRORS)), errors
        assert machine.run("test -d /sys/firmware/efi && echo uefi || echo bios") == machine.profile.firmware
        assert int(machine.run("findmnt -bno SIZE /var")) > 6 << 30, "the state partition has not grown"
        yield machine


def await_startup(machine):
    def final_state():
        state = machine.ssh("sudo systemctl is-system-running --wait").stdout.strip()
        return state in ("running", "degraded") and state

    assert until("the boot has ended", final_state, PATIENCE, pause=5) == "running", machine.run("systemctl --failed")


def check_worker(machine):
    def is_online():
        return any(row["machine"] == NAME and row["there"] for row in query("machine", "list") or [])

    def is_reached():
        return martlet("machine", "shell", NAME, "--", "hostname", code=None).stdout.strip() == NAME

    await_startup(machine)
    until("the machine has joined", is_online, PATIENCE, pause=2)
    until("the operator reaches it", is_reached, pause=2)
    assert PRIVATE in (listed := martlet("machine", "list").stdout), listed
    assert NAME_SERVER in machine.run(f"getent ahostsv4 {KNOWN_NAME}")


def addresses(machine):
    links = json.loads(machine.run("ip -json address"))
    return {f"{one['local']}/{one['prefixlen']}" for link in links for one in link["addr_info"]}


def check_public_network(machine, prefix):
    seen = addresses(machine)
    assert {f"{PUBLIC}/{prefix}", f"{PRIVATE}/{prefix}", f"{PUBLIC_IPV6}/64"} <= seen, seen
    assert f"src {PUBLIC} " in (route := machine.run(f"ip route get {NAME_SERVER}")), route
    machine.run(f": </dev/tcp/{REMOTE_IPV6}/53")


def test_aws():
    with joined("aws", public_ipv4=PUBLIC) as machine:
        assert machine.run("findmnt -no SOURCE /var").startswith("/dev/nvme")


def test_gce():
    with joined("gce", public_ipv4=PUBLIC) as machine:
        assert f"{PRIVATE}/32" in addresses(machine)
        assert "mtu 1460" in machine.run(f"ip address show to {PRIVATE}")


def test_azure_and_a_reboot_without_its_cd():
    with joined("azure", public_ipv4=PUBLIC) as machine:
        assert any("<State>Ready</State>" in body for _, _, body in machine.requests[AZURE_WIRE_SERVER])
        machine.monitor("eject -f cd")
        machine.reboot()
        check_worker(machine)
        assert PUBLIC in machine.run("cat /etc/variables")


def test_hetzner():
    with joined("hetzner", public_ipv4=PUBLIC, public_ipv6=PUBLIC_IPV6) as machine:
        check_public_network(machine, 32)


def test_digitalocean_and_a_reboot_without_metadata():
    with joined("digitalocean", public_ipv4=PUBLIC, public_ipv6=PUBLIC_IPV6) as machine:
        check_public_network(machine, 24)
        routes = json.loads(machine.run("ip -json route show default"))
        assert [route.get("gateway") for route in routes] == [PUBLIC_ROUTER], routes
        machine.metadata_service.close()
        machine.reboot()
        check_worker(machine)
        check_public_network(machine, 24)


def test_digitalocean_without_user_data_joins_as_in_the_manual():
    worker = new_cluster()
    with booted("digitalocean-dhcp", "") as machine:
        await_startup(machine)
        machine.run("sudo martlet machine reset --local --no-reboot --yes")
        machine.run("sudo martlet provision apply -", stdin=worker)
        check_worker(machine)
        machine.reboot()
        check_worker(machine)


def test_openstack_with_a_bond_and_a_vlan():
    with joined("openstack") as machine:
        bond = machine.run("cat /proc/net/bonding/*")
        assert "active-backup" in bond and bond.count("Slave Interface") == 2, bond
        for card in ("card0", "card1"):
            machine.monitor(f"set_link {card} off")
            await_arp_reply(VLAN, VLAN_ADDRESS, asking="10.101.0.1")
            machine.monitor(f"set_link {card} on")


def test_openstack_with_a_metadata_service():
    with joined("openstack-dhcp", public_ipv4=PUBLIC) as machine:
        assert "mtu 1450" in machine.run(f"ip address show to {PRIVATE}")


def test_proxmox_and_a_wrong_network_file_that_reverts():
    content = "[Match]\nName=e*\n[Network]\nAddress=10.98.0.10/24\n"
    wrong = FOLDER / "wrong.yaml"
    wrong.write_text(f"#cloud-config\ncoreos:\n  units: {json.dumps([{'name': '10-a.network', 'content': content}])}\n")
    with joined("proxmox") as machine:
        assert "search example.org" in machine.run("cat /etc/resolv.conf")
        boot = machine.await_login()
        machine.disconnect()
        done = martlet("provision", "apply", wrong, "--machines", NAME, "--revert-after", "30s", code=1)
        assert f"'{NAME}' has reverted the change" in done.stderr and "no confirmation" in done.stderr, done
        assert machine.await_login() == boot, "the revert needed a reboot"
        check_worker(machine)
        assert "10.98.0.10/24" not in addresses(machine)
        assert "10-a.network" in machine.run("sudo journalctl -u systemd-networkd")
        machine.run("test ! -e /etc/systemd/network/10-a.network")


def test_vmware():
    with joined("vmware") as machine:
        assert {"vmw_pvscsi", "vmxnet3"} <= set(machine.run("cat /proc/modules").split())


def test_malformed_network_settings_leave_dhcp_and_the_keys():
    with booted("proxmox-dhcp", new_cluster(), PROXMOX_NETWORK.replace(PRIVATE, "10.99.0.300")) as machine:
        for report in (machine.console(), machine.run(ERRORS)):
            assert any("network-config" in line and "10.99.0.300" in line for line in report.splitlines()), report
        assert " dynamic " in machine.run(f"ip address show to {PRIVATE}")
        check_worker(machine)


run_file(__doc__, globals())
