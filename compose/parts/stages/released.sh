# shellcheck shell=bash
# The programs of an earlier release, built from the repository's history.

# find_released COMMIT: sets $released to the folder of that commit's programs; builds them once, unoptimised.
find_released() {
    local commit=$1 program
    local tree=$state/released/$commit.tree log=$state/released/$commit.log
    released=$state/released/$commit
    [[ ! -d $released ]] || return 0
    say "building the programs of $commit"
    mkdir -p "$tree/programs"
    git -C "$root" archive "$commit" | tar -x -C "$tree" ||
        fail "cannot read commit $commit. In a shallow clone, run 'git fetch --unshallow'."
    for program in martlet martlet-store martlet-discovery martlet-scheduler; do
        swift build --package-path "$tree" --product "$program" -debug-info-format none >>"$log" 2>&1 ||
            fail "cannot build '$program' of $commit. Full log: '$log'."
        cp "$tree/.build/debug/$program" "$tree/programs"
    done
    mv "$tree/programs" "$released"
    rm -rf "$tree"
}
