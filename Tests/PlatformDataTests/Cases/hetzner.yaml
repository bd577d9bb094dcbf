version: 1
config:
- mac_address: bc:24:11:00:00:01
  name: eth0
  subnets:
  - {ipv4: true, type: dhcp}
  - address: 2001:db8:1::1/64
    dns_nameservers: [2001:db8::53, 2001:db8::54]
    gateway: fe80::1
    ipv6: true
    type: static
  type: physical
