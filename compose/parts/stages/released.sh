# shellcheck shell=bash
# The programs and the image of an earlier release, built from the repository's history.
# shellcheck source-path=SCRIPTDIR source=../shell/cache.sh
source "$root/compose/parts/shell/cache.sh"

# find_released COMMIT: sets $released to the folder of that commit's programs; builds them once, unoptimised.
find_released() {
    local commit=$1
    local tree=$state/released/$commit.tree log=$state/released/$commit.log
    released=$state/released/$commit
    [[ ! -d $released || ! -d $tree ]] || return 0
    say "building the programs of $commit"
    rm -rf "$released"
    mkdir -p "$tree"
    git -C "$root" archive "$commit" | tar -x -C "$tree" ||
        fail "cannot read commit $commit. In a shallow clone, run 'git fetch --unshallow'."
    swift build --package-path "$tree" -debug-info-format none >"$log" 2>&1 ||
        fail "cannot build the programs of $commit. Full log: '$log'."
    ln -s "$commit.tree/.build/debug" "$released"
}

# released_image COMMIT: prints the path of that commit's .raw file, as version 1. It trusts this tree's release key.
released_image() {
    local tree=$state/released/$1.tree key=${MARTLET_RELEASE_KEY:-$state/keys/release.pem}
    find_released "$1"
    MARTLET_BINARIES=$released MARTLET_STATE=$tree/.martlet MARTLET_CACHE=$cache \
        MARTLET_RELEASE_KEY=$key SOURCE_DATE_EPOCH=$(git -C "$root" log -1 --format=%ct "$1") \
        "$tree/compose/image" --fast --version 1 >&2 || fail "cannot build the image of $1."
    echo "$tree/.martlet/image/martlet-1.raw"
}
