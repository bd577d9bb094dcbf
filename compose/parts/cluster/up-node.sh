# shellcheck shell=bash
# The rig node on which compose/up runs units for root. FOLDER is the state directory of compose/up.
#
# The node boots the image, so it has podman, and runs martlet-update and martlet-provision itself.
# Its scheduler is started by compose/up in this host's network, where the store is.

# node_rig FOLDER VERB …
node_rig() { MARTLET_RIG=$1/rig "$root/compose/rig" "${@:2}"; }

rig_of() { printf 'MARTLET_RIG=%q %q\n' "$1/rig" "$root/compose/rig"; }

has_node() { [[ -f $1/rig/holder ]]; }

has_image_node() { [[ $(cat "$1/rig/mode" 2>/dev/null) == image ]]; }

# Its units end with it.
stop_node() { ! has_node "$1" || node_rig "$1" down; }

# Whether this host's kernel and processor allow a node with containers. Says why not.
can_boot_image() {
    [[ $(uname -m) == x86_64 ]] || { say "the image is for x86-64 only." && return 1; }
    "$root/compose/rig" ready --image
}

# Starts the node, or gives a running one the present programs. Without the image, the node runs on an
# overlay of this host's root, and has no podman. Returns $skipped if this host can run no node.
start_node() {
    local folder=$1 why
    if node_rig "$folder" list >/dev/null 2>&1; then
        node_rig "$folder" exec n1 true 2>/dev/null || node_rig "$folder" start n1 || return
        replace_programs "$folder" || say "the node may still run the old binaries; './compose/down' removes it"
        return 0
    fi
    install_packages rig
    if [[ ${MARTLET_UP:-} != host ]]; then
        if why=$(can_boot_image 2>&1); then
            say "building the image, and starting a node for units and containers"
            start_image_node "$folder" 2>"$folder/node.log" ||
                fail "cannot start the node: $(tail -n 1 "$folder/node.log") (see '$folder/node.log')"
            return 0
        fi
        say "containers are not available on this host: ${why#rig: skipped: }"
    fi
    node_rig "$folder" up 1 "$binaries/martlet-scheduler"
}

# The files that make the image a part of this cluster instead of a cluster of its own.
make_node_overlay() {
    local folder=$1 etc=$1/overlay/etc unit
    rm -rf "$folder/overlay"
    mkdir -p "$etc/systemd/system"
    for unit in martlet-store{@.service,.socket} martlet-discovery.{service,socket} martlet-scheduler.service; do
        ln -s /dev/null "$etc/systemd/system/$unit"
    done
    # The store knows the machine by its id: the same as on an overlay node, and after every start.
    printf '%s' "n1$(realpath -m "$folder/rig")" | md5sum | cut -c1-32 >"$etc/machine-id"
    # For 'rig visit n1 podman pull'.
    [[ ! -e /etc/resolv.conf ]] || cp -L /etc/resolv.conf "$etc/"
}

start_image_node() {
    local folder=$1
    make_node_overlay "$folder" &&
        "$root/compose/image" --fast --version 0.up --overlay "$folder/overlay" >&2 &&
        node_rig "$folder" up 1 --image "$state/image/martlet-0.up.raw" &&
        import_busybox "$folder"
}

# A container image that needs no registry: Debian's busybox-static as localhost/busybox.
import_busybox() (
    download_busybox() { apt-get -qq download busybox-static >&2; }
    cd "$1/overlay" && { download_busybox || { update_package_lists && download_busybox; }; } &&
        dpkg-deb --fsys-tarfile busybox-static_*.deb |
        node_rig "$1" exec n1 podman import --quiet --change 'ENV PATH=/bin:/usr/bin' - localhost/busybox >&2
)

replace_programs() {
    local folder=$1 package
    if ! has_image_node "$folder"; then
        node_rig "$folder" exec n1 sh -c 'cat >"$1.new" && chmod 755 "$1.new" && mv "$1.new" "$1"' sh \
            /usr/bin/martlet-scheduler <"$binaries/martlet-scheduler"
        return
    fi
    # The root is read-only, so the new binary is mounted over the old one.
    package=$("$root/compose/package") &&
        dpkg-deb --fsys-tarfile "$package" | tar -xO ./usr/bin/martlet |
        node_rig "$folder" exec n1 sh -ec '
            ! mountpoint -q /usr/bin/martlet || umount --lazy /usr/bin/martlet
            rm -f /opt/martlet && cat >/opt/martlet && chmod 755 /opt/martlet
            mount --bind /opt/martlet /usr/bin/martlet
            systemctl try-restart martlet-update.service martlet-provision.service'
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
UNIT
    cat <<TEXT
  martlet unit start $(printf %q "$1/hello.service")    # a container, on the node n1
  export MARTLET_RIG=$(printf %q "$1/rig")
  compose/rig outside curl http://10.99.0.1:8080/
  compose/rig visit n1 podman pull IMAGE    # the node has no route out: pull through this host's network
  compose/rig exec n1 martlet update status
TEXT
}
