/// The volumes that `martlet compose down --volumes` has deleted, until their files are gone too.
///
/// A volume is first renamed, to `prefix`, a UUID, a dot and its name. So it is whole or gone, whenever
/// the power fails.
package enum VolumeTrash {
    package static let prefix = ".martlet-deleted."
    private static let podman = "/var/lib/containers/storage/volumes"
    package static let folders = ["/var/lib", podman]

    /// A function for sh(1), which renames the path of its argument, and prints it. The new name is in
    /// the same folder, so that needs no space and copies nothing.
    package static let function = #"""
        trash() { [ -e "$1" ] || [ -L "$1" ] || return 0; \#
        read -r uuid </proc/sys/kernel/random/uuid && \#
        mv -T "$1" "${1%/*}/\#(prefix)$uuid.$(printf %.200s "${1##*/}")" && \#
        sync "${1%/*}" && echo "$1"; };
        """#

    /// The script that deletes the files. It also removes podman's record of such a volume, which a
    /// power cut right after the renaming leaves behind.
    package static let emptying = #"""
        exec 9>/run/martlet-deleted-volumes.lock; flock 9; status=0; \#
        for path in \#(podman)/\#(prefix)*; do name=${path#*/\#(prefix)*.}; \#
        if [ -e "$path" ] && [ ! -e "\#(podman)/$name" ] && podman volume exists "$name"; \#
        then podman volume rm "$name" >/dev/null || status=1; fi; done; \#
        rm -rf --one-file-system \#(folders.map { "\($0)/\(prefix)*" }.joined(separator: " ")) && \#
        exit $status
        """#
}
