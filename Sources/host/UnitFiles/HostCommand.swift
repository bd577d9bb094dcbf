internal import Base
internal import Containers

/// A command that the unit of a Compose service runs on the machine, to prepare a mount.
///
/// The converter writes these, and `AllowedKeys` recognises them word for word. Stored units have
/// them, so their words must never change.
package enum HostCommand: Equatable, Sendable {
    /// Fails unless the volume exists. podman would create it, and the service would start empty.
    case requireVolume(String)
    /// Each option is `KEY=VALUE`.
    case createVolume(String, options: [String])
    /// Creates the file of a relative mount in its state directory, unless it is there.
    case createFile(directory: String, isPrivate: Bool)
    case createFolder(String)
    /// Makes `link(to:)` lead to the path or to its substitute. A substitute that exists has data, and
    /// wins.
    case link(String, creates: Bool)

    private static let links = "/run/martlet-paths"

    /// Where a path is kept that the read-only root cannot have.
    package static func substitute(for path: String) -> String { "/var/host" + path }

    package static func link(to path: String) -> String {
        "\(links)/\(Hex.id(Hash64.of(Array(path.utf8))))"
    }

    package static func file(in directory: String) -> String {
        "/var/lib/\(directory)/\(RelativeMount.fileName)"
    }

    package var words: [String] {
        switch self {
        case .requireVolume(let name):
            return [ContainerPaths.podman, "volume", "inspect", "--format={{.Name}}", name]
        case .createVolume(let name, let options):
            return [ContainerPaths.podman, "volume", "create", "--ignore"]
                + options.map { "--opt=\($0)" } + [name]
        case .createFile(let directory, let isPrivate):
            let (file, mode) = (HostCommand.file(in: directory), isPrivate ? "600" : "666")
            return ["/bin/sh", "-c", "test -e \(file) || install -m \(mode) /dev/null \(file)"]
        case .createFolder(let path):
            return ["/bin/sh", "-c", "test -e \"$0\" || mkdir -p \"$0\"", path]
        case .link(let path, let creates):
            let paths = [path, HostCommand.substitute(for: path), HostCommand.link(to: path)]
            return ["/bin/sh", "-c", HostCommand.linkScript(creates: creates)] + paths
        }
    }

    private static func linkScript(creates: Bool) -> String {
        let isUsable =
            creates ? #"{ test -e "$0" || mkdir -p "$0" 2>/dev/null; }"# : #"test -e "$0""#
        return [
            #"if test ! -e "$1" && \#(isUsable); then set -- "$0" "$2"; "#
                + (creates ? #"else test -e "$1" || mkdir -p "$1"; fi"# : "fi"),
            "mkdir -p \(links)", #"ln -sfT "$1" "$2""#,
        ].joined(separator: " && ")
    }

    /// Nil for any other setting.
    init?(_ setting: UnitFile.Setting, of unit: UnitName) {
        guard setting.section == "Service", setting.key == "ExecStartPre",
            let written = UnitWords(setting.value).texts, written.count >= 3
        else { return nil }
        let words = written.compactMap(unit.literal)
        guard words.count == written.count, let last = words.last else { return nil }
        let path = words.dropFirst(3).first ?? ""
        let directory = words[2].fields(separatedBy: "/").dropFirst(3).first ?? ""
        let options = words.dropFirst(4).dropLast().map { String($0.dropFirst("--opt=".count)) }
        let candidates: [HostCommand] =
            [.requireVolume(last), .createVolume(last, options: options), .createFolder(path)]
            + [true, false].flatMap {
                [.createFile(directory: directory, isPrivate: $0), .link(path, creates: $0)]
            }
        let isSame = { (command: HostCommand) in
            command.words.elementsEqual(words) { $0.utf8.elementsEqual($1.utf8) }
        }
        guard let command = candidates.first(where: isSame) else { return nil }
        self = command
    }
}
