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

# Prints the file of the stage $1. The caller may define `former_stage NAME` for names that have moved.
stage_file() {
    local file
    for file in "$stages"/*; do
        [[ $(stage_name "$file") != "$1" ]] || { echo "$file" && return; }
    done
    have former_stage && former_stage "$1"
}

# Sets $selected to the files of the named stages, in the order of their numbers; without names, to all.
select_stages() {
    local name file
    selected=()
    (($#)) || selected=("$stages"/*)
    for name in "$@"; do
        file=$(stage_file "$name") || misuse "unknown stage '$name'. Run 'compose/${0##*/} --help'."
        selected+=("$file")
    done
    mapfile -t selected < <(for file in "${selected[@]}"; do echo "${file##*/} $file"; done | sort -u | cut -d ' ' -f 2-)
}

# The seconds for which this machine's processors have been busy since it started.
machine_cpu() {
    awk -v hertz="$(getconf CLK_TCK)" '$1 == "cpu" { printf "%d\n", ($2 + $3 + $4 + $7 + $8) / hertz }' /proc/stat
}

# children_cpu PID: the seconds of processor time of the children that the process has waited for.
children_cpu() {
    sed 's/.*) //' "/proc/$1/stat" | awk -v hertz="$(getconf CLK_TCK)" '{ printf "%d\n", ($14 + $15) / hertz }'
}

# cpu_used PID: a clock for the processor time of the stages that the process runs. Rig nodes and virtual
# machines are not children of their stage, so a stage that runs alone is charged with the whole machine.
# One that runs beside others, for which the caller sets $shares_machine, is charged with its own processes
# and with what it tallies.
cpu_used() {
    if [[ -n ${shares_machine:-} ]]; then children_cpu "$1"; else machine_cpu; fi
}

# MARTLET_RUN is a folder that the stages of this run share.
begin_run() {
    begun=$(uptime_now) begun_cpu=$(machine_cpu)
    make_state
    export MARTLET_RUN=$results/run
    rm -rf "$MARTLET_RUN"
    mkdir -p "$MARTLET_RUN"
    : >"$MARTLET_RUN/costs"
}

# run_stage FILE [WRAPPER …]: runs a stage, prints its line, and leaves its counts and costs in $MARTLET_RUN.
# The caller may define `before_stage FILE` and `after_stage FILE`.
run_stage() {
    local file=$1 name start cpu code=0 verdict shell=$BASHPID
    shift
    name=$(stage_name "$file")
    local -x MARTLET_TALLY=$results/$name.tally MARTLET_STAGE=$results/$name.files
    local log=$results/$name.log counts=$MARTLET_RUN/$name.counts
    rm -rf "$MARTLET_STAGE"
    mkdir -p "$MARTLET_STAGE"
    : >"$MARTLET_TALLY"
    ! have before_stage || before_stage "$file"
    start=$(uptime_now) cpu=$(cpu_used "$shell")
    "$@" "$file" </dev/null >"$log" 2>&1 || code=$?
    cpu=$(($(cpu_used "$shell") - cpu))
    [[ -z ${shares_machine:-} ]] || cpu=$(awk -v n="$cpu" '$1 == "cpu" { n += $2 } END { print n }' "$MARTLET_TALLY")
    echo "$cpu" >"$MARTLET_RUN/$name.cpu"
    { echo "$cpu $name" && cat "$MARTLET_STAGE/costs" 2>/dev/null || true; } >>"$MARTLET_RUN/costs"
    count_stage "$code" "$log" | forbid_skips >"$counts"
    verdict=$(printf '%-14s %-34s %9s, %5d s of CPU' "$name" "$(sum "$counts")" "$(seconds_since "$start")" "$cpu")
    stage_passed "$file" || verdict+=$'\n'$(failure_lines "$log" | sed 's/^/    /')
    # On a terminal, this replaces the line of the progress.
    [[ ! -t 1 ]] || printf '\e[K'
    printf '%s\n' "$verdict"
    ! have after_stage || after_stage "$file"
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
    elif ! grep -qE '^(passed|failed|skipped) [1-9]' "$MARTLET_TALLY"; then
        ((code == 0)) && echo "passed 1" || echo "skipped 1 $(tail -n 1 "$log" | sed 's/^[^ ]* skipped: //')"
    fi
}

# With CI=true, turns the skipped tests of a tally into failed ones.
forbid_skips() {
    if [[ ${CI:-} == true ]]; then sed -E 's/^skipped ([1-9][0-9]*)/failed \1 skipped, which CI=true forbids:/'; else cat; fi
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
    echo "took $(seconds_since "$begun"), and $(($(machine_cpu) - begun_cpu)) s of CPU on the whole machine"
    sum "$MARTLET_RUN"/*.counts
    return "$code"
}
