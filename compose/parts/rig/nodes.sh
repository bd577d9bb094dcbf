# shellcheck shell=bash
# Starting, entering and stopping nodes. A node is on for as long as its supervisor lives.

# timeout, without a limit, forks into the PID namespace and forwards signals. nsenter must not do the
# fork: it stops when its child does, as all do during shutdown, and the node could then never end.
in_node=(--mount --pid --uts --ipc --no-fork -- /usr/bin/timeout --foreground 0
    /usr/bin/env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin HOME=/root LANG=C.UTF-8)

require_node() {
    require_up
    [[ -n ${1:-} ]] || misuse "which node? Run 'compose/rig list'."
    [[ -f $rig/$1/number ]] || fail "there is no node '$1'. Run 'compose/rig list'."
}

is_off() { has_ended "$rig/$1/supervisor"; }

list() {
    local name
    for name in $(nodes); do
        printf '%s\t%s.%s\t%s\n' "$name" "$network" "$(number "$name")" "$(is_off "$name" && echo off || echo on)"
    done
}

# Starts the supervisor of node $1, which outlives this script.
launch() {
    local name=$1 other octet
    rm -f "$rig/$name"/{supervisor,pid,off}
    # This loop starts no process, because every node's launch runs it over all nodes.
    for other in $(nodes); do
        read -r octet <"$rig/$other/number"
        echo "$network.$octet $other"
    done >"$rig/hosts.$$"
    mv "$rig/hosts.$$" "$rig/hosts"
    in_holder setsid --fork "$root/compose/parts/rig/supervisor" "$rig" "$name" \
        </dev/null >>"$rig/$name/boots.log" 2>&1
    wait_until "$boot_limit" test -s "$rig/$name/supervisor" || fail "node '$name' did not start: $(last_words "$name")"
}

last_words() { tail -q -n 1 "$rig/$1"/{console,boots}.log 2>/dev/null | tr '\n' ' '; }

# Starts nodes and waits until their systemd has started everything.
boot() {
    local name deadline
    for name in "$@"; do launch "$name"; done
    for name in "$@"; do await_systemd "$name"; done
    deadline=$((SECONDS + image_startup_limit))
    for name in "$@"; do
        if [[ $(mode) == image ]]; then
            await_startup "$name" $((deadline > SECONDS ? deadline - SECONDS : 1)) ||
                say "rig: node '$name' is still starting; 'compose/rig exec $name systemctl list-jobs' shows what waits"
        else
            await_startup "$name" "$boot_limit" || fail "node '$name' is still starting after $boot_limit s."
        fi
    done
}

# await_startup NODE SECONDS: lists the units that failed, which are no failure of the rig.
await_startup() {
    local verdict
    verdict=$(enter "$1" timeout "$2" systemctl is-system-running --wait 2>/dev/null) || true
    [[ $verdict != running ]] || return 0
    (enter "$1" systemctl --no-pager --plain --no-legend --failed) >&2 || true
    [[ $verdict == degraded ]]
}

# Waits until the systemd of node $1 listens, also across a reboot; sets $pid to its process id.
await_systemd() {
    wait_until "$boot_limit" systemd_listens "$1" ||
        fail "node '$1': systemd does not answer after $boot_limit s: see '$rig/$1/console.log'."
}

systemd_listens() {
    local files
    pid=$(live_pid "$rig/$1/pid") && files=/proc/$pid/root && [[ -S $files/run/systemd/private ]] && return
    ! is_off "$1" || fail "node '$1' is off ($(last_words "$1" | sed 's/ $//')). Run 'compose/rig start $1'."
    return 1
}

enter() {
    local pid
    await_systemd "$1"
    shift
    "${confined[@]}" nsenter -t "$pid" --net --cgroup "${in_node[@]}" TERM=dumb "$@"
}

# Runs a command that sees the node's files and systemd, but stays in this host's network.
visit() {
    local pid
    await_systemd "$1"
    shift
    exec "${confined[@]}" nsenter -t "$pid" "${in_node[@]}" "$@"
}

start() {
    is_off "$1" || fail "node '$1' is running already."
    boot "$1"
}

# Sends signal $2 to the systemd of node $1, if there is one; succeeds once the node is off.
signal_until_off() {
    local pid
    ! is_off "$1" || return 0
    if pid=$(live_pid "$rig/$1/pid") && [[ $pid != "${signalled:-}" ]]; then
        kill -s "$2" "$pid" 2>/dev/null && signalled=$pid
    fi
    return 1
}

# The units are frozen first, because in a power cut no process sees another one die.
crash() {
    local signalled="" freezer
    touch "$rig/$1/off"
    for freezer in "$(rig_cgroup)/$1"/*.slice/cgroup.freeze; do
        echo 1 2>/dev/null >"$freezer" || true
    done
    wait_until "$stop_limit" signal_until_off "$1" KILL || fail "node '$1' does not die."
}

poweroff() {
    local signalled=""
    touch "$rig/$1/off"
    wait_until "$stop_limit" signal_until_off "$1" RTMIN+4 && return
    say "rig: node '$1' did not stop within $stop_limit s: killing it"
    crash "$1"
}

measure() {
    local name=$1 begun pid
    poweroff "$name"
    begun=$(uptime_now)
    launch "$name"
    enter "$name" timeout "$boot_limit" sh -c 'until timeout 1 martlet status >/dev/null 2>&1; do sleep 0.02; done' ||
        fail "'martlet status' does not answer on node '$name' after $boot_limit s."
    awk -v begun="$begun" -v systemd="$(cat "$rig/$name/started")" -v now="$(uptime_now)" 'BEGIN {
        printf "power on to systemd: %.2f s\nsystemd to martlet status: %.2f s\n", systemd - begun, now - systemd }'
}
