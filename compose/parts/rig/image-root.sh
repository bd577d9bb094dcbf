# shellcheck shell=bash
# The root of a node in mode image, mounted as compose/os/initrd does it, but without dm-verity.

# As the initrd does: the UUID of the slot's hash tree must begin the root hash on the UKI's command line.
require_matching_slot() {
    local argument size hash
    argument=$(LC_ALL=C grep -aoE -m 1 'martlet\.verity=[0-9]+,[0-9a-f]+,[0-9a-f]+' "$uki") ||
        fail "the kernel command line of '$uki' has no valid 'martlet.verity'"
    IFS=, read -r size hash _ <<<"${argument#*=}"
    [[ $(od -An -v -tx1 -j $((size + 16)) -N 16 "$node/slot-$slot" | tr -d ' \n') == "${hash:0:32}" ]] ||
        fail "slot $slot does not hold the file system of '$uki'"
}

# `mount -o loop` would reuse a device that an earlier boot still holds, and with it the cached blocks
# of a slot that has been rewritten since. Detaching a mounted device takes effect at the unmount.
mount_slot() {
    local device code=0
    device=$(losetup --find --show --read-only "$node/slot-$slot")
    mount -t erofs -o ro "$device" "$1" || code=$?
    losetup --detach "$device"
    return "$code"
}

mount_state() {
    local tree=$1 changes=$node/state/.state folder
    if [[ ! -d $changes ]]; then
        mkdir -p "$changes/etc"
        mkdir -m 700 "$changes"/{etc.work,root}
        chmod 700 "$changes"
    fi
    mount --bind "$node/state" "$tree/var"
    mount -t overlay overlay "$tree/etc" \
        -o "lowerdir=$tree/etc,upperdir=$changes/etc,workdir=$changes/etc.work,index=off,metacopy=off,redirect_dir=off,xino=off"
    mkdir -p "$changes"/{home,media,mnt,opt,srv}
    for folder in home media mnt opt srv root; do mount --bind "$changes/$folder" "$tree/$folder"; done
}

# A node that runs from slot b may write slot a, and so needs a copy of its own.
unshare_slot_a() {
    [[ $slot == b && $node/slot-a -ef $rig/.disk/slot-a ]] || return 0
    cp -a --reflink=auto "$node/slot-a" "$node/slot-a.new"
    mv "$node/slot-a.new" "$node/slot-a"
}

mount_image_root() {
    require_matching_slot
    unshare_slot_a
    mount_slot "$1"
    mount_state "$1"
    mount --bind "$node/efi" "$1/efi"
}

# The network namespace is that of the last boot: removes what podman and others made in it.
reset_network() {
    local link
    nft flush ruleset
    ip -brief link | while read -r link _; do
        link=${link%@*}
        [[ $link == lo || $link == eth* ]] || ip link delete "$link" 2>/dev/null || true
    done
}

configure_podman() {
    mkdir -p etc/containers/containers.conf.d
    sed "s/@FILES@/$(ulimit -Hn)/g; s/@PROCESSES@/$(ulimit -Hu | sed 's/unlimited/-1/')/g" \
        "$root/compose/parts/rig/containers.conf" >etc/containers/containers.conf.d/90-rig.conf
}

# Runs in the new root's directory.
prepare_image_root() {
    local each
    mkdir -p dev/disk/by-partlabel run/martlet-boot
    for each in a b; do
        touch "dev/disk/by-partlabel/martlet-root-$each"
        mount --bind "$node/slot-$each" "dev/disk/by-partlabel/martlet-root-$each"
    done
    echo "$slot" >run/martlet-boot/slot
    [[ ! -e $node/started ]] || reset_network
    configure_podman
}
