# shellcheck shell=bash
# Runs commands in a machine. Root's key arrives as a systemd credential, so it works whatever the
# cloud-config says. All commands share one connection: a login takes seconds on an emulated CPU.

readonly boot_limit=600 progress_interval=15

# machine_ssh NAME OPTION... [-- COMMAND]. Paths are relative because a socket's must be short.
machine_ssh() (
    cd "$vms/$1" || exit
    exec nsenter --net="$(network_namespace)" ssh -F /dev/null -l root -i ../.ssh-key -S control \
        -o HostName="$network.$(<number)" -o IdentitiesOnly=yes -o BatchMode=yes -o LogLevel=ERROR \
        -o UserKnownHostsFile=known-hosts -o StrictHostKeyChecking=accept-new -o KexAlgorithms=curve25519-sha256 \
        -o ConnectTimeout=60 -o ServerAliveInterval=3 -o ServerAliveCountMax=20 "$@"
)

is_connected() { machine_ssh "$1" -O check 2>/dev/null; }

disconnect() { machine_ssh "$1" -O exit 2>/dev/null || true; }

# SYN retransmissions back off, so a short probe finds a booting machine sooner than ssh does.
listens() { in_network timeout 1 bash -c ': <>"/dev/tcp/$0/22"' "$network.$(<"$vms/$1/number")" 2>/dev/null; }

try_to_connect() (
    exec 9>"$vms/$1/control.lock"
    flock 9
    is_connected "$1" && return
    rm -f "$vms/$1/control"
    listens "$1" && machine_ssh "$1" -M -N -f </dev/null >"$vms/$1/ssh.log" 2>&1 9>&-
)

# connect NAME [progress]: waits until the shared connection is up.
connect() {
    local start=$SECONDS shown=$SECONDS
    is_running "$vms/$1/pid" && is_connected "$1" && return
    until is_running "$vms/$1/pid" && try_to_connect "$1"; do
        is_running "$vms/$1/pid" ||
            fail "machine '$1' is off. Run 'compose/vm start $1'. $(tail -n 1 "$vms/$1/qemu.log")"
        ((SECONDS - start < boot_limit)) ||
            fail "machine '$1' does not answer on SSH after $boot_limit s. See 'compose/vm console $1'."
        if [[ -n ${2:-} ]] && ((SECONDS - shown >= progress_interval)); then
            say "$1: still booting ($((SECONDS - start)) s)"
            grep -ao 'martlet-initrd: [[:print:]]*' "$vms/$1/console.log" | tail -n 1 >&2 || true
            shown=$SECONDS
        fi
        sleep 0.5
    done
}

# Exits with the command's code, or with 255 if the connection ends first, as in a reboot.
run_in() {
    local command
    connect "$1"
    printf -v command '%q ' "${@:2}"
    # If the shared connection turns out to be from before a reboot, ssh makes one of its own.
    machine_ssh "$1" -T -o ConnectionAttempts=100 -- "$command"
}

open_shell() {
    connect "$1" progress
    machine_ssh "$1" -t -- runuser --login core
}
