# shellcheck shell=bash
# The key that signs releases. Machines accept only updates that it has signed.

# generate_key PATH
generate_key() {
    (umask 077 && mkdir -p "${1%/*}" && openssl genpkey -algorithm ed25519 -out "$1") ||
        fail "cannot write the release key '$1' with openssl."
}

# Exports MARTLET_RELEASE_KEY for a real release. The key is not in the checkout, which 'git clean' empties.
choose_release_key() {
    [[ -z ${MARTLET_RELEASE_KEY:-} ]] || return 0
    export MARTLET_RELEASE_KEY=$HOME/.config/martlet/release.pem
    [[ ! -e $MARTLET_RELEASE_KEY ]] || return 0
    if [[ -e $state/keys/release.pem ]]; then
        say "copying this checkout's release key to '$MARTLET_RELEASE_KEY'"
        (umask 077 && install -D -m 600 "$state/keys/release.pem" "$MARTLET_RELEASE_KEY")
    else
        say "generating the release key '$MARTLET_RELEASE_KEY'; keep it: machines accept only updates that it signed"
        generate_key "$MARTLET_RELEASE_KEY"
    fi
}
