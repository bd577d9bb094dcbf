# shellcheck shell=bash
# Reads compose/costs.txt, which says what each tier of the check runs and what that costs.

readonly costs=$root/compose/costs.txt

# Prints "SECONDS NAME STAGE" for each line of this run's tier. MARTLET_ALL adds the tier `all`.
listed_costs() {
    awk -v all="${MARTLET_ALL:-}" '$1 == "quick" || ($1 == "all" && all) { print $2, $3, $NF }' "$costs"
}

listed_stages() { listed_costs | cut -d ' ' -f 3 | sort -u; }

# listed_files STAGE
listed_files() { listed_costs | awk -v stage="$1" '$3 == stage && $2 != stage { print $2 }'; }

# downloads_cost SECONDS FILE …: what is left of a run's processor time after that of its stages, which the files have.
downloads_cost() { awk -v rest="$1" '{ rest -= $1 } END { print rest, "compose/parts/stages/prefetch" }' "${@:2}"; }

# slowness FILE: how many times their listed cost the stages and tests of a run took. FILE has lines "SECONDS NAME".
# It is the median, so that a few tests that have changed do not count. Small costs are too imprecise.
slowness() {
    awk 'NR == FNR { listed[$2] += $1; next } listed[$2] >= 10 && $1 > 0 { print $1 / listed[$2] }' <(listed_costs) "$1" |
        LC_ALL=C sort -n | awk '{ ratio[NR] = $1 } END { print NR < 5 ? 1 : ratio[int((NR + 1) / 2)] }'
}

# measured_costs FILE: prints compose/costs.txt with the figures of a run, divided by the host's slowness.
# What is in both tiers is measured whole, so its line for `all` gets what the other leaves.
measured_costs() {
    awk -v all="${MARTLET_ALL:-}" -v slowness="$(slowness "$1")" '
        !pass { measured[$2] = int($1 / slowness + 0.5); next }
        pass == 1 { lines[$3] += /^(quick|all) /; next }
        !/^(quick|all) / { print; next }
        $3 in measured && lines[$3] == 1 { $2 = measured[$3] }
        $3 in measured && lines[$3] == 2 && $1 == "quick" { if (!all) $2 = measured[$3]; quick[$3] = $2 }
        $3 in measured && lines[$3] == 2 && $1 == "all" && all { $2 = measured[$3] > quick[$3] ? measured[$3] - quick[$3] : 0 }
        { print }' "$1" pass=1 "$costs" pass=2 "$costs"
}
