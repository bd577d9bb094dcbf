# shellcheck shell=bash
# Runs a stage's test files side by side, the longest first. Needs stage.sh.
# Each file's whole output is in the stage's log, and in a file of its own in $work.

lanes=${MARTLET_LANES:-4}
# Seconds after which a file is taken to hang.
readonly file_limit=1500
readonly longest_first=$root/compose/parts/stages/longest-first.txt
declare -A queued=()

# queue FILE COMMAND …
queue() {
    local file=$1
    shift
    queued[$file]=${*@Q}
}

# A file that is not in the list may be long too, so those come first.
queued_files() {
    printf '%s\n' "${!queued[@]}" | sort | grep -vxFf "$longest_first" || true
    printf '%s\n' "${!queued[@]}" | grep -xFf - "$longest_first" || true
}

# A wrapper for run_lanes: the file has a rig of its own.
on_own_rig() {
    local code=0
    local -x MARTLET_RIG=$state/check-rig-$lane
    "$@" || code=$?
    "$root/compose/rig" down
    return "$code"
}

can_isolate() { unshare --net --mount --pid --fork --mount-proc ip link set lo up 2>/dev/null; }

# A wrapper for run_lanes: the file has its own ports and /run, and leaves no process or mount behind.
in_own_network() {
    can_isolate || {
        flock --close "$work" "$@"
        return
    }
    unshare --net --mount --pid --fork --kill-child --mount-proc \
        bash -c 'ip link set lo up && mount -t tmpfs run /run && { "$@"; exit; }' bash "$@"
}

# run_file FILE WRAPPER
run_file() {
    local file=$1 log=$work/${1##*/}.log code=0 command TIMEFORMAT="%0R %0U %0S" wall user system
    eval "command=(${queued[$file]})"
    # A lane is a background job, and would pass on that it ignores SIGINT.
    { time "$2" env --default-signal=INT,QUIT timeout --foreground --kill-after 10 "$file_limit" "${command[@]}" \
        </dev/null >"$log" 2>&1 || code=$?; } 2>"$log.time"
    read -r wall user system < <(tail -n 1 "$log.time")
    # Some files print no line for a test, and others hang or fail between their tests.
    if ((code != 0 && code != skipped)); then
        grep -q '^FAILED ' "$log" || echo "FAILED exited with code $code" >>"$log"
    elif ! grep -qE '^(ok|skipped|FAILED|soak) ' "$log"; then
        echo "$( ((code == 0)) && echo ok || echo skipped) the whole file" >>"$log"
    fi
    sed -nE "s,^ok +,passed 1 $file: ,p; s,^FAILED +,failed 1 $file: ,p; s,^skipped +,skipped 1 $file: ,p" \
        "$log" >>"$tally_file"
    printf '%4d s %4d s  %s\n' "$wall" $((user + system)) "$file" >>"$work/times"
    flock "$work/times" sed "1i == $file, $wall s" "$log"
}

# run_lanes WRAPPER: runs all queued files; fails if one of them has failed.
run_lanes() {
    local lane file processes=()
    mkdir "$work/taken"
    for ((lane = 1; lane <= lanes; lane++)); do
        for file in $(queued_files); do
            ! mkdir "$work/taken/${file##*/}" 2>/dev/null || run_file "$file" "$1"
        done &
        processes+=($!)
    done
    wait "${processes[@]}"
    echo "== each file's wall time, and its CPU time outside of the rig's nodes"
    sort -rn "$work/times"
    (($(wc -l <"$work/times") == ${#queued[@]})) || fail "a lane ended before its files had run."
    ! grep -q '^FAILED ' "$work"/*.log
}
