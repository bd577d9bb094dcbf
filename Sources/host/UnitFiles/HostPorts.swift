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

    /// A unit gets the same ports each time, unless `isTaken` by another. Nil if all are.
    package init?(_ file: UnitFile, of name: UnitName, isTaken: (UInt16) -> Bool) {
        let mapped = Quadlet(file, of: name)?.servicePorts ?? []
        for port in mapped { ports[port.section] = port.host }
        let automatic = file.settings.filter {
            $0.isServiceOption && $0.key == "Port" && $0.value == HostPorts.automatic
        }
        let sections = mapped.filter { $0.host == nil }.map(\.section) + automatic.map(\.section)
        let count = HostPorts.range.count
        for section in sections.prefix(Limits.list) where ports[section] == nil {
            let start = Int(Hash64.of(Array("\(name) \(section)".utf8)) % UInt64(count))
            let used = allocated
            let free = (0..<count).lazy
                .map { HostPorts.range.lowerBound + UInt16((start + $0) % count) }
                .first { !used.contains($0) && !isTaken($0) }
            guard let free else { return nil }
            ports[section] = free
            allocated.append(free)
        }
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
        }.joined()
    }
}
