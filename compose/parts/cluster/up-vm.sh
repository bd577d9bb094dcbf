# shellcheck shell=bash
# compose/up --vm: a cluster of three QEMU machines. $vm_folder holds what `martlet cluster init` wrote,
# and bin/martlet, which runs the CLI on the machines' network with those credentials.

vm_folder=$state/up-vm
readonly vm_count=3 vm_health_limit=600 vm_progress_interval=10 vm_dashboard=127.0.0.1:2399

# Whether the machines of compose/vm are those that compose/up booted.
has_own_vms() {
    [[ -f $vm_folder/member.yaml ]] && as_root cmp -s "$vm_folder/member.yaml" "${MARTLET_VM:-$state/vm}/n1/config"
}

vms_are_up() { "$root/compose/vm" list >/dev/null 2>&1; }

init_vm_cluster() {
    local options=() i
    for ((i = 1; i <= vm_count; i++)); do options+=(--member "n$i=10.99.0.$i"); done
    # Emulated CPUs need these, and whether KVM works is known only when a machine boots.
    [[ ${MARTLET_VM_ACCEL:-} == kvm ]] || options+=(--store-option election-ms=2000 --store-option heartbeat-ms=200)
    rm -rf "$vm_folder"
    "$binaries/martlet" cluster init "$vm_folder" --no-install "${options[@]}" >/dev/null ||
        fail "cannot write the cluster's credentials into '$vm_folder'."
}

# The variables of a cluster on this host would override the config file.
write_vm_cli() {
    mkdir -p "$vm_folder/bin"
    {
        echo '#!/bin/bash'
        printf '%q ' exec env "MARTLET_STATE=$state" "MARTLET_VM=$(realpath -m "${MARTLET_VM:-$state/vm}")" \
            "$root/compose/vm" outside env -u MARTLET_HOST "MARTLET_CONFIG=$(realpath "$vm_folder")/config" \
            "$(realpath "$binaries")/martlet"
        echo '"$@"'
    } >"$vm_folder/bin/martlet"
    chmod 755 "$vm_folder/bin/martlet"
}

# Prints what the cluster has; succeeds when it is healthy and complete.
vm_cluster_state() {
    local status code=0
    status=$("$vm_folder/bin/martlet" status --json 2>/dev/null) || code=$?
    python3 -c 'import json, sys
status = json.loads(sys.argv[1] or "{}")
voters = sum(member.get("role") in ("leader", "follower") for member in status.get("members", []))
machines, count = status.get("machines") or 0, int(sys.argv[2])
print(f"{voters} of {count} store members, {machines} of {count} schedulers")
sys.exit(min(voters, machines) < count)' "$status" "$vm_count" && ((code == 0))
}

await_vm_cluster() {
    local begun=$SECONDS now shown="" shown_at=0
    until now=$(vm_cluster_state); do
        if [[ $now != "$shown" ]] || ((SECONDS - shown_at >= vm_progress_interval)); then
            say "forming the cluster: $now ($((SECONDS - begun)) s)"
            shown=$now shown_at=$SECONDS
        fi
        ((SECONDS - begun < vm_health_limit)) ||
            fail "the cluster is not healthy after $vm_health_limit s. Run" \
                "'compose/vm exec n1 martlet provision status' or 'compose/vm console n1'."
        sleep 1
    done
}

# The server runs on the machines' network, and socat passes this host's connections to it.
start_vm_dashboard() {
    local outside=(env "MARTLET_STATE=$state" "MARTLET_VM=${MARTLET_VM:-$state/vm}" "$root/compose/vm" outside)
    stop_vm_dashboard
    as_root setsid --fork "${outside[@]}" "$binaries/martlet-update-server" --packages "$vm_folder/releases" \
        --config /dev/null --listen 10.99.0.254 --dashboard "$vm_dashboard" --metrics-address none \
        --store 10.99.0.1:2390,10.99.0.2:2390,10.99.0.3:2390 --ca-file "$vm_folder/pki/ca.crt" \
        --cert-file "$vm_folder/pki/client-root.crt" --key-file "$vm_folder/pki/client-root.key" \
        </dev/null &>"$vm_folder/dashboard.log"
    printf '#!/bin/bash\nexec %s\n' "$(printf '%q ' "${outside[@]}" socat - "TCP:$vm_dashboard")" >"$vm_folder/bin/relay"
    chmod 755 "$vm_folder/bin/relay"
    as_root setsid --fork socat "TCP-LISTEN:${vm_dashboard#*:},bind=${vm_dashboard%:*},fork,reuseaddr" \
        "EXEC:$vm_folder/bin/relay" </dev/null &>>"$vm_folder/dashboard.log"
}

stop_vm_dashboard() { as_root pkill -f -- "(--package[s] $vm_folder/releases|EXE[C]:$vm_folder/bin/relay)" || true; }

up_vms() {
    ((EUID == 0)) || { have sudo && sudo -v; } || fail "--vm needs root or sudo, for the image and the network."
    if vms_are_up; then
        has_own_vms || fail "compose/vm already runs other machines. Run 'compose/vm down' first."
    else
        "$root/compose/image" --fast --version 0.vm >/dev/null
        init_vm_cluster
        "$root/compose/vm" up "$vm_count" --image "$state/image/martlet-0.vm.raw" --config "$vm_folder/member.yaml"
    fi
    write_vm_cli
    await_vm_cluster
    start_vm_dashboard
    "$vm_folder/bin/martlet" status
    cat <<TEXT

Dashboard: http://$vm_dashboard/

To try:
  export PATH=$(printf %q "$vm_folder/bin"):\$PATH    # a 'martlet' that reaches these machines
  martlet dashboard    # prints a link that signs you in
  martlet machine list
  martlet store put greeting hello
  martlet update status --machine n1
  compose/vm ssh n1
  compose/vm crash n2; martlet status; compose/vm start n2
  compose/vm add w1 --config $(printf %q "$vm_folder/worker.yaml")    # a worker joins
./compose/down stops the machines and deletes their disks.
TEXT
}

# The credentials are of no use without the disks.
down_vms() {
    [[ -d $vm_folder ]] || return 0
    stop_vm_dashboard
    if has_own_vms; then
        "$root/compose/vm" down
        say "stopped the virtual machines and deleted their disks"
    fi
    rm -rf --one-file-system "$vm_folder"
}
