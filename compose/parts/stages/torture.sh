# shellcheck shell=bash
# compose/torture as a stage. Needs stage.sh, install.sh and $binaries.

# torture OPTION …: counts each run as a test, and keeps the files of a failure.
torture() {
    local code=0 name words
    find_python
    "$python" "$root/compose/torture" "$@" --binaries "$binaries" --keep "$work/torture" |
        tee "$work/output" || code=$?
    tally passed "$(grep -c ' kept$' "$work/output" || true)"
    while read -r name _; do tally failed 1 "$name"; done < <(grep -F BROKEN "$work/output" || true)
    while read -r _ words; do tally skipped 1 "$words"; done < <(grep '^skipped: ' "$work/output" || true)
    ((code != 0)) || rm -rf "$work/torture"
    return "$code"
}
