# shellcheck shell=bash
# Runs test files that each need a whole cluster, one after another. Needs stage.sh.

# Stages may run at the same time, so each has a rig of its own.
export MARTLET_RIG=$state/rig-${0##*-} PYTHONPATH=$root/Tests/Rig

# Tallies the CPU time of the nodes and of what the command has left running, which are no children of this stage.
metered() (
    local code=0 before total user system TIMEFORMAT='%0U %0S'
    "$root/compose/rig" meter "$BASHPID"
    before=$("$root/compose/rig" cpu)
    { time "$@" 2>&3 || code=$?; } 3>&2 2>"$work/time"
    read -r user system <"$work/time"
    total=$((($("$root/compose/rig" cpu) - before) / 1000))
    tally cpu $((total - user - system))
    echo "$total ${*: -1}" >>"$work/costs"
    return "$code"
)

# run_rig_tests FILE …
run_rig_tests() {
    local file code=0
    for file in "$@"; do
        # A stage may be a background job, and would pass on that it ignores SIGINT.
        counted metered env --default-signal=INT,QUIT python3 "$file" || code=$?
    done
    "$root/compose/rig" down
    return "$code"
}
