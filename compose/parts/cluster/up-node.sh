# shellcheck shell=bash
# The rig node on which compose/up runs units for root. FOLDER is the state directory of compose/up.
#
# The node boots the image and runs all of its daemons but the store, which it reaches through up-relays.sh.
# FOLDER/node-state has its state partition, with volumes and images, while there is no node.
# Without the image, it runs only a scheduler, which compose/up starts in this host's network.

# The seconds that a node may take to join the cluster.
readonly join_limit=120

# node_rig FOLDER VERB …
node_rig() { MARTLET_RIG=$1/rig "$root/compose/rig" "${@:2}"; }

rig_of() { printf 'MARTLET_RIG=%q %q\n' "$1/rig" "$root/compose/rig"; }

has_node() { [[ -f $1/rig/holder ]]; }

has_image_node() { [[ $(cat "$1/rig/mode" 2>/dev/null) == image ]]; }

is_node_up() { node_rig "$1" list >/dev/null 2>&1; }

# Its units end with it. The store remembers its volumes and images, so they must stay too.
stop_node() {
    stop_relays "$1"
    has_node "$1" || return 0
    if has_image_node "$1" && [[ -d $1/rig/n1/state && ! -e $1/node-state ]]; then
        ! is_node_up "$1" || node_rig "$1" poweroff n1
        mv "$1/rig/n1/state" "$1/node-state"
    fi
    node_rig "$1" down
}

# Whether this host's kernel and processor allow a node with containers. Says why not.
can_boot_image() {
    [[ $(uname -m) == x86_64 ]] || { say "the image is for x86-64 only." && return 1; }
    "$root/compose/rig" ready --image
}

# start_node FOLDER FIRST-CLIENT-PORT: starts the node, or gives a running one the present programs. Without the
# image, the node runs on an overlay of this host's root, and has no podman. Returns $skipped if this host can
# run no node.
start_node() {
    local folder=$1
    if is_node_up "$folder"; then
        node_rig "$folder" exec n1 true 2>/dev/null || node_rig "$folder" start n1 || return
        replace_programs "$folder" || say "the node may still run the old binaries: see '$folder/node.log'"
    else
        stop_node "$folder" && create_node "$@" || return
    fi
    give_node_certificates "$folder" || return
    ! has_image_node "$folder" || join_node "$@"
}

create_node() {
    local folder=$1 why
    install_packages rig
    if [[ ${MARTLET_UP:-} != host ]]; then
        if why=$(can_boot_image 2>&1); then
            say "building the image, and starting a node for units and containers"
            start_image_node "$@" 2>"$folder/node.log" ||
                fail "cannot start the node: $(tail -n 1 "$folder/node.log") (see '$folder/node.log')"
            return 0
        fi
        say "containers are not available on this host: ${why#rig: skipped: }"
    fi
    node_rig "$folder" up 1 "$binaries/martlet-scheduler"
}

# The files that make the image a part of this cluster instead of a cluster of its own.
make_node_overlay() {
    local folder=$1 port=$2 etc=$1/overlay/etc unit
    rm -rf "$folder/overlay"
    mkdir -p "$etc/systemd/system" "$etc/martlet"
    for unit in martlet-store{@.service,.socket}; do ln -s /dev/null "$etc/systemd/system/$unit"; done
    printf '%s\n' "store = $(client_addresses "$port")" "ca-file = /etc/martlet/pki/ca.crt" \
        "cert-file = /etc/martlet/pki/machine.crt" "key-file = /etc/martlet/pki/machine.key" \
        >"$etc/martlet/cluster.conf"
    echo "listen = 127.0.0.1:$(scheduler_port "$port")" >"$etc/martlet/scheduler.conf"
    echo "dns-upstream = $uplink_dns:53" >"$etc/martlet/discovery.conf"
    printf '%s = yes\n' container-network firewall >"$etc/martlet/network.conf"
    # The store knows the machine by its id: the same as on an overlay node, and after every start.
    printf '%s' "n1$(realpath -m "$folder/rig")" | md5sum | cut -c1-32 >"$etc/machine-id"
    # This host's name servers are for 'rig visit n1 podman pull'.
    { echo "nameserver 127.0.0.1" && grep -s ^nameserver /etc/resolv.conf; } >"$etc/resolv.conf"
    chmod -R a+rX "$etc"
}

start_image_node() {
    local folder=$1
    make_node_overlay "$@" &&
        "$root/compose/image" --fast --version 0.up --overlay "$folder/overlay" >&2 &&
        node_rig "$folder" up 1 --image "$state/image/martlet-0.up.raw" &&
        restore_node_state "$folder" &&
        import_busybox "$folder"
}

# The node has no relays yet, so the cluster has not seen its empty disk.
restore_node_state() {
    [[ -d $1/node-state ]] || return 0
    node_rig "$1" crash n1 && rm -rf --one-file-system "$1/rig/n1/state" &&
        mv "$1/node-state" "$1/rig/n1/state" && node_rig "$1" start n1
}

# $online is set by the option --online.
join_node() {
    install_packages rig
    start_relays "$@"
    configure_router "$1" || return
    [[ -z $online ]] || start_uplink "$1"
    wait_until "$join_limit" has_joined "$@" ||
        fail "the node has not joined after $join_limit s: $(node_rig "$1" exec n1 journalctl -qn 1 -u 'martlet-*')"
}

has_joined() {
    "$binaries/martlet" machine shell n1 -- true </dev/null &>/dev/null &&
        node_rig "$1" exec n1 test -e /etc/containers/containers.conf.d/60-martlet-network.conf
}

# Prints the folder with Debian's package busybox-static. Needs cache.sh.
busybox_package() {
    cached busybox sh -ec 'cd "$0"
        apt-get -qq download busybox-static || { apt-get -qq update && apt-get -qq download busybox-static; }'
}

# A container image that needs no registry: Debian's busybox-static as localhost/busybox.
import_busybox() {
    local downloaded
    ! node_rig "$1" exec n1 podman image exists localhost/busybox || return 0
    downloaded=$(busybox_package) &&
        dpkg-deb --fsys-tarfile "$downloaded"/busybox-static_*.deb |
        node_rig "$1" exec n1 podman import --quiet --change 'ENV PATH=/bin:/usr/bin' - localhost/busybox >&2
}

replace_programs() {
    local folder=$1 package
    if ! has_image_node "$folder"; then
        node_rig "$folder" exec n1 sh -c 'cat >"$1.new" && chmod 755 "$1.new" && mv "$1.new" "$1"' sh \
            /usr/bin/martlet-scheduler <"$binaries/martlet-scheduler"
        return
    fi
    # The root is read-only, so the new binary is mounted over the old one.
    package=$("$root/compose/package" 2>"$folder/node.log") &&
        dpkg-deb --fsys-tarfile "$package" | tar -xO ./usr/bin/martlet |
        node_rig "$folder" exec n1 sh -ec '
            cat >/opt/martlet.new && test -s /opt/martlet.new && chmod 755 /opt/martlet.new
            [ "$(cksum </opt/martlet.new)" != "$(cksum </usr/bin/martlet)" ] || exec rm /opt/martlet.new
            echo "node n1: restarting its daemons with the new binary" >&2
            ! mountpoint -q /usr/bin/martlet || umount --lazy /usr/bin/martlet
            mv /opt/martlet.new /opt/martlet
            mount --bind /opt/martlet /usr/bin/martlet
            systemctl try-restart martlet-update.service martlet-provision.service martlet-scheduler.service \
                "martlet-discovery*.service"'
}

# Writes a unit that runs a container, and prints how to try it.
print_container_example() {
    cat >"$1/hello.service" <<'UNIT'
[Unit]
Description=A web server in a container

[Service]
ExecStart=/usr/bin/podman run --name hello --replace --rm --init --publish 8080:8080 localhost/busybox \
    busybox sh -c "echo hello from a container >/index.html && exec busybox httpd -f -p 8080 -h /"
ExecStop=/usr/bin/podman stop --ignore hello
SuccessExitStatus=143

[X-Martlet]
Public=8080
UNIT
    cat <<TEXT
  martlet unit start $(printf %q "$1/hello.service")    # a container, on the node n1
  compose/rig outside curl http://10.99.0.1:8080/
  compose/rig exec n1 martlet update status

The node serves domains, such as shop.localhost, on 127.0.0.1:$(relay_port "$1" http) (HTTP) and 127.0.0.1:$(relay_port "$1" https) (HTTPS).
TEXT
    [[ -n $online ]] || cat <<TEXT
It has no route out. To pull public images, run './compose/up --online', or pull one through this host:
  compose/rig visit n1 podman pull IMAGE
TEXT
}
