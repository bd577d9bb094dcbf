version: 2
ethernets:
  uplink:
    match: {macaddress: "bc:24:11:00:00:01"}
    set-name: eth0
    mtu: 1450
    accept-ra: false
    addresses: [192.0.2.11/24, "2001:db8::11/64"]
    gateway6: 2001:db8::1
    nameservers: {addresses: [192.0.2.53, 192.0.2.54], search: [example.org, example.net]}
    routes:
      - {to: default, via: 192.0.2.1, metric: 10}
      - {to: 10.0.0.0/8, via: 198.51.100.1, on-link: true, table: 7}
    routing-policy: [{from: 192.0.2.0/24, table: 7, priority: 100}]
  others:
    match: {name: "ens2*"}
    dhcp4: true
    dhcp4-overrides: {use-dns: false, use-routes: false}
