# shellcheck shell=bash
# The programs and the image of an earlier release, built once from the repository's history. Needs install.sh.
# shellcheck source-path=SCRIPTDIR source=../shell/cache.sh
source "$root/compose/parts/shell/cache.sh"

# find_released COMMIT: sets $released to the folder of that commit's programs, from its debug build.
# It leaves out the simulator and the load generator, which no test needs.
find_released() {
    local commit=$1 program
    local tree=$state/released/$commit.tree log=$state/released/$commit.log
    released=$state/released/$commit
    [[ ! -d $released || ! -d $tree ]] || return 0
    say "building the programs of $commit (once)"
    rm -rf "$released" "$log"
    mkdir -p "$tree"
    git -C "$root" archive "$commit" | tar -x -C "$tree" ||
        fail "cannot read commit $commit. In a shallow clone, run 'git fetch --unshallow'."
    for program in $(shipped_programs "$tree"); do
        swift build --package-path "$tree" --product "$program" "${debug_flags[@]}" >>"$log" 2>&1 ||
            fail "cannot build '$program' of $commit. Full log: '$log'."
    done
    ln -s "$commit.tree/.build/debug" "$released"
}

shipped_programs() {
    find "$1/Sources" -maxdepth 2 -type d -name 'martlet*' ! -name martlet-load ! -name martlet-simulate -printf '%f\n' | sort
}

# released_image COMMIT: prints the path of that commit's .raw file, as version 1. It trusts this tree's release key,
# and is built again only for another key.
released_image() {
    local tree=$state/released/$1.tree folder=$state/released/$1.state key=${MARTLET_RELEASE_KEY:-$state/keys/release.pem}
    local public
    public=$(openssl pkey -in "$key" -pubout) || fail "cannot read the release key '$key'."
    find_released "$1"
    if [[ $(cat "$folder/release.pub" 2>/dev/null) != "$public" ]]; then
        rm -f "$folder/release.pub"
        MARTLET_BINARIES=$released MARTLET_STATE=$folder MARTLET_CACHE=$cache \
            MARTLET_RELEASE_KEY=$key SOURCE_DATE_EPOCH=$(git -C "$root" log -1 --format=%ct "$1") \
            "$tree/compose/image" --fast --version 1 >&2 || fail "cannot build the image of $1."
        echo "$public" >"$folder/release.pub"
    fi
    echo "$folder/image/martlet-1.raw"
}
