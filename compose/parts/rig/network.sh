# shellcheck shell=bash
# The bridge and the nodes' links. A node's network namespace outlives its reboots, and so do cuts.

make_bridge() {
    on_bridge ip -batch - <<BATCH
link set lo up
link add br0 address 02:00:0a:63:00:fe type bridge
addr add $network.254/24 dev br0
link set br0 up
BATCH
    on_bridge sh -c 'f=/proc/sys/net/bridge/bridge-nf-call-iptables; [ ! -w $f ] || echo 0 >$f'
}

in_network() {
    local name=$1
    shift
    on_bridge nsenter --net="$stage/$name/net" -- "$@"
}

connect_node() {
    local name=$1 namespace=$stage/$1/net
    on_bridge install -D /dev/null "$namespace"
    on_bridge unshare --net="$namespace" ip link set lo up
    [[ $(on_bridge stat -L -c %i "$namespace") != "$(stat -L -c %i /proc/self/ns/net)" ]] ||
        fail "node '$name' did not get a network namespace of its own."
    on_bridge ip link add "v$name" master br0 up type veth peer name eth0 netns "$namespace"
    in_network "$name" ip addr add "$network.$(number "$name")/24" dev eth0
    in_network "$name" ip link set eth0 up
    # What DHCP would give. Nothing is routed beyond the bridge.
    [[ $(mode) != image ]] || in_network "$name" ip route add default via "$network.254"
}

# set_link NODE up|down
set_link() { on_bridge ip link set "v$1" "$2"; }

# blackhole NODE OTHER add|del
blackhole() {
    blackhole_address "$1" "$network.$(number "$2")" "$3"
    blackhole_address "$2" "$network.$(number "$1")" "$3"
}

# wireguard-go names the link for each packet, which bypasses the route. A false neighbour stops it.
blackhole_address() {
    in_network "$1" ip route "$3" blackhole "$2"
    in_network "$1" ip neighbour replace "$2" dev eth0 lladdr 02:ff:ff:ff:ff:ff nud permanent
    [[ $3 == add ]] || in_network "$1" ip neighbour delete "$2" dev eth0
}
