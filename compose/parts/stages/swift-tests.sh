# shellcheck shell=bash
# Runs Swift tests for the stages `cores` and `swift`, and for the soak. Needs stage.sh and install.sh.
# shellcheck source-path=SCRIPTDIR source=lanes.sh
source "$root/compose/parts/stages/lanes.sh"
# shellcheck source-path=SCRIPTDIR source=costs.sh
source "$root/compose/parts/stages/costs.sh"

# The tests that take more than 15 seconds and guard code that rarely changes. Only the soak runs them.
readonly slow_tests='/(mistakesAreFound|completionsAreMadeForBashAndZsh|everyVerbTakesTheGlobalOptionsAndItsHelpOnlyPointsToThem|machinesAreReplacedOlderProgramsRefusedBackupsRestored|soIsAProjectAtTheLimitsOfBytes|aLargeVersionLosesItsPlainValuesAndLeavesTheHistoryWhole)\('

# These two tests only run as the child process of another test, which starts them itself.
readonly child_tests='^DiskTests\.(KillTests|PowerCutTests)/child\('

# queue_swift_tests NAME OPTION …: the options select tests, as those of `swift test` do.
queue_swift_tests() {
    queue "$1" python3 "$root/compose/parts/stages/swift_testing.py" "$work/${1##*/}.xml" --skip "$child_tests" "${@:2}"
}

# Queues the test targets that compose/costs.txt lists for this stage. Each is a process, so that it can be measured.
queue_swift_targets() {
    local folder
    for folder in $(listed_files "$1"); do
        queue_swift_tests "$folder" --filter "^${folder##*/}\\." --skip "$slow_tests"
    done
}

run_swift_tests() {
    # One test regenerates the protobuf code and compares it, which needs Python's protobuf.
    find_python
    PATH=$(dirname "$python"):$PATH
    build_tests
    run_lanes env
}
