# shellcheck shell=bash
# The rig's limits and the files in its folder, $rig:
#   holder              process id and start time of the holder
#   mode                host, root or image
#   tree                mode root: the path of the Debian tree
#   .disk/              mode image: the image's ESP and slots, from which nodes are copied
#   stage/              a tmpfs that only the rig's processes see: overlays, network namespaces
#   NAME/number         the last part of the node's address
#   NAME/supervisor     process id and start time of its supervisor, which lives across reboots
#   NAME/pid            the same of its systemd
#   NAME/started        this host's uptime when that systemd started
#   NAME/off            exists while the node must not boot again
#   NAME/console.log    its console
#   NAME/boots.log      what its supervisor did
#   NAME/state/         /var/lib/martlet; in mode image /var, the state partition
#   NAME/efi/, NAME/slot-a, NAME/slot-b    mode image: its ESP and root slots; slot-a is a hard link until it boots slot b

# The nodes share a /24 with the bridge, which is at .254.
readonly most_nodes=253
# In seconds. A node of the image may wait for other machines, so it is given less time to finish
# starting, and need not finish.
readonly boot_limit=30 image_startup_limit=5 stop_limit=10
readonly network=10.99.0
stage=$rig/stage

mode() { cat "$rig/mode"; }

number() { cat "$rig/$1/number"; }

nodes() {
    local file
    for file in "$rig"/*/number; do
        [[ ! -f $file ]] || { file=${file%/number} && echo "${file##*/}"; }
    done | sort -V
}

# Prints the process id recorded in file $1; fails when that process has ended.
live_pid() {
    local pid start
    read -r pid start 2>/dev/null <"$1" && is_process "$pid" "$start" && printf '%s\n' "$pid"
}

is_alive() { live_pid "$1" >/dev/null; }

has_ended() { ! is_alive "$1"; }

# Sets $identity to this shell's process id and start time as the host sees them. The rig's processes have PID
# namespaces of their own, but /proc is still the host's.
find_identity() {
    local pid
    read -r pid _ </proc/self/stat
    identity="$pid $(began "$pid")"
}

# The rig's cgroup in the cgroup2 hierarchy, which may be mounted beside those of version 1.
rig_cgroup() {
    local place
    for place in /sys/fs/cgroup/unified /sys/fs/cgroup; do
        [[ -w $place/cgroup.procs ]] || continue
        printf '%s/martlet-rig-%s\n' "$place" "$(printf '%s' "$rig" | cksum | cut -d' ' -f1)"
        return 0
    done
}

# Fails while a process is left in cgroup $1 or below it.
remove_cgroup() {
    find "$1" -depth -type d -exec rmdir {} + 2>/dev/null
    [[ ! -d $1 ]]
}

# Runs a command without the capabilities that change the kernel which all nodes share.
confined=(setpriv --bounding-set '-sys_time,-sys_module,-sys_rawio,-syslog' --)
