# shellcheck shell=bash
# Helpers that every stage of compose/check sources first.

# shellcheck source-path=SCRIPTDIR source=../shell/talk.sh
source "$(dirname "${BASH_SOURCE[0]}")/../shell/talk.sh"
tally_file=${MARTLET_TALLY:-/dev/null}
# A folder of its own that the next run of the stage empties.
work=${MARTLET_STAGE:-$(mktemp -d)}

# tally passed|failed|skipped COUNT [REASON], or tally cpu SECONDS for a process that is no child of the stage.
tally() { printf '%s\n' "$*" >>"$tally_file"; }

# Runs one named test: a command whose exit code tells.
try() {
    local name=$1 code=0
    shift
    "$@" || code=$?
    case $code in
    0)
        say "passed: $name"
        tally passed 1 "$name"
        ;;
    "$skipped")
        say "skipped: $name"
        tally skipped 1 "$name"
        ;;
    *)
        say "failed: $name (code $code)"
        tally failed 1 "$name"
        ;;
    esac
}

# Runs a script whose lines begin with ok, skipped or FAILED, and counts them.
counted() {
    local code=0 start
    start=$(uptime_now)
    "$@" | tee "$work/output" || code=$?
    say "took $(seconds_since "$start")"
    local result word
    for result in ok:passed FAILED:failed skipped:skipped; do
        word=${result%%:*}
        while read -r _ name; do tally "${result##*:}" 1 "$name"; done \
            < <(grep -E "^$word " "$work/output" || true)
    done
    return "$code"
}
