network:
  version: 1
  config:
    - {type: physical, name: eth0, mac_address: "bc:24:11:00:00:01"}
    - {type: physical, name: eth1, mac_address: "bc:24:11:00:00:02"}
    - {type: physical, name: eth2, mac_address: "bc:24:11:00:00:03"}
    - type: bond
      name: bond0
      mtu: 9000
      bond_interfaces: [eth0, eth1]
      params: {bond-mode: 802.3ad, bond-miimon: 100, bond-lacp-rate: fast, bond-xmit-hash-policy: layer3+4}
      subnets: [{type: dhcp4}]
    - type: vlan
      name: bond0.100
      vlan_link: bond0
      vlan_id: 100
      subnets:
        - type: static
          address: 198.51.100.5/25
          dns_nameservers: [198.51.100.53]
          routes: [{network: 10.8.0.0, netmask: 255.255.0.0, gateway: 198.51.100.1, metric: 50}]
    - type: bridge
      name: br0
      bridge_interfaces: [eth2]
      params: {bridge_stp: "off", bridge_fd: 2}
      subnets: [{type: static, address: 203.0.113.5/32, gateway: 192.0.2.1}]
