# shellcheck shell=bash
# Runs the other daemons of compose/up like the store members: under the systemd user manager, or under
# parts/cluster/supervise. FOLDER/NAME has the same files as a member's directory.

up_unit() { echo "martlet-$1-up.service"; }

is_unit_daemon() { has_user_manager && systemctl --user --quiet is-active "$(up_unit "$1")"; }

# is_daemon FOLDER NAME
is_daemon() { recorded "$1/$2/pid" || is_unit_daemon "$2"; }

runs_current_daemon() {
    [[ $(cat "$1/$2/binary" 2>/dev/null) == "$(checksum "$binaries/martlet-$2")" ]]
}

# start_daemon FOLDER NAME KIND FLAG…: KIND is "unit" or "process".
start_daemon() {
    local folder=$1 name=$2 kind=$3 place=$1/$2
    shift 3
    local command=("$binaries/martlet-$name" "$@")
    # The scheduler must run next to the systemd that it controls.
    [[ $name != scheduler || $kind == unit ]] || ! has_node "$folder" ||
        command=(env "MARTLET_RIG=$folder/rig" "$root/compose/rig" visit n1 "martlet-$name" "$@")
    mkdir -p "$place"
    # Rotate the log, so that waiting for a startup line does not match an old one.
    [[ ! -f $place/log ]] || mv "$place/log" "$place/log.old"
    checksum "$binaries/martlet-$name" >"$place/binary"
    if [[ $kind == unit ]]; then
        systemctl --user reset-failed "$(up_unit "$name")" 2>/dev/null || true
        systemd-run --user --quiet --collect --unit="$(up_unit "$name")" --description="Martlet $name" \
            --property=Type=notify --property=WatchdogSec=10s --property=Restart=always \
            --property=RestartSec=500ms --property=RestartPreventExitStatus=2 \
            --property=StandardError="append:$place/log" -- "${command[@]}" ||
            fail "the systemd user manager cannot start martlet-$name: see '$place/log'."
    else
        setsid "$root/compose/parts/cluster/supervise" "$place" "${command[@]}" </dev/null >>"$place/log" 2>&1 &
        wait_until 5 test -s "$place/member" || fail "cannot start martlet-$name: see '$place/log'."
    fi
}

stop_daemon() {
    ! is_unit_daemon "$2" || systemctl --user stop "$(up_unit "$2")" 2>/dev/null || true
    stop_supervised "$1/$2" "martlet-$2"
}

# store_flags FOLDER FIRST-CLIENT-PORT: sets the array $store.
store_flags() {
    mapfile -t store < <(certificate_flags "$1" "$(host_name)")
    store+=(--store "$(client_addresses "$2")")
}

host_name() { uname -n | cut -d. -f1; }

# For the cluster in folder $1, whose first client port is $2, as kind $3.
start_discovery() {
    local store
    store_flags "$1" "$2"
    start_daemon "$1" discovery "$3" "${store[@]}" --anonymous read-write \
        --socket "$1/discovery/discovery.sock" --attach-socket "$1/discovery/attach.sock"
}

# Installs podman if this user may become root.
install_podman() {
    if ((EUID == 0)) || { have sudo && sudo -v; }; then install_packages podman; fi
}

# Root's units run on a node of the rig. Those of other users run in their own systemd, if they have one;
# so do root's with MARTLET_UP=host, or if they already did. A node of the image runs its own scheduler.
start_scheduler() {
    local store why code=0 listen=(--listen "127.0.0.1:$(scheduler_port "$2")")
    store_flags "$1" "$2"
    if [[ $3 == unit ]] && ! has_node "$1" && [[ $EUID != 0 || ${MARTLET_UP:-} == host || -d $1/scheduler/units ]]; then
        have podman || [[ ${MARTLET_UP:-} == host ]] || install_podman
        start_daemon "$1" scheduler "$3" "${store[@]}" "${listen[@]}" --user --data "$1/scheduler/units"
        have podman || say "units run in your systemd user manager; containers need podman, which is not installed"
        return
    fi
    if [[ ${MARTLET_UP:-} == process ]]; then
        why="MARTLET_UP=process is set"
    elif ((EUID != 0)); then
        why="you have no systemd user manager, and starting a node needs root. Run 'sudo ./compose/up'."
    else
        (start_node "$1" "$2") || code=$?
        if ((code == 0)); then
            has_image_node "$1" || start_daemon "$1" scheduler process --store "$(client_addresses "$2")" \
                --cert-file /etc/martlet/pki/machine.crt --key-file /etc/martlet/pki/machine.key \
                --ca-file /etc/martlet/pki/ca.crt "${listen[@]}" --machine n1
            say "units run on the node n1; to list them, run '$(rig_of "$1") exec n1 systemctl'"
            return
        fi
        stop_node "$1"
        ((code == skipped)) || fail "units and containers are not available. The store keeps running." \
            "Run './compose/up' again, or 'MARTLET_UP=process ./compose/up' to do without them."
        why="this host cannot run a node"
    fi
    say "martlet-scheduler runs no units and no containers here: $why"
    start_daemon "$1" scheduler "$3" "${store[@]}" "${listen[@]}" --no-units --data "$1/scheduler/data"
}

# These two must not act on this host's own /etc/martlet, hence the empty config.
start_update() {
    local store
    store_flags "$1" "$2"
    start_daemon "$1" update "$3" --config /dev/null "${store[@]}" --socket "$1/update/update.sock" \
        --listen "127.0.0.1:$(($2 - 3))"
}

start_provision() { start_daemon "$1" provision "$3" --config /dev/null; }

start_update-server() {
    local store
    store_flags "$1" "$2"
    start_daemon "$1" update-server "$3" --config /dev/null "${store[@]}" \
        --listen "127.0.0.1:$(($2 - 2))" --dashboard "127.0.0.1:$(($2 - 1))" --packages "$1/update-server/packages"
}

has_spoken_of_keys() { grep -qs "serving the etcd API" "$1/discovery/log"; }

# Where it serves the keys API; another program may have the usual ports.
keys_address() {
    wait_until 5 has_spoken_of_keys "$1" || return 1
    grep -o 'serving the etcd API on .*' "$1/discovery/log" | grep -o -m 1 '127\.0\.0\.1:[0-9]*' | head -n 1
}
