# shellcheck shell=bash
# The cache's entries for the image. They are keyed by the packages that Debian's archive has today, and built by the
# scripts of compose/os in the builder's tools. cache.sh sources this.

# Sets $archive to the variables of compose/os/archive/apt.sh, and $lists to the folder of that archive's package
# lists. The mirrors and the proxy are by default those of this machine's apt.
find_archive() {
    local sites mirror=${MARTLET_MIRROR:-} security=${MARTLET_SECURITY_MIRROR:-} key="" dates="" http="" https=""
    if [[ -z $mirror ]]; then
        # A machine whose mirror is a snapshot has turned these checks off.
        dates=$(apt-config dump Acquire::Check-Date Acquire::Check-Valid-Until)
        sites=$(apt-get indextargets --no-release-info --format '$(SITE)')
        mirror=$(grep -m 1 -E '^https?:.*/debian/?$' <<<"$sites") || mirror=http://deb.debian.org/debian
        security=${security:-$(grep -m 1 -E '^https?:.*/debian-security/?$' <<<"$sites" || true)}
    fi
    [[ -z ${MARTLET_ARCHIVE_KEY:-} ]] || key=$(sha256sum <"$MARTLET_ARCHIVE_KEY") ||
        fail "cannot read MARTLET_ARCHIVE_KEY, '$MARTLET_ARCHIVE_KEY'."
    eval "$(apt-config shell http Acquire::http::Proxy https Acquire::https::Proxy)"
    mirrors=("MARTLET_MIRROR=$mirror" "MARTLET_SECURITY_MIRROR=${security:-${mirror%/}-security}")
    archive=("${mirrors[@]}" "MARTLET_ARCHIVE_KEY=${MARTLET_ARCHIVE_KEY:-}" "MARTLET_APT_SETTINGS=$dates"
        "no_proxy=${no_proxy:-}" "http_proxy=${http_proxy:-$http}" "https_proxy=${https_proxy:-$https}")
    lists=$cache/lists-$(hash_text "${mirrors[@]}" "$key")
}

# Without the archive, the lists stay as they are. $lists/checked has the time of the last success.
update_lists() {
    local output code=0 cause checked
    output=$(as_root env "${archive[@]}" "$root/compose/os/archive/update" "$lists/apt" 2>&1) || code=$?
    cause=${output##*error: }
    if ((code == 0)); then
        date +%s | as_root tee "$lists/checked" >/dev/null
    elif ((code == 75)) && checked=$(cat "$lists/checked" 2>/dev/null); then
        say "warning: $cause"
        say "warning: using the packages of $(date -u -d "@$checked" '+%F %R UTC'), which are" \
            "$(((EPOCHSECONDS - checked) / 86400)) days old and lack the security updates since then"
    else
        fail "$cause. Check the network, or set MARTLET_MIRROR and MARTLET_SECURITY_MIRROR."
    fi
}

# in_tools TOOLS WORK COMMAND…: in COMMAND's words, paths in WORK, the cache and compose/os become those in the tools.
in_tools() {
    local words=("${@:3}")
    words=("${words[@]/#"$2"//work}")
    words=("${words[@]/#"$cache"//cache}")
    as_root "$root/compose/os/builder/enter" "$1" "$cache" "$2" "${words[@]/#"$root/compose/os"//martlet/os}"
}

# fill_debs KIND TOOLS FOLDER: the tools are chosen by this machine's apt, and a release's packages by the tools'.
fill_debs() {
    local earlier=() resolve=(env "${mirrors[@]}" "$root/compose/os/archive/resolve" "$lists/apt" "$1" "$3") table
    if [[ -z $2 ]]; then as_root "${resolve[@]}"; else in_tools "$2" "$3" "${resolve[@]}"; fi || return
    for table in "$cache"/debs-*/table; do [[ $table == *.new/table || ! -e $table ]] || earlier+=("${table%/*}"); done
    as_root env "${archive[@]}" "$root/compose/os/archive/download" "$3" "${earlier[@]}" &&
        "$root/compose/os/archive/list-packages" "$3" >"$3/debian-packages"
}

# debian_debs tools|cloud|generic [TOOLS]: prints the folder that compose/os/archive/download fills. The archive is
# asked once in a run of compose/check or compose/soak, or in a script that has set $resolved to an empty folder.
debian_debs() (
    local memory=${MARTLET_RUN:-${resolved:-}} inputs folder
    find_archive
    mkdir -p "$cache"
    exec 6>"$lists.lock"
    flock 6
    memory=${memory:+$memory/${lists##*/}}
    if [[ -n $memory ]] && folder=$(cat "$memory.$1" 2>/dev/null) && [[ -d $folder ]]; then
        : >"$folder.lock"
        echo "$folder"
        exit
    fi
    # The tools are always asked for first.
    [[ $1 != tools ]] || { update_lists && prune "$lists"; } || exit
    inputs=$(hash_text "$(hash_files compose/os/{archive,packages,programs,builder/packages})" "${2:+${2##*/}}" \
        "$(cat "$lists"/apt/*Release)")
    folder=$(filled "debs-$1-$inputs" fill_debs "$1" "${2:-}") || exit
    [[ -z $memory ]] || echo "$folder" >"$memory.$1"
    echo "$folder"
)

# hash_packages DEBS [USE]: a package counts by its content, whichever suite has it.
hash_packages() { hash_text "$(awk -v use="${2:-}" 'use == "" || $6 == use { print $8 }' "$1/table")"; }

# Sets $tool_debs, and $tools to the folder that compose/os/builder/make-tools fills.
find_tools() {
    tool_debs=$(debian_debs tools) || exit
    tools=$(filled "tools-$(hash_text "$(hash_packages "$tool_debs")" "$(hash_files compose/os/builder/make-tools)")" \
        as_root "$root/compose/os/builder/make-tools" "$tool_debs") || exit
}

# The devices are for tests that chroot into it.
fill_debian() {
    in_tools "$tools" "$1" "$root/compose/os/bootstrap" "$debs" "$1/root" &&
        as_root cp -a /dev/{null,zero,random,urandom} "$1/root"/dev/
}

# find_debian FLAVOR: also sets $debs, and $debian to a folder whose 'root' compose/os/bootstrap has installed.
find_debian() {
    find_tools
    debs=$(debian_debs "$1" "$tools") || exit
    debian=$(filled "debian-$(hash_text "${tools##*/}" "$(hash_packages "$debs" install)" \
        "$(hash_files compose/os/{bootstrap,archive/apt.sh})")" fill_debian) || exit
}

# With glibc the program would have 1 MB. musl comes without the kernel's headers.
fill_init() {
    musl-gcc -static -Os -s -Wall -Wextra -Werror -idirafter /usr/include -idirafter /usr/include/x86_64-linux-gnu \
        -o "$1/init" "$root"/compose/os/initrd/*.c
}

# fill_base FLAVOR FOLDER
fill_base() {
    as_root cp -a "$debian/root" "$init" "$2/" &&
        in_tools "$tools" "$2" "$root/compose/os/make-base" "$debs" "$1" "$2/init" "$2"
}

# find_base FLAVOR: also sets $base to the folder that compose/os/make-base fills.
find_base() {
    local init scripts
    find_debian "$1"
    init=$(filled "init-$(hash_files compose/os/initrd)" fill_init)/init || exit
    scripts=$(hash_files compose/os/{make-base,clear-unwind-tables,removed,programs,modules{,-generic},initrd,archive,bios/make-grub})
    base=$(filled "base-$1-$(hash_text "${debian##*/}" "$(hash_packages "$debs")" "$scripts")" fill_base "$1") || exit
}

# Prints a folder whose 'root' has the image's packages, installed and not trimmed.
debian_packages() (find_debian cloud && echo "$debian")

# base_system [cloud|generic]: prints the folder that compose/os/make-base fills.
base_system() (find_base "${1:-cloud}" && echo "$base")

# fill_other_kernel NAME FOLDER
fill_other_kernel() {
    local list=("$lists"/apt/*_trixie_main_*_Packages)
    awk -v name="$1" '/^Package: / { package = $2 } /^Version: / && package != name &&
        package ~ /^linux-image-[0-9].*-cloud-amd64$/ { print package, $2, "kernel" }' "${list[@]}" |
        sort -V | tail -n 1 >"$2/versions"
    awk -v versions="$2/versions" -f "$root/compose/os/archive/records.awk" "${list[@]}" | cut -f 1-9 | grep . >"$2/table" &&
        as_root env "${archive[@]}" "$root/compose/os/archive/download" "$2"
}

# other_kernel NAME: prints a folder with the newest cloud kernel of trixie other than NAME, for tests.
other_kernel() (find_archive && filled "other-kernel-$(hash_text newest "$1")" fill_other_kernel "$1")

# say_changes OLD NEW: compares two files in the format of /usr/share/martlet/debian-packages.
say_changes() {
    # Each kernel is a package of another name.
    awk '/^#/ { next } { key = $3 == "linux" ? $3 : $1 }
        NR == FNR { old[key] = $2; next }
        old[key] != $2 "" { print "  " $1, (old[key] == "" ? "(new)" : old[key]), "->", $2 }
        { delete old[key] }
        END { for (key in old) print "  " key, old[key], "-> (removed)" }' "$1" "$2" | LC_ALL=C sort |
        awk 'NR == 1 { print "Debian packages that changed since the previous build:" } { print }
            END { if (!NR) print "no Debian package changed since the previous build" }' >&2
}
