# shellcheck shell=bash
# An apt that shares no settings and no state with the machine's own. It reads
#   MARTLET_MIRROR, MARTLET_SECURITY_MIRROR   the archives of trixie and trixie-security
#   MARTLET_ARCHIVE_KEY                       a key or keyring to trust in place of Debian's
#   MARTLET_ARCHIVE_CAS                       the CAs of an https mirror
#   MARTLET_APT_SETTINGS                      further lines of apt.conf
# and http_proxy, https_proxy and no_proxy.

# shellcheck source-path=SCRIPTDIR source=../fail.sh
source "$(dirname "${BASH_SOURCE[0]}")/../fail.sh"
export LC_ALL=C
umask 022

mirror=${MARTLET_MIRROR:-http://deb.debian.org/debian}
mirror=${mirror%/}
security_mirror=${MARTLET_SECURITY_MIRROR:-$mirror-security}
security_mirror=${security_mirror%/}
# The exit code if the archive cannot be reached: EX_TEMPFAIL.
readonly unreachable=75

without_passwords() { sed -E 's|://[^/]*@|://|g'; }

# configure_apt LISTS: sets $apt_root, a temporary folder, which holds LISTS if that is relative. apt has no sources yet.
configure_apt() {
    apt_root=$(mktemp -d)
    trap 'rm -rf "$apt_root"' EXIT
    mkdir -p "$apt_root"/{etc/apt/{apt.conf,preferences,sources.list}.d,var/{cache/apt/archives,lib/apt/lists}/partial,var/log/apt}
    : >"$apt_root/status"
    export APT_CONFIG=$apt_root/apt.conf
    cat >"$APT_CONFIG" <<TEXT
Dir "$apt_root/";
Dir::State::lists "$1/";
Dir::State::status "$apt_root/status";
Dir::Cache::srcpkgcache "";
APT::Architecture "amd64";
APT::Architectures { "amd64"; };
APT::Install-Recommends "false";
APT::Sandbox::User "root";
Acquire::Languages "none";
Acquire::PDiffs "false";
Acquire::Retries "2";
Acquire::Retries::Delay "false";
Acquire::http::Timeout "30";
// Otherwise apt counts itself among the essential packages.
pkgCacheGen::ForceEssential ",";
quiet "1";
${MARTLET_ARCHIVE_CAS:+Acquire::https::CaInfo \"$MARTLET_ARCHIVE_CAS\";}
${MARTLET_APT_SETTINGS:-}
TEXT
}

add_debian_sources() {
    local url key=/usr/share/keyrings/debian-archive-keyring.gpg
    for url in "$mirror" "$security_mirror"; do
        [[ $url =~ ^https?://[^[:space:]#]+$ ]] ||
            fail "the mirror '$(without_passwords <<<"$url")' is not an http or https URL"
    done
    if [[ -n ${MARTLET_ARCHIVE_KEY:-} ]]; then
        # apt tells the two formats by the file's name.
        if grep -q 'BEGIN PGP' "$MARTLET_ARCHIVE_KEY"; then key=$apt_root/key.asc; else key=$apt_root/key.gpg; fi
        cp "$MARTLET_ARCHIVE_KEY" "$key"
    fi
    printf 'deb [signed-by=%s] %s main\n' "$key" "$mirror trixie" "$key" "$security_mirror trixie-security" \
        >"$apt_root/etc/apt/sources.list"
}

# Prints the names of the packages that 'apt-get install' with these arguments would download.
needed_packages() {
    local output
    output=$(apt-get install --print-uris --yes -qq "$@" 2>&1) || {
        # Only without -qq does apt name the dependency.
        output=$(apt-get install --simulate "$@" 2>&1) || echo "$output" >&2
        fail "a package does not install: $(grep -m 1 -E ' : (Pre)?(Depends|Conflicts|Breaks)|^E: ' <<<"$output" |
            sed -E 's/^(E:)? +//')"
    }
    awk '/^\047/ { sub(/_.*/, "", $2); print $2 }' <<<"$output"
}

# fail_to_fetch OUTPUT: names the cause in the output of a download that failed.
fail_to_fetch() {
    local output url reason
    output=$(without_passwords <<<"$1")
    echo "$output" >&2
    [[ $output != *"No space left on device"* ]] || fail "the disk is full"
    if [[ $output =~ Release\ file\ for\ ([^ ]+)/InRelease\ is\ expired\ \(invalid\ since\ ([^\)]+) ]]; then
        fail "the archive '${BASH_REMATCH[1]}' is stale: its Release file expired ${BASH_REMATCH[2]} ago"
    elif [[ $output =~ Release\ file\ for\ ([^ ]+)/InRelease\ is\ not\ valid\ yet ]]; then
        fail "the Release file of the archive '${BASH_REMATCH[1]}' is not valid yet: check this machine's clock"
    fi
    # Each failure is a line "Err:N URL …", and its reason on the next. That of a signature comes first here.
    output=$(awk '/^Err:/ { url = $2; getline; $1 = $1; print url, $0 }' <<<"$output" | grep . ||
        echo "$(without_passwords <<<"$mirror") $(grep -m 1 '^E: ' <<<"$output")")
    if read -r url reason < <(grep -E '^\S+ .*(sqv|gpgv|[Ss]ignature|[Ss]igned file)' <<<"$output"); then
        fail "the signature of the archive '$url' is bad, or its key is unknown: $reason"
    elif read -r url reason < <(grep -E 'Hash Sum mismatch|unexpected size' <<<"$output"); then
        fail "a file of the archive '$url' does not match the archive's signature: $reason"
    fi
    read -r url reason <<<"$output"
    # A server that lacks a suite has answered, so the machine is not offline.
    [[ $reason == 404* ]] || failure_code=$unreachable
    fail "cannot reach the archive '$url': $reason"
}
