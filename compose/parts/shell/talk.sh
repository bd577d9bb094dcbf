# shellcheck shell=bash
# Output and process helpers for the scripts of compose/: progress goes to stderr, results to stdout.
# Every script sources this first. Sets $root (the repository) and $state (the state directory).

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../../.." && pwd)
state=${MARTLET_STATE:-$root/.martlet}

# The exit codes of these scripts, and that of a member that must not be restarted.
readonly failed=1 misused=2 skipped=77
readonly dismissed=4

say() { printf '%s\n' "$*" >&2; }

# Ends the script: what failed, on what, why, and what to do.
fail() {
    say "${0##*/}: $*"
    exit "$failed"
}

misuse() {
    say "${0##*/}: $*"
    exit "$misused"
}

# Ends the script with the code that `compose/check` lists as skipped.
skip() {
    say "${0##*/}: skipped: $*"
    exit "$skipped"
}

have() { command -v "$1" >/dev/null 2>&1; }

# Seconds since the machine started, with hundredths; for measuring what was done.
uptime_now() {
    local now
    read -r now _ </proc/uptime
    printf '%s\n' "$now"
}

seconds_since() { awk -v a="$1" -v b="$(uptime_now)" 'BEGIN { printf "%.1f s", b - a }'; }

# Whether process $1 lives and is the one that began at $2 (its start time in ticks); ids are
# given anew by the kernel, start times tell them apart.
is_process() {
    [[ -n ${1:-} && -n ${2:-} && $(began "$1") == "$2" ]]
}

# The start time of process $1 in ticks, empty when there is none or it is already dead.
began() {
    local line
    { read -r line <"/proc/$1/stat"; } 2>/dev/null || return 0
    line=${line##*) }
    # shellcheck disable=SC2086 # the fields are meant to be split
    set -- $line
    [[ $1 == Z || $1 == X ]] || printf '%s\n' "${20}"
}

# Runs a command until it succeeds; fails after $1 seconds.
wait_until() {
    local limit=$1 start=$SECONDS
    shift
    until "$@"; do
        ((SECONDS - start < limit)) || return 1
        sleep 0.05
    done
}

# Creates the state directory, and checks that it is writable and has enough free space.
make_state() {
    mkdir -p "$state" 2>/dev/null ||
        fail "cannot create '$state': permission denied. Run as the owner of '$root'."
    [[ -w $state ]] ||
        fail "cannot write to '$state': it belongs to '$(stat -c %U "$state")'. Run as that user."
    local free
    free=$(df --output=avail -k "$state" | tail -n 1)
    ((free >= 512 * 1024)) ||
        fail "only $((free / 1024)) MB free on the disk of '$state'; 512 MB are required."
}
