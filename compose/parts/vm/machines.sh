# shellcheck shell=bash
# The verbs that create, start, stop and delete machines.

readonly max_machines=16 min_memory=192 shutdown_limit=180
image="" config="" config_drive="" memory=512 firmware=uefi

names() {
    local file
    for file in "$vms"/*/number; do
        [[ ! -f $file ]] || echo "$(<"$file") $(basename "${file%/*}")"
    done | sort -n | cut -d ' ' -f 2
}

require_machine() {
    [[ -n $1 ]] || misuse "which machine? Run 'compose/vm list'."
    require_up
    [[ -f $vms/$1/number ]] || fail "there is no machine '$1'. Run 'compose/vm list'."
}

parse_options() {
    local file
    while (($#)); do
        case $1 in
        --image) image=${2:-} ;;
        --config) config=${2:-} ;;
        --config-drive) config_drive=${2:-} ;;
        --firmware) firmware=${2:-} ;;
        --memory) memory=${2:-} ;;
        *) misuse "unknown argument '$1'. Run 'compose/vm --help'." ;;
        esac
        [[ -n ${2:-} ]] || misuse "'$1' needs a value. Run 'compose/vm --help'."
        shift 2
    done
    [[ $memory =~ ^[1-9][0-9]{0,6}$ ]] && ((memory >= min_memory)) ||
        misuse "invalid memory '$memory': give a number of MiB, at least $min_memory."
    [[ $firmware == uefi || $firmware == bios ]] || misuse "invalid firmware '$firmware': use uefi or bios."
    for file in "$image" "$config" "$config_drive"; do
        [[ -z $file || -f $file ]] || fail "there is no file '$file'."
    done
}

require_disk_image() {
    [[ -n $image ]] || misuse "which image? Add '--image FILE'; 'compose/image' builds one."
    [[ $(head -c 3 "$image" | tr -d '\0') == QFI || $(head -c 520 "$image" | tail -c 8 | tr -d '\0') == "EFI PART" ]] ||
        fail "'$image' is not a disk image. Give a .raw or .qcow2 file of 'compose/image'."
}

# The folder is deleted as a whole, so it must be one that 'up' made.
require_own_folder() {
    [[ -e $vms/.machines || -z $(ls -A "$vms" 2>/dev/null) ]] ||
        fail "'$vms' holds other files. Set MARTLET_VM to a new folder."
}

# A link of our own keeps the disks valid when the image is built again.
link_image() { ln -L "$image" "$1" 2>/dev/null || cp --sparse=always "$image" "$1"; }

# create_machine NAME NUMBER
create_machine() {
    local folder=$vms/$1
    mkdir "$folder"
    if [[ -n $image ]]; then link_image "$folder/.image"; else ln "$vms/.image" "$folder/"; fi
    make_disk "$folder"
    echo "$memory" >"$folder/memory"
    echo "$firmware" >"$folder/firmware"
    [[ -z $config ]] || cp "$config" "$folder/config"
    [[ -z $config_drive ]] || make_config_drive "$folder" "$config_drive"
    connect_machine "$1" "$2"
    echo "$2" >"$folder/number"
}

await_boot() {
    local verdict
    connect "$1" progress
    say "$1: reachable at $network.$(<"$vms/$1/number") after $SECONDS s; waiting for its services"
    verdict=$(run_in "$1" timeout "$boot_limit" systemctl is-system-running --wait </dev/null) || true
    say "$1: ${verdict:-no answer from systemd} after $SECONDS s"
    [[ $verdict != running ]] || return 0
    [[ $verdict == degraded ]] || fail "machine '$1' did not finish booting. See 'compose/vm console $1'."
    run_in "$1" systemctl --failed --plain --no-legend </dev/null >&2
}

up() {
    local count=${1:-} i
    [[ $count =~ ^[1-9][0-9]?$ ]] && ((count <= max_machines)) ||
        misuse "invalid number of machines '$count': 1 to $max_machines are possible."
    parse_options "${@:2}"
    require_disk_image
    has_ended "$vms/network.pid" || fail "machines are already up in '$vms'. Run 'compose/vm down' first."
    make_state
    install_packages vm
    down
    install -d -m 700 "$vms"
    touch "$vms/.machines"
    trap down EXIT
    link_image "$vms/.image"
    image=""
    ssh-keygen -q -t ed25519 -N "" -C compose/vm -f "$vms/.ssh-key"
    start_network
    choose_accelerator >"$vms/.accelerator"
    [[ $(<"$vms/.accelerator") == kvm ]] || say "KVM is not usable here; an emulated boot takes a minute or more"
    for ((i = 1; i <= count; i++)); do create_machine "n$i" "$i"; done
    # From here on a failure leaves the machines, so that their consoles can be read.
    trap - EXIT
    for ((i = 1; i <= count; i++)); do start_booting "n$i"; done
    for ((i = 1; i <= count; i++)); do await_boot "n$i"; done
}

add() {
    local name=${1:-} number
    [[ $name =~ ^[a-z][a-z0-9-]{0,30}$ ]] ||
        misuse "invalid name '$name': use a letter, then up to 30 of a-z, 0-9 and '-'."
    parse_options "${@:2}"
    [[ -z $image ]] || require_disk_image
    {
        flock 9
        [[ ! -e $vms/$name ]] || fail "the name '$name' is taken. Run 'compose/vm list'."
        number=$(($(names | wc -l) + 1))
        ((number <= max_machines)) || fail "at most $max_machines machines are possible."
        create_machine "$name" "$number"
    } 9<"$vms/.machines"
    start "$name"
}

start_booting() {
    has_ended "$vms/$1/pid" || fail "machine '$1' is already running."
    disconnect "$1"
    say "$1: booting"
    boot_machine "$1"
}

start() {
    if (($# > 1)); then
        [[ $2 == --firmware && $# -le 3 ]] || misuse "'start' takes only '--firmware'. Run 'compose/vm --help'."
        parse_options "${@:2}"
        is_running "$vms/$1/pid" || echo "$firmware" >"$vms/$1/firmware"
    fi
    start_booting "$1"
    await_boot "$1"
}

power_off() {
    is_running "$vms/$1/pid" || return 0
    press_power_button "$1"
    wait_until "$shutdown_limit" has_ended "$vms/$1/pid" ||
        fail "machine '$1' is still on after $shutdown_limit s. Run 'compose/vm crash $1'."
}

list() {
    local name
    for name in $(names); do
        printf '%s\t%s.%s\t%s\n' "$name" "$network" "$(<"$vms/$name/number")" \
            "$(is_running "$vms/$name/pid" && echo on || echo off)"
    done
}

down() {
    local name
    require_own_folder
    for name in $(names); do
        disconnect "$name"
        kill_recorded "$vms/$name/pid"
    done
    kill_recorded "$vms/.trial/pid"
    kill_recorded "$vms/network.pid"
    rm -rf --one-file-system "$vms"
}
