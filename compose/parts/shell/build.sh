# shellcheck shell=bash
# Builds the programs. install.sh sources this file.
#
# compose/up, compose/check and the rig share the debug build, in which Package.swift optimises the
# targets that need speed. Releases, benchmarks and the soak use the release build.

# SwiftPM compiles everything again when these change, so every debug build and test run passes them.
readonly debug_flags=(-debug-info-format none --disable-index-store --disable-xctest)

# The functions build_debug, build_shipped and build_release set $binaries to the folder of the programs.
# They export it as MARTLET_BINARIES, and build nothing if that is set, so nested scripts use one build.

# Builds all programs, with the simulator.
build_debug() { build_programs debug "${debug_flags[@]}"; }

shipped_programs() {
    find "$root/Sources" -mindepth 2 -maxdepth 2 -name 'martlet*' ! -path '*/Sources/testing/*' -printf '%f '
}

# Builds only the programs that are in the package.
build_shipped() { MARTLET_TARGETS=$(shipped_programs) build_debug; }

# Builds only the programs that are in the package. The stages of a soak share the build of all programs.
build_shipped_release() {
    if [[ -n ${MARTLET_RUN:-} ]]; then build_release; else MARTLET_TARGETS=$(shipped_programs) build_release; fi
}

# Builds once during a run of compose/soak, so that no stage waits for SwiftPM's lock behind a debug build.
build_release() {
    local marker=${MARTLET_RUN:+$MARTLET_RUN/release-built}
    [[ ! -e $marker ]] || export MARTLET_BINARIES=${MARTLET_BINARIES:-$root/.build/release}
    # SwiftPM would not replace a link of link_as_release whose target is gone.
    [[ -e $root/.build/release ]] || rm -f "$root/.build/release"
    build_programs release -c release
    [[ -z $marker || ! $binaries -ef $root/.build/release ]] || touch "$marker"
}

# Points .build/release at $binaries, because an earlier README puts that folder on the PATH. It is only
# SwiftPM's link, which the next release build points back. is_debug_build looks behind it.
link_as_release() {
    local link=$root/.build/release
    [[ ! $link -ef $binaries ]] || return 0
    mkdir -p "$root/.build" && ln -sfnrT "$binaries" "$link" ||
        say "warning: '$link' does not have the programs that run now; they are in '$binaries'"
}

# Builds all programs and the Swift tests; once during a run of compose/check.
build_tests() {
    local marker=${MARTLET_RUN:+$MARTLET_RUN/tests-built}
    find_swift
    [[ ! -e $marker ]] || return 0
    swift_build "the programs and the tests" --build-tests "${debug_flags[@]}"
    [[ -z $marker ]] || touch "$marker"
}

# build_programs CONFIGURATION OPTION …
build_programs() {
    [[ -n ${MARTLET_BINARIES:-} ]] || swift_build "the programs ($1)" "${@:2}"
    MARTLET_BINARIES=${MARTLET_BINARIES:-$root/.build/$1} find_binaries
    export MARTLET_BINARIES=$binaries
}

# Sets $binaries to the folder of programs that are already built.
find_binaries() {
    local program
    binaries=$("$root/compose/parts/shell/find-binaries")
    for program in martlet-store martlet-discovery martlet-scheduler martlet; do
        [[ -x $binaries/$program ]] || fail "'$binaries/$program' is missing. Run 'compose/check build'."
    done
}

is_debug_build() { [[ $(realpath -m "$1") == */debug ]]; }

# swift_build WHAT OPTION …: runs `swift build`, and shows its progress on stderr.
swift_build() {
    local what=$1 log=$state/build.log start
    shift
    make_state
    install_packages build
    find_swift
    start=$(uptime_now)
    say "building $what; the log is '$log'"
    if ! (cd "$root" && swift build "$@" 2>&1) | tee "$log" | show_progress planning >&2; then
        grep -E 'error:' "$log" >&2 || tail -n 20 "$log" >&2
        fail "the build failed. Full log: '$log'."
    fi
    say "built in $(seconds_since "$start")"
}

# show_progress FIRST-STEP: reads a build's output, in which lines such as "[3/9] Compiling Raft" are steps.
# A terminal gets one line that changes, and a log gets a line every 30 seconds.
show_progress() {
    local line step=$1 start=$SECONDS shown=0 elapsed interval=30 ending='\n'
    [[ ! -t 1 ]] || interval=1 ending='\e[K\r'
    # A status above 128 means that the read has timed out.
    while read -r -t 1 line || (($? > 128)); do
        [[ ! $line =~ ^\[([0-9]+)/([0-9]+)\]\ ((Compiling|Linking|Downloading|Unpacking|Packing)\ [^ ]+) ]] ||
            step="step ${BASH_REMATCH[1]} of ${BASH_REMATCH[2]}, ${BASH_REMATCH[3],}"
        elapsed=$((SECONDS - start))
        ((elapsed - shown >= interval)) || continue
        shown=$elapsed
        printf 'building: %d:%02d, %.56s%b' $((elapsed / 60)) $((elapsed % 60)) "$step" "$ending"
    done
    [[ ! -t 1 ]] || printf '\e[K'
}
