# shellcheck shell=bash
# The root of a node in the modes host and root: an overlay whose changes last until the rig ends.

mount_overlay_root() {
    local lower=$stage/payload:/ layers=$stage/$name
    [[ $mode == host ]] || lower=$(cat "$rig/tree")
    mkdir -p "$layers"/{upper,work,units}
    mount -t overlay overlay -o "lowerdir=$lower,upperdir=$layers/upper,workdir=$layers/work" "$1"
    mkdir -p "$1"/{proc,sys,dev,run}
}

# Hides the host's own services, logs and home directories.
hide_host_files() {
    local place
    mount --bind "$stage/$name/units" etc/systemd/system
    for place in etc/init.d var/log tmp var/tmp home root; do
        [[ ! -d $place ]] || mount -t tmpfs -o mode=755 node "$place"
    done
    chmod 1777 tmp var/tmp
    mask run/systemd/system systemd-update-utmp{,-runlevel}.service ldconfig.service tmp.mount \
        systemd-{logind,machine-id-commit,user-sessions}.service plymouth-start.service
}

# Runs in the new root's directory.
prepare_overlay_root() {
    [[ $mode != host ]] || hide_host_files
    mask run/systemd/system systemd-firstboot.service
    mkdir -p var/lib/martlet
    mount --bind "$node/state" var/lib/martlet
    if [[ $mode == root ]]; then
        # podman's overlays cannot lie on another.
        mkdir -p "$node/containers" var/lib/containers
        mount --bind "$node/containers" var/lib/containers
        configure_podman
    fi
    # A link among these would lead to the host's file.
    rm -f etc/{fstab,crypttab,hostname,machine-id,hosts}
    touch etc/fstab etc/crypttab
    echo "$name" >etc/hostname
    printf '%s' "$name$rig" | md5sum | cut -c1-32 >etc/machine-id
    {
        echo "127.0.0.1 localhost $name"
        cat "$rig/hosts"
    } >etc/hosts
}
