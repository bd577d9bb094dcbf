# shellcheck shell=bash
# A cluster of store members on loopback as plain processes, in one directory:
#   FOLDER/token            the cluster token, generated once
#   FOLDER/m1/data          the member's data directory
#   FOLDER/m1/log           its log
#   FOLDER/m1/pid           its supervisor: process id and start time
#   FOLDER/m1/member        the member: process id and start time
#   FOLDER/m1/binary        the checksum of the binary it runs
# Used by compose/up and, through with-cluster, by compose/demo and tests.

readonly leader_limit=30 orderly_stop_limit=35

# Member $2 of cluster $1 listens here; $3 is the first client port, peers are ten below, metrics ten
# above.
client_port() { echo $(($2 + $1 - 1)); }
peer_port() { echo $(($2 - 10 + $1 - 1)); }
metrics_port() { echo $(($2 + 10 + $1 - 1)); }

initial_cluster() {
    local i text=""
    for i in 1 2 3; do
        text+=${text:+,}m$i=127.0.0.1:$(peer_port "$i" "$1")/127.0.0.1:$(client_port "$i" "$1")
    done
    printf '%s\n' "$text"
}

client_addresses() {
    local i text=""
    for i in 1 2 3; do text+=${text:+,}127.0.0.1:$(client_port "$i" "$1"); done
    printf '%s\n' "$text"
}

# The folder for the unix sockets: beside the data, unless that name is too long for a socket.
socket_path() {
    local path=$1/m$2/store.sock
    ((${#path} <= 100)) ||
        fail "'$path' is too long for a unix socket (100 bytes). Set MARTLET_STATE to a shorter path."
    printf '%s\n' "$path"
}

# What member $2 of the cluster in folder $1 is started with, one word a line.
member_command() {
    local folder=$1 i=$2 port=$3
    printf '%s\n' "$binaries/martlet-store" --name "m$i" --data "$folder/m$i/data" \
        --listen-unix "$(socket_path "$folder" "$i")" \
        --listen "127.0.0.1:$(client_port "$i" "$port")" \
        --peer-listen "127.0.0.1:$(peer_port "$i" "$port")" \
        --metrics-address "127.0.0.1:$(metrics_port "$i" "$port")" \
        --initial-cluster "$(initial_cluster "$port")" --cluster-token "$(cat "$folder/token")"
    certificate_flags "$folder" "m$i"
}

# certificate_flags FOLDER NAME: one word a line, and none for a cluster without a CA.
certificate_flags() {
    [[ ! -d $1/pki ]] ||
        printf '%s\n' --cert-file "$1/pki/member-$2.crt" --key-file "$1/pki/member-$2.key" --ca-file "$1/pki/ca.crt"
}

checksum() { cksum <"$1"; }

# Makes the folder and its token; a token that is there is kept.
make_cluster() {
    mkdir -p "$1"
    [[ -s $1/token ]] || cat /proc/sys/kernel/random/uuid >"$1/token"
}

recorded() {
    local pid start
    { read -r pid start <"$1"; } 2>/dev/null && is_process "$pid" "$start"
}

# Whether member $2 of the cluster in folder $1 is kept running.
is_process_member() { recorded "$1/m$2/pid"; }

runs_current_binary() {
    [[ $(cat "$1/m$2/binary" 2>/dev/null) == "$(checksum "$binaries/martlet-store")" ]]
}

port_answers() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }

# require_free_port WHAT PORT: reports a conflict here, so that the user need not find it in a log.
require_free_port() {
    ! port_answers "$2" || fail "cannot listen for $1: port $2 on 127.0.0.1 is in" \
        "use by another program. Stop it ('ss -ltnp sport = :$2' shows it) or set MARTLET_PORT."
}

require_free_ports() {
    require_free_port "member 'm$1'" "$(client_port "$1" "$2")"
    require_free_port "member 'm$1'" "$(peer_port "$1" "$2")"
}

# Starts member $2 under a supervisor that outlives this script.
start_process() {
    local folder=$1 i=$2 port=$3 command
    local place=$folder/m$i
    require_free_ports "$i" "$port"
    mkdir -p "$place/data"
    chmod 700 "$place/data"
    [[ ! -s $place/pid ]] || rm -f "$place/pid" "$place/member"
    mapfile -t command < <(member_command "$folder" "$i" "$port")
    checksum "$binaries/martlet-store" >"$place/binary"
    setsid "$root/compose/parts/cluster/supervise" "$place" "${command[@]}" </dev/null >>"$place/log" 2>&1 &
    wait_until 5 test -s "$place/pid" || fail "cannot start member 'm$i': see '$place/log'."
}

stop_process() { stop_supervised "$1/m$2" "member 'm$2'"; }

# Stops the supervised process in directory $1; $2 is its name in messages.
stop_supervised() {
    local place=$1 pid start
    { read -r pid start <"$place/pid"; } 2>/dev/null || return 0
    if is_process "$pid" "$start"; then
        kill -TERM "$pid"
        wait_until "$orderly_stop_limit" process_ended "$pid" "$start" ||
            fail "$2 (process $pid) did not stop: see '$place/log'."
    fi
    rm -f "$place/pid" "$place/member" "$place/binary"
}

process_ended() { ! is_process "$@"; }

# Waits until the cluster has a leader; on timeout, prints each member's last log line.
await_leader() {
    local folder=$1 port=$2 i
    MARTLET_HOST=$(client_addresses "$port") timeout "$leader_limit" "$binaries/martlet" status --wait >/dev/null 2>&1 &&
        return
    for i in 1 2 3; do
        say "m$i: $(tail -n 1 "$folder/m$i/log" 2>/dev/null || echo 'no log output')"
    done
    return 1
}
