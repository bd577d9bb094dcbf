/// A path of the workstation that a container mounts, and the volume that keeps what is written there.
///
///     [X-Mounts]
///     Folder=shop.site "/site" owner "cache"
///     File=shop.users "/users.json" reader
///
/// If the unit has attached files for the target, the volume is latent: it exists only from the first
/// write on, and does not tie the unit to a machine before that.
package struct RelativeMount: Equatable, Sendable {
    package enum Access: String, Sendable {
        /// It leaves the owner of the files as it is.
        case reader
        /// Services with other users write too, so it takes the files over only from root.
        case writer
        /// It takes the files over from any user.
        case owner
    }

    package static let section = "X-Mounts"
    /// The name of a single file in its state directory.
    package static let fileName = "data"
    /// The file at the top of the volume that lists what the workstation had at the last deployment.
    package static let sentName = ".martlet-sent"

    /// A podman volume for a folder, and a state directory for a single file.
    package let volume: UnitVolume
    package let target: String
    package let access: Access
    /// The paths within it on which something else is mounted. podman creates them, which is no write.
    package let mountPoints: [String]

    package init(_ volume: UnitVolume, at target: String, _ access: Access, mountPoints: [String]) {
        (self.volume, self.target) = (volume, target)
        (self.access, self.mountPoints) = (access, mountPoints)
    }

    private init?(_ setting: UnitFile.Setting) {
        guard ["Folder", "File"].contains(setting.key), let words = UnitWords(setting.value).texts,
            words.count >= 3, let access = Access(rawValue: words[2]),
            (1...Limits.name).contains(words[0].utf8.count), !words[0].hasPrefix("."),
            words[0].allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "_.-".contains($0)) }
            )
        else { return nil }
        self.init(
            UnitVolume(setting.key == "File" ? .stateDirectory : .podman, words[0]), at: words[1],
            access, mountPoints: Array(words[3...]))
    }

    package var isFile: Bool { volume.kind == .stateDirectory }

    /// A whole section, to append to a unit file.
    package var unitText: String {
        let words =
            [volume.name, UnitWords.quote(target), access.rawValue]
            + mountPoints.map { UnitWords.quote($0) }
        return "\n[\(RelativeMount.section)]\n\(isFile ? "File" : "Folder")="
            + words.joined(separator: " ") + "\n"
    }

    package static func all(in file: UnitFile) -> [RelativeMount] {
        file.settings.filter { $0.section == section }.prefix(Limits.relativeMounts).compactMap {
            RelativeMount($0)
        }
    }

    /// Those whose files travel with the unit.
    package static func attached(in file: UnitFile) -> [RelativeMount] {
        let mounts = all(in: file)
        guard !mounts.isEmpty else { return [] }
        let targets = Set(
            file.settings.filter(\.isFileOption).compactMap { try? FileOption($0).target })
        return mounts.filter { targets.contains($0.target) }
    }
}

extension UnitSpec {
    /// The options as they are once all of its relative mounts have been written to.
    package var withLatentVolumes: UnitSpec { keeping { _ in true } }

    /// The options with those latent volumes counted in that have come to exist.
    package func keeping(where exists: (UnitVolume) -> Bool) -> UnitSpec {
        var spec = self
        for volume in latentVolumes where !spec.volumes.contains(volume) && exists(volume) {
            spec.volumes.append(volume)
        }
        return spec
    }
}
