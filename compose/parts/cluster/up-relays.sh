# shellcheck shell=bash
# Connects the node of compose/up, which has a network namespace of its own, with this host.
#
# Both have the store and the node's scheduler at the same ports of their loopback, so the addresses in the
# cluster's records are right on both. FOLDER/relays/NAME has the same files as a member's directory.

readonly node_address=10.99.0.1
# slirp4netns answers DNS here, from this host's name servers.
readonly uplink_dns=10.0.2.3

# scheduler_port FIRST-CLIENT-PORT
scheduler_port() { echo $(($1 - 5)); }

# start_helper FOLDER NAME COMMAND …: the command has this host's network namespace as descriptor 8, and the
# node's as 9. That one outlives the node's reboots.
start_helper() {
    local place=$1/relays/$2 pid
    read -r pid _ <"$1/rig/n1/pid"
    mkdir -p "$place"
    setsid "$root/compose/parts/cluster/supervise" "$place" "${@:3}" </dev/null >>"$place/log" 2>&1 \
        8</proc/self/ns/net 9<"/proc/$pid/ns/net" &
    wait_until 5 test -s "$place/member" || fail "cannot start the relay '$2': see '$place/log'."
}

# start_relay FOLDER NAME in|out PORT HOST TARGET-PORT: "in" listens on this host's loopback and connects in
# the node, and "out" does the opposite. Each connection is a process, which changes the namespace.
start_relay() {
    local listener=8 target=9
    [[ $3 == in ]] || listener=9 target=8
    start_helper "$1" "$2" nsenter --net=/proc/self/fd/$listener \
        socat "TCP4-LISTEN:$4,bind=127.0.0.1,reuseaddr,fork,nodelay,backlog=256" \
        "EXEC:'nsenter --net=/proc/self/fd/$target socat FD:0,shut-down TCP4:$5:$6,nodelay',nofork"
    echo "$4" >"$1/relays/$2/port"
}

# relay_port FOLDER NAME
relay_port() { cat "$1/relays/$2/port"; }

# relay_ingress FOLDER NAME PORT OTHER-PORT: OTHER-PORT is used if another program has PORT on this host.
relay_ingress() {
    local port=$3
    ! port_answers "$port" || port=$4
    require_free_port "the node's port $3" "$port"
    start_relay "$1" "$2" in "$port" "$node_address" "$3"
}

# start_relays FOLDER FIRST-CLIENT-PORT: replaces the listeners. Open connections stay.
start_relays() {
    local folder=$1 i port
    stop_relays "$folder"
    for i in 1 2 3; do
        port=$(client_port "$i" "$2")
        start_relay "$folder" "m$i" out "$port" 127.0.0.1 "$port"
    done
    port=$(scheduler_port "$2")
    require_free_port "the node's scheduler" "$port"
    start_relay "$folder" scheduler in "$port" 127.0.0.1 "$port"
    relay_ingress "$folder" http 80 $(($2 + 3))
    relay_ingress "$folder" https 443 $(($2 + 4))
}

stop_relays() {
    local place
    for place in "$1"/relays/*; do stop_supervised "$place" "the relay '${place##*/}'"; done
}

# Makes the rig's bridge a router. Without an uplink, it refuses connections instead of dropping them.
configure_router() {
    node_rig "$1" outside sh -ec '
        echo 1 >/proc/sys/net/ipv4/ip_forward
        ip route replace prohibit default metric 1000
        nft -f -' <<'RULES'
table ip uplink
delete table ip uplink
table ip uplink {
    chain postrouting { type nat hook postrouting priority 100; oifname "uplink" masquerade; }
}
RULES
}

# Gives the node a route out. Its connections become those of a process, so this host's network is not changed.
start_uplink() {
    local holder
    install_packages online
    read -r holder _ <"$1/rig/holder"
    start_helper "$1" uplink slirp4netns --configure --disable-host-loopback --netns-type=path \
        "/proc/$holder/ns/net" uplink
    wait_until 10 has_uplink "$1" || fail "cannot give the node a route out: see '$1/relays/uplink/log'."
}

has_uplink() { [[ $(node_rig "$1" outside ip route show default) == *uplink* ]]; }
