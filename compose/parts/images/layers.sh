# shellcheck shell=bash
# Makes image layers of Debian 13's packages, which are only unpacked. Needs $folder and $step_count.
#
# A layer is written to $folder/NAME.tar.gz, and the digest of the uncompressed archive to NAME.digest. It has the
# files that are named and the libraries that they load, less those of the layer 'base', on which every image is built.
# shellcheck disable=SC2154 # the caller sets the two variables
umask 022

work=$folder/work
tree=$work/tree
steps=0
# Dependencies that only installation scripts, cluster management and PostgreSQL's JIT compiler need.
unwanted=(adduser debconf dpkg init-system-helpers iproute2 libllvm19 locales perl postgresql-client-common
    postgresql-common ssl-cert ucf)
# shellcheck source-path=SCRIPTDIR source=../../os/sources.sh
source "$(dirname "${BASH_SOURCE[0]}")/../../os/sources.sh"

# Announces the next of the steps, as compose/parts/shell/build.sh shows them.
step() { echo "[$((++steps))/$step_count] $*"; }

# unpack_packages PACKAGE …: fills $tree.
unpack_packages() {
    local package apt=(apt-get --quiet --yes -o APT::Sandbox::User=root -o Acquire::Languages=none
        -o "Dir::State=$work" -o "Dir::State::status=$work/status" -o "Dir::Cache=$work"
        -o "Dir::Etc::SourceList=$work/sources.list" -o "Dir::Etc::SourceParts=$work/none")
    mkdir -p "$work"/{lists/partial,archives/partial,none} "$tree"
    printf '%s\n' "${sources[@]}" >"$work/sources.list"
    # apt does not download what it takes to be installed.
    printf 'Package: %s\nStatus: install ok installed\nVersion: 9:999\nArchitecture: all\n\n' "${unwanted[@]}" >"$work/status"
    step Downloading lists
    "${apt[@]}" update --error-on=any
    step Downloading packages
    "${apt[@]}" install --download-only --no-install-recommends "$@"
    step Unpacking packages
    for package in "$work"/archives/*.deb; do dpkg-deb --extract "$package" "$tree"; done
    ln -s usr/{bin,lib,lib64,sbin} "$tree"
}

# Prints the libraries that the programs among these paths load. Fails if one is missing.
libraries() {
    local file
    find "$@" -xtype f \( -executable -o -name '*.so*' \) ! -name '*.py' | while read -r file; do
        [[ $(readelf --dynamic "$file" 2>/dev/null) == *NEEDED* ]] || continue
        chroot . /lib64/ld-linux-x86-64.so.2 --list "/$file" || exit
    done | { grep -oP '(=> |\t)/(usr/)?\K\S+' || true; } | sed 's|^|usr/|' | sort -u
}

# layer NAME PATH …: adds to what is in $work/NAME already.
layer() {
    local name=$1 file needed
    shift
    step Packing "$name"
    mkdir -p "$work/$name"
    cp --archive --parents "$@" "$work/$name"
    needed=$(libraries "$@")
    for file in $needed; do
        [[ -e $work/base/$file ]] || cp --dereference --preserve --parents "$file" "$work/$name"
    done
    tar --create --sort=name --numeric-owner --directory "$work/$name" --file "$work/$name.tar" .
    sha256sum "$work/$name.tar" | sed 's/^/sha256:/; s/ .*//' >"$folder/$name.digest"
    gzip --fast --no-name <"$work/$name.tar" >"$folder/$name.tar.gz"
}
