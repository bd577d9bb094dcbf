# shellcheck shell=bash
# Runs a stage's test files side by side, the dearest first. Needs stage.sh.
# Each file's whole output is in the stage's log, and in a file of its own in $work.
# $work/costs gets a line "CPU_SECONDS PATH" for each file, which is what compose/costs.txt lists.

lanes=${MARTLET_LANES:-4}
# Seconds after which a file is taken to hang. Slow tests have more.
file_limit=1500
[[ -z ${MARTLET_SOAK:-}${MARTLET_ONLY_SLOW:-} ]] || file_limit=3600
declare -A queued=()
# A job is a line of files that one lane runs in order.
jobs=()

# queue FILE COMMAND …: with MARTLET_ONLY_SLOW, a file without slow tests is left out.
queue() {
    local file=$1
    shift
    [[ -z ${MARTLET_ONLY_SLOW:-} ]] || grep -q '^@slow' "$file" || return 0
    queued[$file]=${*@Q}
    jobs+=("$file")
}

# group FILE …: makes one job of those of these files that are queued.
group() {
    local file files=()
    for file in "$@"; do
        [[ -f $file ]] || fail "cannot group '$file': there is no such file."
        [[ ! -v queued[$file] ]] || files+=("$file")
    done
    ((${#files[@]} > 1)) || return 0
    mapfile -t jobs < <(printf '%s\n' "${jobs[@]}" | grep -vxFf <(printf '%s\n' "${files[@]}"))
    jobs+=("${files[*]}")
}

# A file that compose/costs.txt does not list may be dear too, so those come first.
ordered_jobs() {
    printf '%s\n' "${jobs[@]}" | awk 'NR == FNR { if (!/^#/) cost[$3] = $2; next }
        { sum = 0; for (i = 1; i <= NF; i++) sum += $i in cost ? cost[$i] : 100000; print sum, $0 }' \
        "$root/compose/costs.txt" - | LC_ALL=C sort -k 1,1nr -k 2 | cut -d ' ' -f 2-
}

# A wrapper for run_lanes: the job has a rig of its own, whose CPU time is counted with the file's.
# A file creates $MARTLET_HANDOVER to leave its cluster to the next: see Tests/Rig/sharing.py.
on_own_rig() {
    local code=0 before rig=$root/compose/rig
    local -x MARTLET_RIG=$state/check-rig-$lane MARTLET_HANDOVER=$work/handover-$lane
    before=$("$rig" cpu)
    (
        "$rig" meter "$BASHPID" && "$@" || code=$?
        [[ $code == 0 && $file != "${job##* }" ]] || rm -rf "$MARTLET_HANDOVER"
        [[ -d $MARTLET_HANDOVER ]] || "$rig" down
        echo "cpu $(($("$rig" cpu) - before))" >>"$MARTLET_COUNTS"
        exit "$code"
    ) || code=$?
    # This removes the cgroup, which the subshell has kept.
    [[ -d $MARTLET_HANDOVER ]] || "$rig" down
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
    local file=$1 log=$work/${1##*/}.log code=0 command TIMEFORMAT="%0R %1U %1S" wall user system
    # It gets lines "WHAT NUMBER": CLI calls and nodes from the harness, and milliseconds of CPU from a wrapper.
    local -x MARTLET_COUNTS=$log.counts
    : >"$MARTLET_COUNTS"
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
    awk -v wall="$wall" -v user="$user" -v kernel="$system" -v file="$file" '{ n[$1] += $2 } END {
        cpu = "cpu" in n ? n["cpu"] / 1000 : user + kernel
        printf "%6d %6.0f %6d %6d  %s\n", wall, cpu, n["nodes"], n["calls"], file }' "$MARTLET_COUNTS" >>"$work/times"
    flock "$work/times" sed "1i == $file, $wall s" "$log"
}

print_costs() {
    echo "== each file's seconds, its CPU seconds with those of its nodes, the nodes that it made, and its CLI calls"
    printf '%6s %6s %6s %6s\n' wall CPU nodes calls
    sort -k 2,2nr "$work/times" | awk -v costs="$work/costs" '
        { print; print $2, $5 >costs; for (i = 1; i <= 4; i++) sum[i] += $i }
        END { printf "%6d %6d %6d %6d  in all\n", sum[1], sum[2], sum[3], sum[4] }'
}

# run_lanes WRAPPER: runs all queued files; fails if one of them has failed.
run_lanes() {
    local lane job file processes=()
    mapfile -t jobs < <(ordered_jobs)
    mkdir "$work/taken"
    for ((lane = 1; lane <= lanes; lane++)); do
        for job in "${jobs[@]}"; do
            mkdir "$work/taken/${job##*/}" 2>/dev/null || continue
            for file in $job; do run_file "$file" "$1"; done
        done &
        processes+=($!)
    done
    wait "${processes[@]}"
    print_costs
    (($(wc -l <"$work/times") == ${#queued[@]})) || fail "a lane ended before its files had run."
    ! grep -q '^FAILED ' "$work"/*.log
}
