network:
  version: 2
  renderer: networkd
  ethernets:
    ens3: {}
    ens4: {dhcp4: no}
  bonds:
    bond0:
      interfaces: [ens3, ens4]
      parameters: {mode: active-backup, primary: ens4, mii-monitor-interval: 100, up-delay: 1s}
  vlans:
    storage: {id: 20, link: bond0, addresses: [198.51.100.5/24]}
    front: {id: 10, link: bond0}
  bridges:
    br0: {interfaces: [front], dhcp4: yes, dhcp6: yes}
