# shellcheck shell=bash
# Caches directories that are slow to build, keyed by a hash of their inputs. Checkouts that set
# MARTLET_CACHE to the same directory share them.

cache=$(realpath -m "${MARTLET_CACHE:-$state/cache}")
# shellcheck source-path=SCRIPTDIR source=debian.sh
source "$root/compose/parts/shell/debian.sh"

# The hash of the names and contents of these files and folders, relative to the repository.
hash_files() {
    (cd "$root" && find "$@" -type f -print0 | LC_ALL=C sort -z | xargs -0 sha256sum) | sha256sum | cut -c 1-16
}

hash_text() { printf '%s\n' "$@" | sha256sum | cut -c 1-16; }

# prune ENTRY: of the entries that differ from it only in the hash, keeps the three that were used last, and those
# that a build may still be reading. Each use of an entry sets the time of its lock.
prune() {
    local lock
    [[ $1 =~ -[0-9a-f]{16}$ ]] || return 0
    find "$cache" -maxdepth 1 -name "$(basename "${1%-*}")-????????????????.lock" -printf '%T@ %p\n' | sort -rn |
        tail -n +4 | while read -r _ lock; do
        [[ -z $(find "$lock" -mmin +360) ]] ||
            as_root flock --nonblock "$lock" rm -rf --one-file-system "${lock%.lock}"{,.new,.log,.lock} || true
    done
}

# filled NAME COMMAND...: prints the path of the entry NAME. If it is missing, runs COMMAND with the folder
# to fill as its last argument, and shows how far it has come.
filled() (
    local name=$1 entry=$cache/$1
    shift
    mkdir -p "$cache"
    exec 9>"$entry.lock"
    flock 9
    if [[ ! -d $entry ]]; then
        say "building '$entry' (once)"
        as_root rm -rf --one-file-system "$entry.new"
        mkdir "$entry.new"
        set -o pipefail
        "$@" "$entry.new" 2>&1 9>&- | tee "$entry.log" | show_progress "${name%%-*}" >&2 ||
            fail "cannot build '$name': $(tail -n 1 "$entry.log" | sed 's/^error: //'). See '$entry.log'."
        mv "$entry.new" "$entry"
        prune "$entry"
    fi
    echo "$entry"
)

as_root_with_lists() { require_package_lists && as_root "$@"; }

# cached NAME COMMAND...: the same for a command that runs as root, and may use this machine's package lists.
cached() { filled "$1" as_root_with_lists "${@:2}"; }

# Prints the folder that Tests/Image/debian-12 fills.
debian_12() { cached "debian12-$(hash_files Tests/Image/debian-12)" "$root/Tests/Image/debian-12"; }

# stock_debian SUITE: prints the folder that Tests/Image/stock-debian fills.
stock_debian() { cached "$1-$(hash_files Tests/Image/stock-debian)" "$root/Tests/Image/stock-debian" "$1"; }

# Prints the folder that Tests/Image/workstation fills.
workstation() { cached "workstation-$(hash_files Tests/Image/workstation)" "$root/Tests/Image/workstation"; }

# Prints the folder that compose/parts/fresh/make-root fills.
fresh_root() { cached "fresh-$(hash_files compose/parts/fresh/make-root)" "$root/compose/parts/fresh/make-root"; }

# unpacked NAME PACKAGE...: prints a folder with the files of these packages.
unpacked() {
    cached "$1-$(hash_files Tests/Differential/unpack-packages compose/os/sources.sh)" \
        "$root/Tests/Differential/unpack-packages" "${@:2}"
}

docker_compose() { unpacked docker-compose docker-compose; }

docker_engine() { unpacked docker-engine docker.io docker-cli docker-compose containerd runc; }

# Prints the folder that compose/os/docker-root fills.
docker_root() { cached "docker-$(hash_files compose/os/{docker-root,sources.sh})" "$root/compose/os/docker-root"; }

# Debian 13's Compose does not know the newer keys, such as 'post_start'.
newest_docker_compose() {
    cached "compose-$(hash_files compose/os/{download-newest,sources.sh})" "$root/compose/os/download-newest" docker-compose
}

iptables_files() {
    unpacked iptables iptables libc6 libip{4,6}tc2 libxtables12 libmnl0 libnftnl11 libnetfilter-conntrack3 libnfnetlink0 netbase
}
