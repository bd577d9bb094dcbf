# shellcheck shell=bash
# A node's disk in mode image: the ESP as a directory, the slots as files, the state as a directory.

require_image_support() {
    local program
    for program in partx losetup mcopy nft python3; do
        have "$program" || skip "'$program' is missing. Run 'apt-get install mtools nftables python3 util-linux'."
    done
    [[ -e /dev/loop-control ]] || skip "this kernel or container has no loop devices."
    grep -qw erofs /proc/filesystems || modprobe erofs 2>/dev/null || skip "this kernel cannot mount erofs."
}

# Prints the offset and size, in bytes, of the partition of image $1 that has the label $2.
find_partition() {
    partx --noheadings --raw --output START,SECTORS,NAME "$1" 2>/dev/null |
        awk -v label="$2" '$3 == label { printf "%.0f %.0f\n", $1 * 512, $2 * 512; found = 1 } END { exit !found }'
}

require_image() {
    local label
    [[ -f $1 ]] || fail "there is no image '$1'. Run 'compose/image' to build one."
    for label in martlet-esp martlet-root-a martlet-root-b; do
        find_partition "$1" "$label" >/dev/null ||
            fail "'$1' has no partition '$label'. Give the .raw file that 'compose/image' builds."
    done
}

# Copies the partitions of image $1 into $rig/.disk. The ESP is read with mtools: not every kernel has vfat.
unpack_image() {
    local image=$1 disk=$rig/.disk offset size slot
    mkdir -p "$disk/efi"
    read -r offset size < <(find_partition "$image" martlet-esp)
    MTOOLS_SKIP_CHECK=1 mcopy -s -n -i "$image@@$offset" '::*' "$disk/efi/" ||
        fail "cannot read the EFI system partition of '$image'."
    for slot in a b; do
        read -r offset size < <(find_partition "$image" "martlet-root-$slot")
        "$root/compose/parts/rig/copy-range" "$image" "$offset" "$size" "$disk/slot-$slot"
    done
}

# make_disk NODE [CLOUD-CONFIG]: the nodes share slot a, which nothing writes while it runs. See unshare_slot_a.
make_disk() {
    cp -a --reflink=auto "$rig"/.disk/{efi,slot-b} "$rig/$1/"
    ln "$rig/.disk/slot-a" "$rig/$1/"
    [[ -z ${2:-} ]] || install -D -m 600 "$2" "$rig/$1/state/lib/martlet/provision/user-data"
}

# Loop devices detach when their node ends, unless it was killed between attaching and mounting.
detach_slots() {
    local slot
    for slot in "$rig"/*/slot-[ab]; do
        [[ -f $slot ]] || continue
        losetup --noheadings --output NAME --associated "$slot" | xargs -r losetup --detach 2>/dev/null || true
    done
}
