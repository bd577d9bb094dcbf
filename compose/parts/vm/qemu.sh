# shellcheck shell=bash
# Runs QEMU. A machine's folder holds its disk, its firmware variables and its settings.

readonly firmware_code=/usr/share/OVMF/OVMF_CODE_4M.fd firmware_variables=/usr/share/OVMF/OVMF_VARS_4M.fd
readonly disk_size=8G trial_boot_limit=15

# make_disk FOLDER: a copy-on-write disk, larger than FOLDER/.image.
make_disk() {
    local format=raw size=()
    [[ $(head -c 3 "$1/.image" | tr -d '\0') != QFI ]] || format=qcow2
    (($(stat -c %s "$1/.image") >= $(numfmt --from=iec "$disk_size"))) || size=("$disk_size")
    qemu-img create -q -f qcow2 -F "$format" -b .image "$1/disk.qcow2" "${size[@]}"
    cp "$firmware_variables" "$1/firmware-variables"
}

# make_config_drive FOLDER CLOUD-CONFIG
make_config_drive() {
    local drive=$1/config-drive.img
    mkfs.vfat -C -n config-2 "$drive" 8192 >/dev/null 2>&1
    mmd -i "$drive" ::openstack ::openstack/latest
    mcopy -i "$drive" "$2" ::openstack/latest/user_data
}

# run_qemu FOLDER ACCELERATOR ARGUMENT...: starts QEMU in the background and records it.
run_qemu() (
    cd "$1" || exit
    # Without vector instructions: emulated, they halve the speed of SHA-256.
    local cpu=(-accel "tcg,thread=multi,tb-size=256" -cpu "qemu64,+rdrand")
    [[ $2 == tcg ]] || cpu=(-accel kvm -cpu host)
    # Without a flash drive, QEMU runs SeaBIOS.
    local flash=()
    grep -qsx bios firmware || flash=(-drive "if=pflash,format=raw,readonly=on,file=$firmware_code"
        -drive "if=pflash,format=raw,file=firmware-variables")
    setsid nsenter --net="$(network_namespace)" qemu-system-x86_64 "${cpu[@]}" -M q35 \
        -nodefaults -no-user-config -display none "${flash[@]}" \
        -drive if=none,id=disk,format=qcow2,file=disk.qcow2 -device virtio-blk-pci,drive=disk,bootindex=0 \
        -chardev file,id=console,path=console.log,append=on -serial chardev:console \
        -device virtio-rng-pci -device i6300esb "${@:3}" </dev/null >qemu.log 2>&1 &
    record_process pid $!
)

boot_machine() {
    local folder=$vms/$1 number key arguments
    number=$(<"$folder/number")
    key=$(base64 -w 0 "$vms/.ssh-key.pub")
    mapfile -t arguments < <(printf %s "${MARTLET_VM_QEMU:-}")
    arguments+=(
        -name "$1" -m "$(<"$folder/memory")" -monitor pipe:monitor
        -netdev "tap,id=net,ifname=tap$number,script=no,downscript=no"
        -device "virtio-net-pci,netdev=net,romfile=,mac=$(mac_address "$number")"
        -smbios "type=11,value=io.systemd.credential.binary:ssh.authorized_keys.root=$key"
    )
    # The kernel's test of the timer interrupt can fail on a busy host, and then it panics. Under KVM it skips the test.
    [[ $(<"$vms/.accelerator") == kvm ]] ||
        arguments+=(-smbios "type=11,value=io.systemd.stub.kernel-cmdline-extra=no_timer_check")
    [[ ! -f $folder/config ]] || arguments+=(-fw_cfg "name=opt/org.martlet/config,file=config")
    [[ ! -f $folder/config-drive.img ]] || arguments+=(-drive "if=virtio,format=raw,readonly=on,file=config-drive.img")
    [[ -p $folder/monitor.in ]] || mkfifo "$folder"/monitor.{in,out}
    run_qemu "$folder" "$(<"$vms/.accelerator")" "${arguments[@]}"
}

press_power_button() { echo system_powerdown 1<>"$vms/$1/monitor.in"; }

reached_systemd() { grep -qs 'Welcome to' "$1/console.log"; }

trial_has_ended() { reached_systemd "$1" || has_ended "$1/pid" || grep -qs 'KVM.*error' "$1/qemu.log"; }

# Some nested hypervisors offer /dev/kvm but cannot run a stock kernel, so only a boot can tell.
kvm_boots() {
    local trial=$vms/.trial
    [[ -w /dev/kvm ]] || return 1
    say "testing KVM with a trial boot (once)"
    mkdir "$trial"
    ln "$vms/.image" "$trial/"
    make_disk "$trial"
    run_qemu "$trial" kvm -m 512 -smbios type=11,value=io.systemd.stub.kernel-cmdline-extra=systemd.show_status=1
    wait_until "$trial_boot_limit" trial_has_ended "$trial" || true
    kill_recorded "$trial/pid"
    reached_systemd "$trial"
}

# Prints kvm or tcg. The verdict holds until this host reboots.
choose_accelerator() {
    local verdict
    case ${MARTLET_VM_ACCEL:-} in
    kvm | tcg) echo "$MARTLET_VM_ACCEL" && return ;;
    ?*) misuse "MARTLET_VM_ACCEL is '$MARTLET_VM_ACCEL'; use 'kvm' or 'tcg'." ;;
    esac
    verdict=$cache/accelerator-$(</proc/sys/kernel/random/boot_id)
    if [[ ! -s $verdict ]]; then
        [[ -d $cache ]] || install -d -o "${SUDO_UID:-0}" -g "${SUDO_GID:-0}" "$cache"
        if kvm_boots; then echo kvm; else echo tcg; fi >"$verdict.$$"
        mv "$verdict.$$" "$verdict"
    fi
    cat "$verdict"
}
