# shellcheck shell=bash
# The overlay's layer with our units, programs and their libraries, for nodes that boot no image.

# make_payload [PROGRAM …]
make_payload() {
    local payload=$rig/payload unit program
    local systemd=$payload/usr/lib/systemd
    mkdir -p "$payload"/usr/{bin,lib/sysusers.d,lib/tmpfiles.d} "$systemd"/system{,-generators,-preset}
    for unit in "$root"/services/*.{service,socket,target,timer,path,slice}; do
        [[ ! -f $unit ]] || install -m 644 "$unit" "$systemd/system/"
    done
    install -D -m 644 -t "$payload/usr/lib/martlet/compat" "$root"/services/compat/*
    install -m 755 "$root"/services/system-generators/* "$systemd/system-generators/"
    install -m 644 "$root"/services/system-preset/*.preset "$systemd/system-preset/"
    install -m 644 "$root"/services/sysusers.d/*.conf "$payload/usr/lib/sysusers.d/"
    install -m 644 "$root"/services/tmpfiles.d/*.conf "$payload/usr/lib/tmpfiles.d/"
    (($#)) || set -- "$("$root/compose/parts/shell/find-binaries")"/martlet{-store,-discovery,-scheduler,-update,-update-server,-provision,}
    for program in "$@"; do
        [[ ! -f $program ]] || install_program "$program" "$payload"
    done
    on_bridge cp -a "$payload" "$stage/payload"
}

# Installs a program, and the Swift libraries that it needs where the loader looks by default.
install_program() {
    local program=$1 payload=$2 folder library
    install -m 755 "$program" "$payload/usr/bin/$(basename "$program")"
    folder=$payload/usr/lib/$(dpkg-architecture -qDEB_HOST_MULTIARCH 2>/dev/null || echo "$(uname -m)-linux-gnu")
    mkdir -p "$folder"
    { ldd "$program" 2>/dev/null || true; } | awk '$3 ~ /swift/ { print $3 }' | while read -r library; do
        cp -u --remove-destination -L "$library" "$folder/"
    done
}
