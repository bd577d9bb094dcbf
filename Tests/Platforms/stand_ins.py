"""What each platform gives a machine: the answers of its metadata service, a CD, or VMware's guestinfo.

Each function takes the user data, an SSH key, and a text that replaces the platform's network settings.
"""

import base64
import gzip
import json
import textwrap
from dataclasses import dataclass, field

import metadata_mocks as mocks
from metadata_mocks import PUBLIC
from provider_network import IPV6_ROUTER, MACS, NAME_SERVER, PRIVATE, PUBLIC_IPV6, PUBLIC_ROUTER, ROUTER

NAME, NETMASK = "larch", "255.255.255.0"
VLAN, VLAN_ADDRESS = 101, "10.101.0.10"


@dataclass
class Sources:
    routes: dict = field(default_factory=dict)
    cd: dict = field(default_factory=dict)
    # These are options of genisoimage.
    cd_format: tuple[str, ...] = ()
    guestinfo: dict = field(default_factory=dict)


def adapted(routes, key):
    """A mock's routes, with a key that can log in and an address on the rig's network."""
    return {
        path: body.replace(mocks.KEY, key).replace(mocks.PRIVATE, PRIVATE) if isinstance(body, str) else body
        for path, body in routes.items()
    }


def aws(data, key, _network):
    return Sources(adapted(mocks.ec2(data), key))


def gce(data, key, _network):
    return Sources(adapted(mocks.gce(data), key))


def azure(data, key, _network):
    """The cloud-config is custom data, which only the CD has."""
    environment = f"""\
<?xml version="1.0" encoding="utf-8"?>
<ns0:Environment xmlns:ns0="http://schemas.dmtf.org/ovf/environment/1"
    xmlns:ns1="http://schemas.microsoft.com/windowsazure">
  <ns1:ProvisioningSection>
    <ns1:Version>1.0</ns1:Version>
    <ns1:LinuxProvisioningConfigurationSet>
      <ns1:ConfigurationSetType>LinuxProvisioningConfiguration</ns1:ConfigurationSetType>
      <ns1:HostName>{NAME}</ns1:HostName>
      <ns1:UserName>core</ns1:UserName>
      <ns1:CustomData>{base64.b64encode(data).decode()}</ns1:CustomData>
    </ns1:LinuxProvisioningConfigurationSet>
  </ns1:ProvisioningSection>
</ns0:Environment>
"""
    return Sources(adapted(mocks.azure(b""), key), {"ovf-env.xml": environment}, ("-udf", "-V", "rd_rdfe_stable"))


HETZNER_NETWORK = f"""\
config:
- mac_address: {MACS[0]}
  name: eth0
  subnets:
  - ipv4: true
    type: dhcp
  - address: {PUBLIC_IPV6}/64
    dns_nameservers:
    - {NAME_SERVER}
    gateway: fe80::1
    ipv6: true
    type: static
  type: physical
version: 1
"""
HETZNER_PRIVATE_NETWORKS = f"""\
- ip: {PRIVATE}
  alias_ips: []
  interface_num: 1
  mac_address: {MACS[1]}
  network_id: 7
  network_name: martlet
  network: 10.99.0.0/16
  subnet: 10.99.0.0/24
  gateway: {ROUTER}
"""


def hetzner(data, key, network):
    server = f"hostname: {NAME}\ninstance-id: 42\nlocal-ipv4: ''\npublic-ipv4: {PUBLIC}\npublic-keys:\n- {key}\n"
    settings = network or HETZNER_NETWORK
    routes = {
        "/hetzner/v1/metadata": f"{server}network-config:\n{textwrap.indent(settings, '  ')}",
        "/hetzner/v1/metadata/network-config": settings,
        "/hetzner/v1/metadata/private-networks": HETZNER_PRIVATE_NETWORKS,
        "/hetzner/v1/userdata": data,
    }
    return Sources(routes)


def digitalocean(data, key, network):
    def ipv4(address, gateway):
        return {"ip_address": address, "netmask": NETMASK, "gateway": gateway}

    public = {
        "type": "public",
        "mac": MACS[0],
        "ipv4": ipv4(PUBLIC, PUBLIC_ROUTER),
        "anchor_ipv4": ipv4("10.17.0.5", "10.17.0.1"),
        "ipv6": {"ip_address": PUBLIC_IPV6.upper(), "cidr": 64, "gateway": IPV6_ROUTER.upper()},
    }
    private = {"type": "private", "mac": MACS[1], "ipv4": ipv4(PRIVATE, "0.0.0.0")}
    interfaces = network or json.dumps({"public": [public], "private": [private]})
    droplet = {"droplet_id": 42, "hostname": NAME, "public_keys": [key], "dns": {"nameservers": [NAME_SERVER]}}
    # The settings are inserted as text, because they may be malformed on purpose.
    document = json.dumps(droplet).removesuffix("}") + f', "interfaces": {interfaces}}}'
    return Sources({"/metadata/v1.json": document, "/metadata/v1/user-data": data})


OPENSTACK_DHCP = {
    "links": [{"id": "tap3c9a61f2-7b", "type": "ovs", "ethernet_mac_address": MACS[0], "mtu": 1450}],
    "networks": [{"id": "network0", "type": "ipv4_dhcp", "link": "tap3c9a61f2-7b"}],
    "services": [],
}
OPENSTACK_BOND = {
    "links": [
        {"id": "port0", "type": "phy", "ethernet_mac_address": MACS[0], "mtu": 1500},
        {"id": "port1", "type": "phy", "ethernet_mac_address": MACS[1], "mtu": None},
        {
            "id": "bond0",
            "type": "bond",
            "ethernet_mac_address": MACS[0],
            "bond_links": ["port0", "port1"],
            "bond_mode": "active-backup",
            "bond_miimon": 100,
        },
        {"id": "vlan0", "type": "vlan", "vlan_link": "bond0", "vlan_id": VLAN, "vlan_mac_address": MACS[0]},
    ],
    "networks": [
        {
            "id": "network0",
            "type": "ipv4",
            "link": "bond0",
            "ip_address": PRIVATE,
            "netmask": NETMASK,
            "routes": [{"network": "0.0.0.0", "netmask": "0.0.0.0", "gateway": ROUTER}],
        },
        {"id": "network1", "type": "ipv4", "link": "vlan0", "ip_address": VLAN_ADDRESS, "netmask": NETMASK},
    ],
    "services": [{"type": "dns", "address": NAME_SERVER}],
}


def openstack_service(data, key, network):
    settings = {"/openstack/latest/network_data.json": network or json.dumps(OPENSTACK_DHCP)}
    return Sources(adapted(mocks.openstack(data), key) | settings)


def openstack_drive(data, key, network):
    routes = openstack_service(data, key, network or json.dumps(OPENSTACK_BOND)).routes
    files = {path[1:]: body for path, body in routes.items() if path.startswith("/openstack/") and body}
    return Sources(cd=files, cd_format=("-J", "-r", "-V", "config-2"))


PROXMOX_NETWORK = f"""\
version: 1
config:
    - type: physical
      name: eth0
      mac_address: '{MACS[0]}'
      subnets:
      - type: static
        address: '{PRIVATE}'
        netmask: '{NETMASK}'
        gateway: '{ROUTER}'
    - type: nameserver
      address:
      - '{NAME_SERVER}'
      search:
      - 'example.org'
"""


def proxmox(data, key, network):
    """Proxmox puts the name and the keys into the user data, so they are added to a cloud-config that lacks them."""
    data = data or b"#cloud-config\n"
    for name, value in {"hostname": NAME, "ssh_authorized_keys": [key]}.items():
        if data.startswith(b"#cloud-config") and f"\n{name}:".encode() not in data:
            data += f"\n{name}: {json.dumps(value)}\n".encode()
    files = {"user-data": data, "meta-data": "instance-id: 5f1c0e\n", "vendor-data": ""}
    return Sources(cd=files | {"network-config": network or PROXMOX_NETWORK}, cd_format=("-R", "-V", "cidata"))


VMWARE_NETWORK = f"""\
version: 2
ethernets:
  first:
    match: {{name: "e*"}}
    addresses: [{PRIVATE}/24]
    routes: [{{to: default, via: {ROUTER}}}]
    nameservers: {{addresses: [{NAME_SERVER}]}}
"""


def vmware(data, key, network):
    settings = textwrap.indent(network or VMWARE_NETWORK, "  ")
    metadata = f"instance-id: {NAME}\nlocal-hostname: {NAME}\npublic-keys-data: {key}\nnetwork:\n{settings}"
    guestinfo = {
        "guestinfo.metadata": base64.b64encode(metadata.encode()).decode(),
        "guestinfo.metadata.encoding": "base64",
        "guestinfo.userdata": base64.b64encode(gzip.compress(data)).decode(),
        "guestinfo.userdata.encoding": "gzip+base64",
    }
    return Sources(guestinfo=guestinfo)
