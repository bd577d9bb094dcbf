internal import Base

/// Gives the writable files of a unit outside a Compose project their latent volumes.
///
/// No command compares such a volume with the workstation. The unit has `Merge=yes` in `[X-Mounts]`
/// instead, and its machine merges the attached files into the volume before each start.
package struct PlainMounts {
    private let file: UnitFile
    private let name: UnitName

    private static let userKeys = ["UserNS", "UIDMap", "SubUIDMap", "RemapUsers", "Pod", "Rootfs"]
    private static let mountKeys = ["Volume", "Mount", "Tmpfs", "PodmanArgs", "File", "Secret"]

    package init(_ file: UnitFile, of name: UnitName) { (self.file, self.name) = (file, name) }

    package static func areMerged(in file: UnitFile) -> Bool {
        file.value(RelativeMount.section, "Merge") == "yes"
    }

    /// The sections to append for mounts that have just been attached.
    package func unitText(for mounts: [FileMount]) -> String {
        let kept = mounts.filter { !$0.isReadOnly && (!$0.needsContainerOwner || hasKnownUser) }
        guard !kept.isEmpty, !UnitSpec(file, of: name).isEphemeral else { return "" }
        return kept.map { mount in
            RelativeMount(
                volume(for: mount), at: mount.target, mount.needsContainerOwner ? .owner : .reader,
                mountPoints: mountPoints(in: mount.target)
            ).unitText
        }.joined() + "Merge=yes\n"
    }

    /// Whether the machine can tell from `User=` and the image who has to own the files.
    private var hasKnownUser: Bool {
        let isPulled = UnitSpec(file, of: name).image != nil
        return !file.settings.filter { $0.section == "Container" }.contains { setting in
            let varies = setting.value.contains { "%$\"".contains($0) }
            switch setting.key {
            case "User": return varies
            case "Image": return !isPulled && (varies || file.value("Container", "Pull") != "never")
            case "PodmanArgs":
                return [" -u", "--user", "uidmap"].contains { (" " + setting.value).contains($0) }
            default: return PlainMounts.userKeys.contains(setting.key)
            }
        }
    }

    /// It is named after the target, because the source depends on where the command runs.
    private func volume(for mount: FileMount) -> UnitVolume {
        let words = [String(name.stem), mount.target].map { text -> String in
            let parts = text.split { !$0.isASCII || !($0.isLetter || $0.isNumber) }
            return parts.isEmpty
                ? "x" : String(parts.joined(separator: "-").prefix(Limits.mountWord))
        }
        let hash = Hex.id(Hash64.of(Array("\(name)\(mount.target)".utf8))).suffix(8)
        let isFile = mount.files.contains { $0.path.isEmpty && $0.content != nil }
        return UnitVolume(isFile ? .stateDirectory : .podman, "\(words[0]).\(words[1])-\(hash)")
    }

    /// A word that is no mount point does no harm, since only an empty entry there is overlooked.
    private func mountPoints(in target: String) -> [String] {
        let words = file.settings.filter { PlainMounts.mountKeys.contains($0.key) }.flatMap {
            $0.value.split { ":,= \"".contains($0) }
        }
        return words.filter { $0.hasPrefix(target + "/") }.map {
            String($0.dropFirst(target.count + 1))
        }.filter { !$0.isEmpty }
    }
}
