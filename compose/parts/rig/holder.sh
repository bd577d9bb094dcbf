# shellcheck shell=bash
# The holder process, which owns the namespaces of the whole rig, and what it needs of the host.

require_host() {
    local program
    for program in unshare nsenter setpriv ip mount pivot_root; do
        have "$program" || skip "'$program' is missing. Run 'apt-get install iproute2 util-linux'."
    done
    [[ -n $(rig_cgroup) ]] || skip "there is no writable cgroup2 hierarchy under /sys/fs/cgroup."
    unshare --mount --net --uts --ipc --cgroup --pid --fork --propagation private \
        mount -t tmpfs none /mnt 2>/dev/null ||
        skip "this kernel or container does not let root make namespaces and mount in them."
    [[ ${1:-host} == host ]] || return 0
    for program in dbus-daemon /lib/systemd/systemd; do
        have "$program" || skip "'$program' is missing. Run 'apt-get install systemd dbus'."
    done
    ! mountpoint -q /usr || skip "'/usr' is a mount of its own here; the nodes overlay '/' only."
}

# Checks the kernel's limits that $1 nodes share. The rig does not change this host's settings.
require_room() {
    require_setting "$1" fs.inotify.max_user_instances $((8 * $1))
    require_setting "$1" kernel.pid_max $((128 * $1))
    # One table holds the neighbours of all network namespaces.
    require_setting "$1" net.ipv4.neigh.default.gc_thresh3 $(($1 * $1))
}

# require_setting NODES NAME MINIMUM: passes if the setting cannot be read, as in a container.
require_setting() {
    local value
    read -r value 2>/dev/null <"/proc/sys/${2//./\/}" || return 0
    ((value >= $3)) || skip "'$2' is $value, which is too low for $1 nodes. Run 'sysctl -w $2=$3'."
}

is_up() { is_alive "$rig/holder"; }

require_up() { is_up || fail "no rig is up in '$rig'. Run 'compose/rig up 3'."; }

# Runs a command with the rig's mounts and on its bridge, in the present directory.
on_bridge() {
    local pid
    read -r pid _ <"$rig/holder"
    nsenter -t "$pid" --mount --net --wdns="$PWD" -- "$@"
}

# The same, as a process that dies with the holder.
in_holder() {
    local pid
    read -r pid _ <"$rig/holder"
    nsenter -t "$pid" --mount --net --pid -- "$@"
}

# The holder is PID 1 of the rig, and only reaps orphans.
start_holder() {
    setsid unshare --mount --net --pid --fork --kill-child --propagation private \
        bash -c 'cd /
            read -r pid _ </proc/self/stat
            echo "$pid" >"$1/holder.new"
            while :; do
                sleep 3600 &
                wait $!
            done' holder "$rig" </dev/null >"$rig/holder.log" 2>&1 &
    wait_until 5 test -s "$rig/holder.new" || fail "the holder did not start: see '$rig/holder.log'."
    local pid
    pid=$(cat "$rig/holder.new")
    printf '%s %s\n' "$pid" "$(began "$pid")" >"$rig/holder"
    rm "$rig/holder.new"
    mkdir -p "$stage"
    on_bridge mount -t tmpfs -o mode=755 stage "$stage"
    make_cgroup
}

# Resource limits work only where the controllers are in cgroup2; elsewhere they have no effect.
make_cgroup() {
    local group controller
    group=$(rig_cgroup)
    mkdir -p "$group"
    for controller in $(<"$group/cgroup.controllers"); do
        echo "+$controller" 2>/dev/null >"$group/cgroup.subtree_control" || true
    done
}

# No node's name begins with a dot.
meter() {
    local group
    [[ ${1:-} =~ ^[1-9][0-9]*$ ]] || misuse "'meter' needs a process id. Run 'compose/rig --help'."
    group=$(rig_cgroup)
    [[ -n $group ]] || skip "there is no writable cgroup2 hierarchy under /sys/fs/cgroup."
    mkdir -p "$group/.metered"
    echo "$1" >"$group/.metered/cgroup.procs" || fail "cannot move process $1 into '$group'."
}

# A cgroup keeps the time of the cgroups that were removed from it.
cpu() {
    local microseconds=0
    read -r _ microseconds 2>/dev/null <"$(rig_cgroup)/cpu.stat" || true
    echo $((microseconds / 1000))
}

down() {
    local pid group limit node
    [[ -e $rig/holder.log || -e $rig/mode || -z $(ls -A "$rig" 2>/dev/null) ]] ||
        fail "'$rig' holds files that are not a rig's. Set MARTLET_RIG to a new folder."
    # The holder ends only after the kernel has unmounted every node's file systems.
    limit=$((stop_limit + 3 * $(nodes | wc -l)))
    if pid=$(live_pid "$rig/holder"); then
        kill -KILL "$pid"
        wait_until "$limit" has_ended "$rig/holder" || fail "the holder (process $pid) does not die."
    fi
    group=$(rig_cgroup)
    if [[ -n $group && -d $group ]]; then
        for node in "$group"/*/; do
            wait_until "$limit" remove_cgroup "$node" || say "rig: '$node' is still in use"
        done
        # It stays while a metered process runs.
        remove_cgroup "$group" || true
    fi
    [[ -d $rig ]] || return 0
    detach_slots
    rm -rf --one-file-system "$rig"
}
