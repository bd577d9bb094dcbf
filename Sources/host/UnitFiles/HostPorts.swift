internal import Base

/// The host ports that the agent sets for the `[X-Service]` sections of a unit.
package struct HostPorts: Equatable, Sendable {
    /// Below the kernel's ephemeral ports and Kubernetes' node ports.
    package static let range: ClosedRange<UInt16> = 20_000...29_999
    /// The value of `Port=` that asks for one of them.
    package static let automatic = "auto"

    /// By section, such as "X-Service admin".
    package private(set) var ports: [String: UInt16] = [:]
    package private(set) var allocated: [UInt16] = []
    /// The container's ports that those are forwarded to, as far as the file shows them.
    private var containerPorts: [String: UInt16] = [:]
    private let address: UnitAddress?

    /// A unit gets the same ports each time, unless `isTaken` by another. Nil if all are. It keeps its
    /// `current` ones, on which its process may still listen.
    ///
    /// With an `address`, the unit needs no host port of its own number. It still gets a free one, for
    /// machines that are not on the container network yet or any more.
    package init?(
        _ file: UnitFile, of name: UnitName, address: UnitAddress? = nil,
        current: [String: UInt16] = [:], isTaken: (UInt16) -> Bool
    ) {
        self.address = address
        let quadlet = Quadlet(file, of: name)
        let optional = address == nil ? [] : quadlet?.optionalPorts ?? []
        let mapped = quadlet?.servicePorts ?? []
        for port in mapped where !optional.contains(port.container) {
            ports[port.section] = port.host
        }
        containerPorts = quadlet?.containerPorts ?? HostPorts.publishedPorts(in: file)
        let automatic = file.settings.filter {
            $0.isServiceOption && $0.key == "Port" && $0.value == HostPorts.automatic
        }
        let sections = mapped.map(\.section) + automatic.map(\.section)
        let count = HostPorts.range.count
        for section in sections.prefix(Limits.list) where ports[section] == nil {
            let start = Int(Hash64.of(Array("\(name) \(section)".utf8)) % UInt64(count))
            let used = allocated
            let isUsable = { (port: UInt16) in !used.contains(port) && HostPorts.range ~= port }
            let kept = current[section].flatMap { isUsable($0) && !isTaken($0) ? $0 : nil }
            let first = (0..<count).lazy
                .map { HostPorts.range.lowerBound + UInt16((start + $0) % count) }
                .first { isUsable($0) && !isTaken($0) }
            guard let free = kept ?? first else { return nil }
            ports[section] = free
            allocated.append(free)
        }
    }

    /// Finds "8080:80" or "${MARTLET_PORT}:80" in the command of a unit that runs podman itself.
    private static func publishedPorts(in file: UnitFile) -> [String: UInt16] {
        let published = file.publishArguments.map { $0.split { ":/".contains($0) } }
            .filter { $0.count > 1 }
        var ports: [String: UInt16] = [:]
        for setting in file.settings.filter({ $0.isServiceOption && $0.key == "Port" }).prefix(
            Limits.list)
        {
            let host =
                setting.value == automatic ? "${\(variable(of: setting.section))}" : setting.value
            ports[setting.section] = published.first { $0[0] == host }.flatMap { UInt16($0[1]) }
        }
        return ports
    }

    /// `MARTLET_PORT` for "X-Service", `MARTLET_PORT_ADMIN` for "X-Service admin".
    package static func variable(of section: String) -> String {
        let title = section.dropFirst("X-Service".count).uppercased()
        return "MARTLET_PORT"
            + String(title.map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "_" })
    }

    /// The settings of a drop-in.
    package var settings: String {
        ports.sorted { $0.key < $1.key }.map { section, port in
            "[Service]\nEnvironment=\(HostPorts.variable(of: section))=\(port)\n"
                + "[\(section)]\nPort=\(port)\n"
        }.joined() + containerSettings
    }

    private var containerSettings: String {
        var lines = containerPorts.sorted { $0.key < $1.key }.map { "\($0)=\($1)" }
        if let address {
            lines +=
                ["Address=\(address.address)", "[Service]"]
                + address.variables.map { "Environment=\($0)" }
        }
        return lines.isEmpty
            ? "" : (["[\(UnitAddress.section)]"] + lines).map { $0 + "\n" }.joined()
    }
}
