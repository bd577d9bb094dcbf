# shellcheck shell=bash
# Runs stages and sums up their results, for compose/check and compose/soak.
# The caller sets $stages, the directory of the stages, and $results, the directory for their logs.
#
# A stage is one program, NN-NAME: exit code 0 is passed, 77 skipped, anything else failed. It may
# count its own tests with `tally` of stage.sh; a stage that does not counts as one test.

stage_name() {
    local name=${1##*/}
    printf '%s\n' "${name#*-}"
}

stage_names() {
    local file
    for file in "$stages"/*; do stage_name "$file"; done
}

# Sets $selected to the files of the named stages, in the order of the folder; without names, to all.
select_stages() {
    local name file
    for name in "$@"; do
        stage_names | grep -xF -- "$name" >/dev/null ||
            misuse "unknown stage '$name'. Run 'compose/${0##*/} --help'."
    done
    selected=()
    for file in "$stages"/*; do
        [[ $# != 0 && " $* " != *" $(stage_name "$file") "* ]] || selected+=("$file")
    done
}

# MARTLET_RUN is a folder that the stages of this run share.
begin_run() {
    begun=$(uptime_now)
    make_state
    export MARTLET_RUN=$results/run
    rm -rf "$MARTLET_RUN"
    mkdir -p "$MARTLET_RUN"
}

# run_stage FILE [WRAPPER …]: runs a stage, prints its line, and leaves its counts in $MARTLET_RUN.
run_stage() {
    local file=$1 name start code=0 verdict
    shift
    name=$(stage_name "$file")
    local -x MARTLET_TALLY=$results/$name.tally MARTLET_STAGE=$results/$name.files
    local log=$results/$name.log counts=$MARTLET_RUN/$name.counts
    rm -rf "$MARTLET_STAGE"
    mkdir -p "$MARTLET_STAGE"
    : >"$MARTLET_TALLY"
    start=$(uptime_now)
    "$@" "$file" </dev/null >"$log" 2>&1 || code=$?
    count_stage "$code" "$log" >"$counts"
    verdict=$(printf '%-14s %-44s %s' "$name" "$(sum "$counts")" "$(seconds_since "$start")")
    stage_passed "$file" || verdict+=$'\n'$(failure_lines "$log" | sed 's/^/    /')
    printf '%s\n' "$verdict"
}

# Prints the lines around the first failures of a log, and its end.
failure_lines() {
    grep -E -m 3 -B 25 -A 12 '^FAILED |^([^ ]+ )?failed: ' "$1" | cut -c 1-600 || true
    echo "..."
    tail -n 20 "$1"
}

# Prints the tally of a stage, and a line for what only its exit code $1 tells.
count_stage() {
    local code=$1 log=$2
    cat "$MARTLET_TALLY"
    if ((code != 0 && code != skipped)); then
        grep -qE '^failed [1-9]' "$MARTLET_TALLY" || echo "failed 1 exited with code $code; see '$log'"
    elif ! grep -qE '^[a-z]+ [1-9]' "$MARTLET_TALLY"; then
        ((code == 0)) && echo "passed 1" || echo "skipped 1 $(tail -n 1 "$log" | sed 's/^[^ ]* skipped: //')"
    fi
}

sum() {
    awk '{ n[$1] += $2 } END { printf "%d passed, %d failed, %d skipped\n", n["passed"], n["failed"], n["skipped"] }' "$@"
}

stage_passed() { ! grep -qE '^failed [1-9]' "$MARTLET_RUN/$(stage_name "$1").counts"; }

# Prints the summary; fails when a test failed or a selected stage did not run.
end_run() {
    local file name counts code=0
    for file in "${selected[@]}"; do
        name=$(stage_name "$file") counts=$MARTLET_RUN/$name.counts
        [[ -f $counts ]] || echo "failed 1 did not run" >"$counts"
        sed -nE "s/^(failed|skipped) [0-9]+ ?/\1: $name: /p" "$counts"
        stage_passed "$file" || code=$failed
    done
    echo "took $(seconds_since "$begun")"
    sum "$MARTLET_RUN"/*.counts
    return "$code"
}
