# shellcheck shell=bash
# Runs of martlet-simulate, for the stages of compose/check and compose/soak. Needs stage.sh,
# and $simulate, the path of the program.

# Seconds of processor time after which a run gives up.
patience=900

# repeatable LOG PACE: every hundredth seed of the log gives the same trace in another process.
repeatable() {
    local seed hash count=0
    while read -r seed hash; do
        [[ $("$simulate" --pace "$2" --seed "$seed" --hash) == "$seed $hash" ]] || {
            echo "seed $seed gave a different trace on the second run"
            echo "replay: martlet-simulate --pace $2 --seed $seed --hash    # not always $hash"
            return 1
        }
        count=$((count + 1))
    done < <(sed -n 's/^seed \([0-9]*\): trace \([0-9a-f]*\),.*/\1 \2/p' "$1" | awk 'NR % 100 == 1')
    echo "$count $2 seeds ran twice, with the same hashes"
}

# has_hours HOURS LOG …
has_hours() {
    local hours=$1 seconds
    shift
    seconds=$(sed -n 's/.* \([0-9]*\) simulated seconds, .*/\1/p' "$@" | awk '{ total += $1 } END { print int(total) }')
    echo "$((seconds / 3600)) simulated hours; $hours required"
    ((seconds >= hours * 3600))
}

# simulate_stores NAME SEED DENSE HOURS: from SEED on, DENSE short runs with many faults, then long
# runs for HOURS simulated hours.
simulate_stores() {
    local log=$work/$1 seed=$2 dense=$3 hours=$4 code=0
    "$simulate" --pace dense --seed "$seed" --seeds "$dense" --budget "$patience" --verbose \
        >"$log-dense" 2>&1 || code=1
    "$simulate" --pace long --seed "$seed" --seeds 1000000000 --hours "$hours" --budget "$patience" --verbose \
        >"$log-long" 2>&1 || code=1
    {
        repeatable "$log-dense" dense && repeatable "$log-long" long && has_hours "$hours" "$log"-{dense,long}
    } >"$log-checks" 2>&1 || code=1
    grep -hvE '^seed [0-9]+: trace ' "$log"-{dense,long,checks} | sed "s/^/$1: /"
    return "$code"
}

# simulate_clusters SEED COUNT: clusters with a scheduler, on a network that works and on one that fails.
simulate_clusters() {
    local run=("$simulate" --scheduler --seed "$1" --seeds "$2" --machines 5 --ticks 40000)
    "${run[@]}" --without freeze --without lag --without cut --without zoneCut --without loss && "${run[@]}"
}
