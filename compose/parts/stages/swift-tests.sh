# shellcheck shell=bash
# Runs Swift tests for the stages `cores` and `swift`. Needs stage.sh and install.sh.

# The test targets that use no real timer or socket, so that load cannot change their results.
readonly core_tests='^(ClusterSimulation|House|MVCC|Placement|Raft|Simulation|Store|Templates|UpdateSimulation|WAL)Tests\.'

# run_swift_tests [OPTION …]: the options go to `swift test`.
run_swift_tests() {
    # One test regenerates the protobuf code and compares it, which needs Python's protobuf.
    find_python
    PATH=$(dirname "$python"):$PATH
    build_debug
    local code=0
    timeout 2400 swift test --skip-build --xunit-output "$work/results.xml" "$@" 2>&1 |
        tee "$work/output" || code=$?
    # Swift Testing writes its results to a second file next to this one.
    python3 "$root/compose/parts/stages/xunit.py" "$work"/results*.xml >>"$tally_file"
    if ((code != 0)); then
        say "failed tests:"
        grep -E '✘|↳|[Ff]atal error|error:' "$work/output" >&2 || true
    fi
    return "$code"
}
