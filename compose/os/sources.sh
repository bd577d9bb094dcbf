# shellcheck shell=bash
# Sets $sources to apt's lines for Debian 13, on the mirror that this machine uses.

# shellcheck disable=SC2016 # apt expands the field
sites=$(apt-get indextargets --format '$(SITE)' | sort -u)
mirror=$(grep -m 1 'debian/\?$' <<<"$sites") || {
    echo "apt has no Debian mirror in its package lists. Run 'apt-get update'." >&2
    exit 1
}
deb="deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]"
sources=("$deb $mirror trixie main")
if security=$(grep -m 1 'debian-security/\?$' <<<"$sites"); then
    sources+=("$deb $security trixie-security main")
fi
