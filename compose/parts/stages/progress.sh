# shellcheck shell=bash
# Shows which stages of compose/check are running, and the time that is left. Needs runner.sh and costs.sh.

# Prints "STAGE waiting", "STAGE running SECONDS" or "STAGE done CPU_SECONDS" for each stage of this run.
stage_states() {
    local file name
    for file in "${selected[@]}"; do
        name=${file##*/} name=${name#*-}
        if [[ -s $MARTLET_RUN/$name.cpu ]]; then
            echo "$name done $(<"$MARTLET_RUN/$name.cpu")"
        elif [[ -d $MARTLET_RUN/$name.taken ]]; then
            echo "$name running $((EPOCHSECONDS - $(stat -c %Y "$MARTLET_RUN/$name.taken")))"
        else
            echo "$name waiting"
        fi
    done
}

# The listed costs of what has not run, at the speed at which this host has run the rest. The builds do not
# count for that speed, because much of them may have been there before.
minutes_left() {
    awk -v used=$(($(machine_cpu) - begun_cpu)) -v cores="$(nproc)" '
        NR == FNR { cost[$3] += $1; next }
        $2 == "done" { used -= $3; if ($1 != "shipped" && $1 != "build") { listed += cost[$1]; measured += $3 } }
        $2 != "done" { left[$2] += cost[$1] }
        $2 == "running" && $3 > longest { longest = $3 }
        END {
            # Some processor time is charged to no stage, and would pass for progress.
            if (used > longest * cores) used = longest * cores
            slowness = (measured + 100) / (listed + 100)
            running = left["running"] * slowness
            running = running - used > running / 10 ? running - used : running / 10
            printf "%d", (running + left["waiting"] * slowness) / (0.75 * (cores > 4 ? 4 : cores)) / 60 + 1
        }' <(listed_costs) <(stage_states)
}

# Each running stage, with the build's step or the number of tests that have passed.
running_stages() {
    local name
    for name in $(stage_states | awk '$2 == "running" { print $1 }'); do
        awk -v name="$name" '
            /^(ok |passed: )/ { detail = ++passed " passed" }
            /^building: / && match($0, /step [0-9]+ of [0-9]+/) { detail = substr($0, RSTART, RLENGTH) }
            END { print name (detail ? " (" detail ")" : "") }' "$results/$name.log" 2>/dev/null || echo "$name"
    done | paste -s -d , | sed 's/,/, /g'
}

# Runs until it is stopped. A terminal gets one line that changes, and a log gets a line every minute.
show_check_progress() {
    local start=$SECONDS elapsed line interval=60 format='%s\n'
    [[ ! -t 2 ]] || interval=3 format='%.79s\e[K\r'
    while sleep "$interval"; do
        elapsed=$((SECONDS - start))
        printf -v line '%d:%02d, about %d min left: %s' \
            $((elapsed / 60)) $((elapsed % 60)) "$(minutes_left)" "$(running_stages)"
        # shellcheck disable=SC2059 # The format is one of the two above.
        printf "$format" "$line" >&2
    done
}
