# shellcheck shell=bash
# The CA and the access control of compose/up's cluster, without which any user of this host would be root in it.
#   FOLDER/pki      the CA, and the certificates of the members, the machines and the user root
#   FOLDER/config   the CLI's settings

# The daemons of this host, and those of the node.
up_machines() { printf '%s\n' "$(host_name)" n1 | sort -u; }

# make_certificates FOLDER FIRST-CLIENT-PORT
make_certificates() {
    local pki=$1/pki name
    if [[ ! -d $pki ]]; then
        # Members with and without TLS cannot talk to each other.
        [[ ! -d $1/m1 ]] || "$root/compose/down"
        rm -rf "$pki.new"
        "$binaries/martlet" cert ca "$pki.new" &>/dev/null && chmod 700 "$pki.new" &&
            "$binaries/martlet" cert client root --dir "$pki.new" --days 3000 &>/dev/null &&
            mv "$pki.new" "$pki" || fail "cannot make a CA in '$pki'."
    fi
    for name in m1 m2 m3 $(up_machines); do
        [[ -e $pki/member-$name.crt ]] ||
            "$binaries/martlet" cert member "$name" --dir "$pki" --days 3000 --address 127.0.0.1 \
                --address "$node_address" &>/dev/null || fail "cannot make a certificate for '$name' in '$pki'."
    done
    printf '%s\n' "store = $(client_addresses "$2")" "ca-file = pki/ca.crt" "cert-file = pki/client-root.crt" \
        "key-file = pki/client-root.key" >"$1/config"
}

# Needs $MARTLET_CONFIG.
enable_access_control() {
    local user users
    users=$("$binaries/martlet" user list)
    for user in root $(up_machines | sed s/^/member:/); do
        grep -qwF "$user" <<<"$users" || "$binaries/martlet" user add "$user" --no-password
        "$binaries/martlet" user grant-role "$user" root
    done &>/dev/null
    "$binaries/martlet" store auth enable &>/dev/null || fail "cannot turn access control on: see '$1/m*/log'."
}

# The image is no place for keys, because other users can read it. The CA's key encrypts the backups.
give_node_certificates() {
    ! node_rig "$1" exec n1 cmp -s - /etc/martlet/pki/machine.crt <"$1/pki/member-n1.crt" || return 0
    tar -cC "$1/pki" ca.crt ca.key member-n1.key member-n1.crt | node_rig "$1" exec n1 sh -ec '
        mkdir -p /etc/martlet/pki && cd /etc/martlet/pki && tar -x --no-same-owner
        chgrp martlet member-n1.key && chmod 640 member-n1.key
        mv member-n1.key machine.key && mv member-n1.crt machine.crt' || return
    ! has_image_node "$1" || node_rig "$1" exec n1 systemctl restart --no-block martlet.target
}

# It is refused until the node has reported that it can.
isolate_projects() { "$binaries/martlet" isolation on --yes &>/dev/null; }
