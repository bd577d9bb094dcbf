# shellcheck shell=bash
# Runs Swift tests for the stages `cores` and `swift`, and for the soak. Needs stage.sh and install.sh.

# The test targets that use no real timer or socket, so that load cannot change their results.
readonly core_tests='^(ClusterSimulation|Compose|House|MVCC|Network|Placement|Raft|Simulation|Store|Templates|UpdateSimulation|WAL)Tests\.'

# The tests that take more than 15 seconds and guard code that rarely changes. Only the soak runs them.
readonly slow_tests='/(mistakesAreFound|completionsAreMadeForBashAndZsh|everyVerbTakesTheGlobalOptionsAndItsHelpOnlyPointsToThem|machinesAreReplacedOlderProgramsRefusedBackupsRestored)\('

# These two tests only run as the child process of another test, which starts them itself.
readonly child_tests='^DiskTests\.(KillTests|PowerCutTests)/child\('

# run_swift_tests [OPTION …]: the options go to `swift test`.
run_swift_tests() {
    # One test regenerates the protobuf code and compares it, which needs Python's protobuf.
    find_python
    PATH=$(dirname "$python"):$PATH
    build_tests
    local code=0
    timeout 2400 swift test --skip-build "${debug_flags[@]}" --skip "$child_tests" \
        --xunit-output "$work/results.xml" "$@" 2>&1 | tee "$work/output" || code=$?
    # Swift Testing may add a suffix to the file's name.
    python3 "$root/compose/parts/stages/xunit.py" "$work"/results*.xml >>"$tally_file"
    if ((code != 0)); then
        say "failed tests:"
        grep -E '✘|↳|[Ff]atal error|error:' "$work/output" >&2 || true
    fi
    return "$code"
}
