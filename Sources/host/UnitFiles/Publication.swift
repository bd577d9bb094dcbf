package import Base

/// A value of `PublishPort=`, or of podman's `--publish`, that names its ports of the machine:
/// `[ADDRESS:]HOST-PORTS:PORTS[/udp]`.
package struct Publication {
    package let host: PortRange
    /// Nil if it is known only on the machine.
    let container: PortRange?
    /// Nil if it names none, or one that is known only on the machine.
    package let address: IPAddress?

    package init?(_ value: String) {
        let parts = value.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        guard let ports = parts.dropLast().last,
            let host = try? PortRange(ports + (value.hasSuffix("/udp") ? "/udp" : ""))
        else { return nil }
        self.host = host
        container = try? PortRange(parts[parts.count - 1])
        address = IPAddress(parts.dropLast(2).joined(separator: ":").filter { !"[]".contains($0) })
    }

    /// Those of a Quadlet file, or of the commands of a unit that runs podman itself.
    package static func all(in file: UnitFile, of name: UnitName) -> [Publication] {
        let settings = file.settings.filter { $0.section == "Container" && $0.key == "PublishPort" }
        return (settings.map(\.value) + file.publishArguments).compactMap {
            Publication(name.expand($0))
        }
    }

    package var isLoopback: Bool { address?.isLoopback == true }

    /// Whether its address says that the internet is to reach it. A provider may translate a public
    /// address to a private one, so that does not.
    var isPublic: Bool { address.map { !$0.isLoopback && !$0.isPrivate } ?? false }
}

extension UnitFile {
    /// The values of `-p` and `--publish` in its commands, such as "8080:80".
    var publishArguments: [String] {
        let words = commands.flatMap { $0.split { " =\"'".contains($0) } }
        return zip(words, words.dropFirst()).filter { ["-p", "--publish"].contains($0.0) }
            .map { String($0.1) }
    }
}
