# shellcheck shell=bash
# Runs compose/kit in a container of Swift's image. compose/kit sources this.

needs_container() {
    [[ -z ${MARTLET_IN_KIT_CONTAINER:-} ]] || return 1
    [[ -n ${MARTLET_KIT_IMAGE:-} ]] || ! grep -qsx 'VERSION_CODENAME=bookworm' /etc/os-release ||
        { ! (find_swift) 2>/dev/null && { have docker || have podman; }; }
}

# Sets $engine. The image's root file system is built with mounts, which a rootless container cannot make.
find_engine() {
    if have podman; then
        engine=(as_root podman)
    elif ! have docker; then
        fail "this is not Debian 12, so the kit is built in a container. Install docker or podman."
    elif docker info --format '{{.SecurityOptions}}' 2>/dev/null | grep -qv rootless; then
        engine=(docker)
    else
        engine=(as_root docker)
    fi
}

# build_in_container OPTION …: files keep their paths, so that those in options and results hold on both sides.
build_in_container() {
    local engine name argument previous="" image=${MARTLET_KIT_IMAGE:-docker.io/library/swift:6.3-bookworm}
    local shared=(--volume "$root:$root" --workdir "$root" --env MARTLET_IN_KIT_CONTAINER=1) words=()
    find_engine
    for name in MARTLET_{STATE,CACHE,BINARIES,RELEASE_KEY,ARCHIVE_KEY}; do
        [[ -n ${!name:-} ]] || continue
        argument=$(realpath -m "${!name}")
        shared+=(--env "$name=$argument" --volume "$argument:$argument")
    done
    for name in {http,https,no}_proxy MARTLET_{,SECURITY_}MIRROR SOURCE_DATE_EPOCH; do
        [[ -z ${!name:-} ]] || shared+=(--env "$name=${!name}")
    done
    for argument in "$@"; do
        if [[ $previous == --trust ]]; then
            argument=$(realpath -e "$argument") || exit "$misused"
            shared+=(--volume "$argument:$argument:ro")
        fi
        words+=("$argument")
        previous=$argument
    done
    say "building in a container of '$image'"
    # The checkout is the user's, and so is the release key that the build may generate.
    "${engine[@]}" run --rm --privileged --network=host "${shared[@]}" "$image" bash -c '
        git config --global --add safe.directory "*"
        compose/kit "${@:3}"
        code=$?
        chown -Rf "$1" "$2"/{kit,keys,image}
        exit "$code"' kit "$(id -u):$(id -g)" "$(realpath -m "$state")" "${words[@]}"
}
