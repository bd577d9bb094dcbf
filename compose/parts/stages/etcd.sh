# shellcheck shell=bash
# Debian's etcd, for comparison tests. The packages are unpacked, not installed, so that no etcd service starts.

# Sets $etcd, the folder of its programs; fails when they cannot be had.
find_etcd() {
    local folder=$state/etcd log=$state/etcd.log package
    etcd=$folder/usr/bin
    [[ ! -x $etcd/etcd || ! -x $etcd/etcdctl ]] || return 0
    say "fetching the packages 'etcd-server' and 'etcd-client' into '$folder'"
    mkdir -p "$folder/packages"
    {
        (cd "$folder/packages" && apt-get -q download etcd-server etcd-client) &&
            for package in "$folder"/packages/etcd-*.deb; do dpkg-deb -x "$package" "$folder" || return 1; done
    } >"$log" 2>&1 || {
        say "cannot fetch etcd: $(tail -n 1 "$log")"
        return 1
    }
}

# apt on Debian's next release, with a state of its own in '$state/etcd-newer'. Nothing of that release is installed.
apt_newer() {
    local folder=$state/etcd-newer site
    local sources=$folder/sources.list keys="signed-by=/usr/share/keyrings/debian-archive-keyring.gpg"
    local options=(-o "Dir::Etc::sourcelist=$sources" -o "Dir::Etc::sourceparts=/dev/null"
        -o "Dir::State::lists=$folder/lists" -o "Dir::State::status=$folder/status" -o "Dir::Cache=$folder/cache")
    if [[ ! -s $sources ]]; then
        site=$(apt-get indextargets --format "\$(SITE)" | grep -m 1 'debian$') || return 1
        mkdir -p "$folder"/{lists/partial,cache/archives/partial}
        : >"$folder/status"
        printf '%s\n' "deb"{,-src}" [$keys] $site trixie main" >"$sources"
    fi
    apt-get "${options[@]}" -q "$@"
}

# Sets $etcd to the programs of the newer one.
find_newer_etcd() {
    local folder=$state/etcd-newer log=$state/etcd-newer.log
    etcd=$folder/usr/bin
    [[ ! -x $etcd/etcd ]] || return 0
    say "fetching a newer 'etcd-server' into '$folder'"
    mkdir -p "$folder/packages"
    {
        apt_newer update && (cd "$folder/packages" && apt_newer download etcd-server) &&
            dpkg-deb -x "$folder"/packages/etcd-server_*.deb "$folder" && "$etcd/etcd" --version
    } >"$log" 2>&1 || {
        say "cannot fetch a newer etcd: $(tail -n 1 "$log")"
        return 1
    }
}

# Sets $benchmark, etcd's own load tester, which is in no package: made of its source package, and of Debian's Go.
find_benchmark() {
    local log=$state/etcd-benchmark.log
    benchmark=$state/etcd-benchmark
    [[ ! -x $benchmark ]] || return 0
    say "building etcd's benchmark tool; this takes a few minutes and 1.5 GB of temporary disk space"
    build_benchmark "$state/etcd-build" "$benchmark" >"$log" 2>&1 || {
        say "cannot build etcd's benchmark tool: $(tail -n 1 "$log"). Full log: '$log'."
        return 1
    }
}

# Makes program $2 in folder $1, of which nothing is left.
build_benchmark() (
    folder=$1 gopath=$1/usr/share/gocode
    trap 'rm -rf "$folder"' EXIT
    mkdir -p "$folder/packages" && cd "$folder/packages" && apt_newer update || return 1
    libraries=$(apt_newer install --print-uris --no-install-recommends -y golang-etcd-server-dev |
        grep -oE '/golang-[a-z0-9.+~-]*-dev_' | tr -d /_ | sort -u)
    # shellcheck disable=SC2086 # many names
    apt_newer download $libraries golang-1.24-go golang-1.24-src && apt_newer source --download-only etcd || return 1
    for package in *.deb; do dpkg-deb -x "$package" "$folder" || return 1; done
    tar -xzf etcd_*.orig.tar.gz -C "$gopath/src/go.etcd.io/etcd" --strip-components 1 --wildcards '*/tools/benchmark' &&
        cd "$gopath/src/go.etcd.io/etcd/tools/benchmark" || return 1
    env GOROOT="$folder/usr/lib/go-1.24" GOPATH="$gopath" GOCACHE="$folder/cache" GO111MODULE=off \
        GOTOOLCHAIN=local "$folder/usr/lib/go-1.24/bin/go" build -o "$2" .
)
