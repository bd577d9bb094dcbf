internal import Containers

/// A pushed image that holds a file or folder of the workstation which is too large for a unit's text.
///
///     Mount=type=image,source=localhost/martlet-files/site@sha256:…,destination=/site,subpath=/data
///
/// podman's own image mounts are overlays, which cannot be a single file and do not keep their image
/// from being pruned. So each start mounts it through a temporary volume of the driver `image`.
package struct FileImage: Equatable, Sendable {
    package static let repositoryPrefix = "martlet-files/"
    /// The name of the file or folder at the top of the image.
    package static let entry = "data"
    private static let start = "type=image,source="

    package let reference: String
    private let line: Int

    private init?(_ setting: UnitFile.Setting) {
        guard setting.section == "Container", setting.key == "Mount" else { return nil }
        let value = setting.value.drop { $0 == "\"" }
        guard value.hasPrefix("\(FileImage.start)localhost/\(FileImage.repositoryPrefix)") else {
            return nil
        }
        let name = value.dropFirst(FileImage.start.count).prefix { $0 != "," }
        guard name.allSatisfy({ $0.isLetter || $0.isNumber || "/-:@".contains($0) }) else {
            return nil
        }
        (reference, line) = (String(name), setting.line)
    }

    package static func all(in file: UnitFile) -> [FileImage] {
        Array(file.settings.compactMap { FileImage($0) }.prefix(Limits.relativeMounts))
    }

    /// The name is new at each start, so nothing that a crash has left is in the way. It does not depend
    /// on the image, because an update stops the old container with the commands of the new file.
    private static func volume(_ index: Int) -> String {
        "\(ContainerPaths.fileVolumePrefix)${INVOCATION_ID}-\(index)"
    }

    /// The file's settings for podman's generator, with a volume in the place of each such image.
    static func settings(of file: UnitFile) -> [UnitFile.Setting] {
        let images = all(in: file)
        let own = file.settings.map { setting -> UnitFile.Setting in
            guard let image = FileImage(setting), let index = images.firstIndex(of: image) else {
                return setting
            }
            let value = setting.value.replacing(
                start + image.reference, with: "type=volume,source=\(volume(index)),ro=true")
            return UnitFile.Setting(
                section: "Container", key: "Mount", value: value, line: image.line)
        }
        return own + images.enumerated().flatMap { $0.element.commands(for: volume($0.offset)) }
    }

    private func commands(for volume: String) -> [UnitFile.Setting] {
        let podman = "\(ContainerPaths.podman) volume"
        return [
            ("ExecStartPre", "\(podman) create --driver=image --opt=image=\(reference) \(volume)"),
            ("ExecStopPost", "-\(podman) rm --force \(volume)"),
        ].map { UnitFile.Setting(section: "Service", key: $0.0, value: $0.1, line: line) }
    }
}
