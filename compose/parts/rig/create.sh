# shellcheck shell=bash
# The verbs that make nodes, up and add, and ready, which checks what they need.

# Sets $image, $tree, $config and $programs.
parse_options() {
    image="" tree="" config="" programs=()
    while (($#)); do
        case $1 in
        --image | --root | --config)
            [[ -n ${2:-} ]] || misuse "'$1' needs a value. Run 'compose/rig --help'."
            case $1 in
            --image) image=$2 ;;
            --root) tree=$2 ;;
            --config) config=$2 ;;
            esac
            shift
            ;;
        -*) misuse "unknown argument '$1'. Run 'compose/rig --help'." ;;
        *) programs+=("$1") ;;
        esac
        shift
    done
    [[ -z $config || (-r $config && ! -d $config) ]] || fail "cannot read the cloud-config '$config'."
}

require_tree() {
    [[ -x $1/lib/systemd/systemd ]] || fail "cannot boot '$1': it has no lib/systemd/systemd."
    [[ $(realpath "$1") != *[:,]* ]] || fail "cannot boot '$1': an overlay's path cannot contain ':' or ','."
}

require_count() {
    [[ $1 =~ ^[1-9][0-9]{0,2}$ ]] && (($1 <= most_nodes)) ||
        misuse "invalid number of nodes '$1': 1 to $most_nodes are possible."
}

ready() {
    local count=1 mode=host
    while (($#)); do
        case $1 in
        --image) mode=image ;;
        --nodes) count=${2:-} && require_count "$count" && shift ;;
        *) misuse "unknown argument '$1'. Run 'compose/rig --help'." ;;
        esac
        shift
    done
    require_host "$mode"
    [[ $mode != image ]] || require_image_support
    require_room "$count"
}

up() {
    local count=3 mode=host begun i
    [[ $# == 0 || $1 == --* ]] || { count=$1 && shift; }
    require_count "$count"
    parse_options "$@"
    [[ -z $image || -z $tree ]] || misuse "give either --image or --root."
    [[ -z $config || -n $image ]] || misuse "--config needs --image."
    [[ -z $image$tree || ${#programs[@]} == 0 ]] ||
        misuse "unknown argument '${programs[0]}': programs cannot be given with --image or --root."
    [[ -z $tree ]] || mode=root
    [[ -z $image ]] || mode=image
    require_host "$mode"
    require_room "$count"
    [[ -z $tree ]] || require_tree "$tree"
    [[ -z $image ]] || { require_image_support && require_image "$image"; }
    ! is_up || fail "a rig is already up in '$rig'. Run 'compose/rig down' first."

    begun=$(uptime_now)
    down
    trap 'say "rig: removing the unfinished rig"; down' EXIT
    mkdir -p "$rig"
    echo "$mode" >"$rig/mode"
    start_holder
    make_bridge
    case $mode in
    host) make_payload "${programs[@]}" ;;
    root) realpath "$tree" >"$rig/tree" ;;
    image) unpack_image "$image" ;;
    esac
    local names=()
    for ((i = 1; i <= count; i++)); do
        make_node "n$i" "$i"
        names+=("n$i")
    done
    boot "${names[@]}"
    trap - EXIT
    say "$count nodes are running after $(seconds_since "$begun")"
}

add() {
    local name=${1:-} count
    # The link on the bridge is named after the node, in at most 15 characters.
    [[ $name =~ ^[a-z][a-z0-9-]{0,13}$ ]] ||
        misuse "invalid name '$name': use up to 14 lower-case letters, digits and dashes."
    shift
    parse_options "$@"
    [[ -z $image$tree && ${#programs[@]} == 0 ]] || misuse "'add' takes only a name and --config."
    [[ -z $config || $(mode) == image ]] || misuse "--config needs a rig that was started with --image."
    [[ ! -e $rig/$name ]] || fail "the name '$name' is taken. Run 'compose/rig list'."
    count=$(nodes | wc -l)
    ((count < most_nodes)) || fail "cannot add '$name': a rig has at most $most_nodes nodes."
    require_room $((count + 1))
    make_node "$name" $((count + 1))
    boot "$name"
    say "node '$name' is running at $network.$((count + 1))"
}

# make_node NAME NUMBER
make_node() {
    mkdir -p "$rig/$1/state"
    echo "$2" >"$rig/$1/number"
    [[ $(mode) != image ]] || make_disk "$1" "$config"
    connect_node "$1"
}
