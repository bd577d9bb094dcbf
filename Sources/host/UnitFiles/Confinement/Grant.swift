/// One exception from the list of keys that a confined project may use.
package enum Grant: Hashable, Sendable, CustomStringConvertible {
    case port(PortRange)
    /// Only this path, because the container could put a link to any other below it.
    case path(String, isReadOnly: Bool)
    case device(String)
    case capability(String)
    /// One that the project does not own.
    case volume(String)
    /// Those of a volume's `driver_opts`, each as `KEY=VALUE`, separated by spaces.
    case driverOptions(String)
    case network(String)
    case clusterAPIs
    /// `SECTION.KEY` of a unit file or a flag of podman, with any value.
    case option(String)

    package static let syntax = """
        port=PORT[/udp], path=PATH[:ro], device=PATH, capability=NAME, volume=NAME, \
        driver-options=OPTIONS, network=NAME, cluster-apis or option=KEY
        """

    package init(_ text: String) throws(UnitFault) {
        let parts = text.fields(separatedBy: "=", maxSplits: 1)
        let value = parts.count == 2 ? parts[1] : ""
        switch parts[0] {
        case "cluster-apis" where parts.count == 1: self = .clusterAPIs
        case "port": self = .port(try PortRange(value))
        case "path" where value.hasPrefix("/"):
            let isReadOnly = value.hasSuffix(":ro")
            self = .mount(of: String(value.dropLast(isReadOnly ? 3 : 0)), isReadOnly: isReadOnly)
        case "device" where !value.isEmpty: self = .device(value)
        case "capability" where value.isPlain(with: "_"): self = .capability(named: value)
        case "volume" where value.isPlain(with: "_.-"): self = .volume(value)
        case "driver-options" where !value.isEmpty: self = .driverOptions(value)
        case "network" where value.isPlain(with: "_.-"): self = .network(value)
        case "option" where value.isPlain(with: "_.-") && value.hasAny(of: ".-"):
            self = .option(value)
        default: throw UnitFault("invalid grant '\(text)': expected \(Grant.syntax)")
        }
    }

    static func mount(of path: String, isReadOnly: Bool) -> Grant {
        let names = path.fields(separatedBy: "/").filter { !$0.isEmpty }
        return .path("/" + names.joined(separator: "/"), isReadOnly: isReadOnly)
    }

    static func capability(named name: String) -> Grant {
        .capability(name.uppercased().after("CAP_") ?? name.uppercased())
    }

    package var description: String {
        switch self {
        case .port(let ports): "port=\(ports.isUDP ? ports.description : ports.span)"
        case .path(let path, let isReadOnly): "path=\(path)\(isReadOnly ? ":ro" : "")"
        case .device(let path): "device=\(path)"
        case .capability(let name): "capability=\(name)"
        case .volume(let name): "volume=\(name)"
        case .driverOptions(let options): "driver-options=\(options)"
        case .network(let name): "network=\(name)"
        case .clusterAPIs: "cluster-apis"
        case .option(let key): "option=\(key)"
        }
    }

    /// Whether a deployer can do more with it than its name says, up to becoming root on a machine.
    package var mayGiveRoot: Bool {
        switch self {
        case .path, .device, .option: true
        case .port, .capability, .volume, .driverOptions, .network, .clusterAPIs: false
        }
    }

    func covers(_ other: Grant) -> Bool {
        switch (self, other) {
        case (.port(let own), .port(let wanted)):
            own.isUDP == wanted.isUDP && own.numbers.clamped(to: wanted.numbers) == wanted.numbers
                && own.overlaps(wanted)
        case (.path(let own, isReadOnly: false), .path(let wanted, _)):
            own.utf8.elementsEqual(wanted.utf8)
        default: description.utf8.elementsEqual(other.description.utf8)
        }
    }
}
