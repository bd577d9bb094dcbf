# shellcheck shell=bash
# The overlay's layer with our units, programs and their libraries, for nodes that boot no image.

# make_payload [PROGRAM …]
make_payload() {
    local payload unit program programs=()
    # Through the holder, because only it sees the stage's tmpfs.
    payload=/proc/$(live_pid "$rig/holder")/root$stage/payload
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
        [[ ! -f $program ]] || programs+=("$program")
    done
    ((${#programs[@]} == 0)) || install_programs "$payload" "${programs[@]}"
}

# install_programs PAYLOAD PROGRAM …: also puts their Swift libraries where the loader looks by default.
install_programs() {
    local payload=$1 folder
    shift
    install -m 755 -t "$payload/usr/bin" "$@"
    folder=$payload/usr/lib/$(uname -m)-linux-gnu
    mkdir -p "$folder"
    { ldd "$@" 2>/dev/null || true; } | awk '$3 ~ /swift/ { print $3 }' | sort -u | xargs -r cp -L -t "$folder"
}
