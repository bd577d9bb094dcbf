#!/bin/sh
# What 'martlet cluster create' and 'martlet machine add' run on a machine, as root, over SSH.
# It reports facts and performs steps; Sources/provision/Takeover decides. Each step can be repeated.
# The CLI puts a line before this text that sets the arguments, and $0 is the value of SSH_CONNECTION.
set -eu
PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C
export PATH LC_ALL

connection=$0
work=/var/lib/martlet-takeover
records=/var/lib/martlet/provision
seed=lib/cloud/seed/nocloud
kept=/run/martlet-boot/state.tar
grub_files=/boot/martlet-takeover
leaving=/run/martlet-leaving.lock

# fact NAME VALUE...: the mark tells a fact from whatever the login shell prints.
fact() { printf '@%s\n' "$*"; }

# facts NAME: a fact for each line of the input.
facts() { sed "s/^/@$1 /"; }

fail() {
    echo "$*" >&2
    exit 1
}

have() { command -v "$1" >/dev/null; }

is_martlet() { grep -qx 'ID="\?martlet"\?' /etc/os-release; }

is_installed_martlet() { is_martlet && [ -e /run/martlet-boot/slot ]; }

user_keys() {
    home=$(getent passwd "${SUDO_USER:-root}" | cut -d : -f 6)
    grep -hs '^[^#]' "$home/.ssh/authorized_keys" "$home/.ssh/authorized_keys2" || true
}

# --- Facts ---------------------------------------------------------------------------------------

report_cluster() {
    # The middle part of a token is the public hash of the CA.
    [ ! -e /etc/martlet/provision.conf ] ||
        sed -n 's/^token = [^.]*\.\([0-9a-f]*\)\..*/@authority \1/p; s/^role = /@role /p' /etc/martlet/provision.conf
    [ ! -e /etc/martlet/cluster.conf ] || fact joined
    [ ! -e $records/removed ] || fact removed
    [ ! -e $records/join ] || facts join <$records/join
    [ -z "$(ls /var/lib/martlet/store 2>/dev/null)" ] || fact store
    if is_martlet && systemctl --quiet is-failed martlet-provision@boot.service; then
        fact provisioning-failed "$(systemctl show -P StatusText martlet-provision@boot.service)"
    fi
}

report_progress() {
    [ ! -e $work/digest ] || fact payload "$(cat $work/digest)"
    [ ! -e $work/attempt ] || fact attempt "$(cat $work/attempt)"
    [ ! -e $leaving ] || flock --nonblock --shared $leaving true || fact leaving
    ! systemctl --quiet is-active martlet-leave.timer martlet-leave.service || fact leaving
    grep -o 'martlet\.takeover=[^ ]*' /proc/cmdline | cut -d = -f 2 | facts takeover
    if is_martlet && ! is_installed_martlet; then
        fact in-memory
        fact disks "$(list_disks)"
        fact installation "$(systemctl show -P ActiveState martlet-install.service)"
        [ ! -e /run/martlet-install.log ] || tail -n 1 /run/martlet-install.log | facts installation-error
        [ ! -e /run/martlet-install.disk ] || fact written-disk "$(cat /run/martlet-install.disk)"
    fi
}

list_disks() { lsblk --json --nodeps --bytes --output KNAME,TYPE,SIZE,RO,RM,PTUUID,SERIAL,MODEL | tr -d '\n'; }

status() {
    sed -n 's/^\(ID\|ID_LIKE\)=/@system /p; s/^PRETTY_NAME=/@system-name /p' /etc/os-release | tr -d '"'
    fact boot "$(cat /proc/sys/kernel/random/boot_id)"
    fact host-name "$(cat /proc/sys/kernel/hostname)"
    [ -d /run/systemd/system ] || return 0
    fact systemd "$(systemctl is-system-running || true)"
    report_cluster
    report_progress
}

# report_drivers NAME PATH: the drivers of the hardware above a device. PCI bridges have the class 0x06.
report_drivers() {
    path=$(readlink -f "$2")
    while [ "${#path}" -gt 12 ]; do
        case $(readlink "$path/subsystem" || true):$(cat "$path/class" 2>/dev/null || true) in
        */pci:0x06*) ;;
        */pci:* | */virtio:* | */xen:* | */vmbus:*)
            driver=$path/driver
            [ ! -e "$driver/module" ] || driver=$driver/module
            [ ! -e "$driver" ] || fact driver "$1" "$(basename "$(readlink -f "$driver")")"
            ;;
        esac
        path=${path%/*}
    done
}

# The block devices below a mount point.
devices_of() {
    mountpoint -q "$1" || return 0
    for device in "$(findmnt --noheadings --nofsroot --first-only --output SOURCE "$1")" \
        /sys/fs/btrfs/"$(findmnt --noheadings --first-only --output UUID "$1")"/devices/*; do
        case $device in /sys/*) device=/dev/${device##*/} ;; esac
        [ ! -b "$device" ] || lsblk --inverse --list --noheadings --output KNAME,TYPE "$device"
    done
}

# GRUB boots an entry once only if it can write to its own folder.
can_boot_once() {
    have grub-reboot && grep -qs 'custom\.cfg' /boot/grub/grub.cfg && grep -q next_entry /boot/grub/grub.cfg || return
    case $(findmnt --noheadings --output FSTYPE --target /boot/grub) in ext? | xfs) ;; *) return 1 ;; esac
    ! devices_of "$(findmnt --noheadings --output TARGET --target /boot/grub)" | grep -qv ' \(disk\|part\)$'
}

report_hardware() {
    awk '/^MemTotal:/ { print "@memory", $2 } /^MemAvailable:/ { print "@available-memory", $2 }' /proc/meminfo
    df -k --output=avail /var/lib | tail -n 1 | facts free-space
    variable=/sys/firmware/efi/efivars/SecureBoot-8be4df61-93ca-11d2-aa0d-00e098032b8c
    [ ! -e $variable ] || od -An -tu1 -j 4 -N 1 $variable | facts secure-boot
    ! systemd-detect-virt --quiet --container || fact container
    ! can_boot_once || fact grub
    fact disks "$(list_disks)"
    for folder in / /boot /boot/efi /efi; do devices_of $folder; done | facts system-device
    for device in /sys/block/* /sys/class/net/*; do report_drivers "${device##*/}" "$device"; done
}

report_network() {
    fact links "$(ip -json -details address)"
    fact routes4 "$(ip -json -4 route)"
    fact routes6 "$(ip -json -6 route)"
    # With systemd-resolved, /etc/resolv.conf names only its stub.
    grep -hsE '^(nameserver|search|domain)' /run/systemd/resolve/resolv.conf /etc/resolv.conf | facts resolver
    if { nft list ruleset; iptables-save; } 2>/dev/null | grep -qiwE 'drop|reject'; then fact firewall; fi
}

# A machine that has booted the image without a cluster's cloud-config is a cluster of its own.
report_own_cluster() {
    [ -e /run/martlet/store.sock ] || return 0
    [ -e /etc/martlet/self-founded ] || [ ! -e /etc/martlet/provision.conf ] || return 0
    fact own-machines "$(martlet machine list --json --host unix:/run/martlet/store.sock --timeout 60s || true)"
    fact own-units "$(martlet unit list --json --host unix:/run/martlet/store.sock --timeout 60s || true)"
    fact own-keys "$(martlet store range --all --count-only --host unix:/run/martlet/store.sock --timeout 60s || true)"
}

inspect() {
    status
    fact connection "$connection"
    fact architecture "$(uname -m)"
    fact keys "$(user_keys | wc -l)"
    report_network
    if is_installed_martlet; then
        report_own_cluster
        [ ! -e $records/applied-config ] || fact cloud-config "$(base64 -w 0 $records/applied-config)"
    elif ! is_martlet; then
        report_hardware
    fi
}

# --- Whether the machines reach each other -------------------------------------------------------

# listen PORT: answers there with the boot ID for two minutes, so that a caller knows whom it has reached.
listen() {
    systemctl stop martlet-check.service 2>/dev/null || true
    systemd-run --quiet --collect --unit=martlet-check --property=RuntimeMaxSec=120 --service-type=exec \
        systemd-socket-activate --listen="$1" --accept --inetd cat /proc/sys/kernel/random/boot_id
}

# reach PORT ADDRESS...
reach() {
    port=$1
    shift
    for address; do
        if answer=$(timeout 15 bash -c 'exec <"/dev/tcp/$0/$1" || exit; read -r -t 5 id; echo "${id:-open}"' \
            "$address" "$port" 2>/dev/null); then
            fact reach "$address" "$answer"
        fi &
        if timeout 15 bash -c ': <"/dev/tcp/$0/22"' "$address" 2>/dev/null; then fact reach-ssh "$address"; fi &
    done
    wait
}

# --- Steps ---------------------------------------------------------------------------------------

# write_files FOLDER: each line of the input is 'MODE PATH BASE64', and the last is 'end'. printf is built in,
# so no content appears in a command line.
write_files() {
    while read -r mode path content; do
        [ "$mode" != end ] || return 0
        mkdir -p "$(dirname "$1/$path")"
        (umask 077 && printf %s "$content" | base64 -d >"$1/$path.new")
        chmod "$mode" "$1/$path.new"
        sync "$1/$path.new"
        mv "$1/$path.new" "$1/$path"
    done
    fail "the input is cut short"
}

# receive DIGEST: the input is the kit's payload.
receive() {
    mkdir -p $work
    chmod 700 $work
    rm -f $work/digest
    tar -x --no-same-owner -C $work
    (cd $work && sha256sum --check --quiet SHA256SUMS >&2) || fail "the files were damaged on their way"
    sync -f $work
    echo "$1" >$work/digest
}

# keep_logins TREE: copies the host keys and the user's keys.
keep_logins() {
    mkdir -p "$1/.state/etc/ssh/sshd_config.d"
    for key in /etc/ssh/ssh_host_ed25519_key /etc/ssh/ssh_host_ecdsa_key /etc/ssh/ssh_host_rsa_key; do
        [ -s $key ] || continue
        install -m 600 $key "$1/.state/etc/ssh/"
        [ ! -e $key.pub ] || install -m 644 $key.pub "$1/.state/etc/ssh/"
        [ $key = /etc/ssh/ssh_host_ed25519_key ] || echo "HostKey $key" >>"$1/.state/etc/ssh/sshd_config.d/60-host-keys.conf"
    done
    homes=home/core
    [ "${SUDO_USER:-root}" != root ] || homes="$homes root"
    for folder in $homes; do
        install -d -m 700 "$1/.state/$folder" "$1/.state/$folder/.ssh"
        (umask 077 && user_keys >"$1/.state/$folder/.ssh/authorized_keys")
    done
    chown -R 1000:1000 "$1/.state/home/core"
    chmod 700 "$1/.state"
}

# Prints the initrd, followed by a cpio archive with the files to keep. That must start at a multiple of 4.
make_initrd() {
    rm -rf $work/state
    write_files $work/state
    keep_logins $work/state
    tar -c --numeric-owner -f $work/state.tar -C $work/state .
    cat $work/initrd
    head -c $((4 - $(stat -c %s $work/initrd) % 4)) /dev/zero
    printf 070701
    printf %08x 1 $((0100600)) 0 0 1 0 "$(stat -c %s $work/state.tar)" 0 0 0 0 15 0
    printf 'live/state.tar\0\0\0\0'
    cat $work/state.tar
    rm -r $work/state $work/state.tar
}

add_grub_entry() {
    install -d -m 700 $grub_files
    cp $work/vmlinuz $grub_files/
    mv $work/initrd.full $grub_files/initrd
    folder=$(grub-mkrelpath $grub_files)
    touch /boot/grub/custom.cfg
    sed -i '/^menuentry .* martlet-takeover {$/,/^}$/d' /boot/grub/custom.cfg
    cat >>/boot/grub/custom.cfg <<TEXT
menuentry 'Martlet, from memory' --id martlet-takeover {
    search --no-floppy --file --set=root $folder/vmlinuz
    linux $folder/vmlinuz $1
    initrd $folder/initrd
}
TEXT
    grub-reboot martlet-takeover
}

# leave COMMAND...: runs it when this session has ended. 'status' says so meanwhile.
leave() {
    systemd-run --quiet --collect --unit=martlet-leave --on-active=1s --timer-property=AccuracySec=100ms "$@"
}

# A step goes on if its command is killed. The next command must not plan with a system that is about to end.
begin_leaving() {
    exec 9>$leaving
    flock 9
}

# jump kexec|grub KERNEL-ARGUMENTS: starts Martlet from memory. The input is for write_files.
jump() {
    begin_leaving
    make_initrd >$work/initrd.full
    if [ "$1" = kexec ]; then
        $work/load-kernel $work/vmlinuz $work/initrd.full "$2"
        rm $work/initrd.full
        action=kexec
    else
        add_grub_entry "$2"
        action=reboot
    fi
    echo "$1" >$work/attempt
    sync
    leave systemctl $action
}

# install_on DISK: the input is for write_files. The installation outlasts the connection.
install_on() {
    rm -rf /run/martlet-state
    write_files /run/martlet-state
    (cd /run/martlet-state && find . -type f -exec tar -r --numeric-owner -f $kept {} +)
    rm -r /run/martlet-state
    systemctl reset-failed martlet-install.service 2>/dev/null || true
    systemd-run --quiet --unit=martlet-install --remain-after-exit --property=StandardError=truncate:/run/martlet-install.log \
        sh -ec 'systemctl stop martlet-return.timer || true; echo $0 >/run/martlet-install.disk
            martlet install /dev/$0 --wipe --yes; systemctl reboot' "$1"
}

# Provisions a machine that runs the image again. The input is for write_files, and has 'user-data'.
join() {
    begin_leaving
    folder=$records
    [ ! -e /var/$seed/user-data ] || [ -e $records/user-data ] || folder=/var/$seed
    rm -rf /run/martlet-state
    write_files /run/martlet-state
    [ ! -d /run/martlet-state/.state/etc ] || cp -R /run/martlet-state/.state/etc/. /etc/
    install -m 600 /run/martlet-state/$seed/user-data $folder/user-data.new
    sync $folder/user-data.new
    mv $folder/user-data.new $folder/user-data
    rm -r /run/martlet-state
    leave martlet machine reset --local --yes
}

# in_boot ID STEP...: a step is meant for the system that was inspected.
in_boot() {
    [ "$1" = "$(cat /proc/sys/kernel/random/boot_id)" ] || fail "it has rebooted meanwhile"
    shift
    "$@"
}

umask 022
"$@"
fact end
