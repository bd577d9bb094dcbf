# shellcheck shell=bash
# The machines' network: a bridge and dnsmasq (DHCP, and DNS for their names) in a network
# namespace that lives as long as dnsmasq and the machines do.

readonly network=10.99.0

record_process() { printf '%s %s\n' "$2" "$(began "$2")" >"$1"; }

# Prints the id of the process that the file $1 records; fails if it has ended.
recorded_process() {
    local pid start
    read -r pid start 2>/dev/null <"$1" && is_process "$pid" "$start" && echo "$pid"
}

is_running() { recorded_process "$1" >/dev/null; }

has_ended() { ! is_running "$1"; }

kill_recorded() {
    local pid
    pid=$(recorded_process "$1") || return 0
    kill -KILL "$pid" 2>/dev/null || true
    wait_until 30 has_ended "$1" || fail "process $pid does not end."
}

require_up() {
    is_running "$vms/network.pid" || fail "no machines are up in '$vms'. Run 'compose/vm up 1 --image FILE'."
}

network_namespace() { echo "/proc/$(recorded_process "$vms/network.pid")/ns/net"; }

in_network() { nsenter --net="$(network_namespace)" -- "$@"; }

mac_address() { printf '52:54:00:99:00:%02x\n' "$1"; }

start_network() {
    : >"$vms/dhcp-hosts"
    unshare --net bash -ec '
        ip link set lo up
        ip link add br0 type bridge
        ip address add "$1.254/24" dev br0
        ip link set br0 up
        filter=/proc/sys/net/bridge/bridge-nf-call-iptables
        [[ ! -w $filter ]] || echo 0 >"$filter"
        exec dnsmasq --conf-file=/dev/null --user=root --interface=br0 --no-resolv --no-hosts --no-ping \
            --local=/#/ --dhcp-authoritative --dhcp-range="$1.0,static,255.255.255.0,12h" \
            --dhcp-hostsfile="$2/dhcp-hosts" --dhcp-leasefile="$2/dhcp-leases" \
            --pid-file="$2/dnsmasq.pid" --log-facility="$2/dnsmasq.log"
    ' network "$network" "$vms" </dev/null >"$vms/network.log" 2>&1 ||
        skip "cannot create the machines' network: $(tail -n 1 "$vms/network.log")"
    record_process "$vms/network.pid" "$(cat "$vms/dnsmasq.pid")"
}

# connect_machine NAME NUMBER: its port on the bridge, and its lease.
connect_machine() {
    in_network ip tuntap add "tap$2" mode tap
    in_network ip link set "tap$2" master br0 up
    echo "$(mac_address "$2"),$network.$2,$1" >>"$vms/dhcp-hosts"
    kill -HUP "$(recorded_process "$vms/network.pid")"
}
