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

# measured_costs FILE …: prints compose/costs.txt with the figures of these files, which have lines "SECONDS NAME".
# What is in both tiers is measured whole, so its line for `all` gets what the other leaves.
measured_costs() {
    awk -v all="${MARTLET_ALL:-}" '
        !pass { measured[$2] = $1; next }
        pass == 1 { lines[$3] += /^(quick|all) /; next }
        !/^(quick|all) / { print; next }
        $3 in measured && lines[$3] == 1 { $2 = measured[$3] }
        $3 in measured && lines[$3] == 2 && $1 == "quick" { if (!all) $2 = measured[$3]; quick[$3] = $2 }
        $3 in measured && lines[$3] == 2 && $1 == "all" && all { $2 = measured[$3] - quick[$3] }
        { print }' "$@" pass=1 "$costs" pass=2 "$costs"
}
