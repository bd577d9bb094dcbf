internal import Base
internal import CommandBase
internal import UnitFiles

/// A value of `--port` or `--publish` of `martlet run`.
struct RunPort {
    /// The value of `PublishPort=`.
    let publication: String
    /// The container's port, if it can be that of a service.
    let service: PortRange?
    /// The machine's ports that are opened to all addresses.
    let opened: PortRange?

    /// `PORT`, `HOST-PORT:PORT` or `auto:PORT`.
    init(port text: String) throws(CommandError) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false)
        let numbers = parts.map { UInt16($0) ?? 0 }
        guard parts.count <= 2, let container = numbers.last, container > 0,
            numbers[0] > 0 || parts[0] == HostPorts.automatic
        else {
            throw .usage(
                "invalid --port '\(text.printable)': expected PORT, HOST-PORT:PORT or auto:PORT")
        }
        publication = numbers[0] > 0 ? "\(numbers[0]):\(container)" : "\(container)"
        service = PortRange(container)
        opened = nil

    }

    /// Docker's `[[ADDRESS:]HOST-PORT:]PORT[/PROTOCOL]`, where ports may be ranges. Without a host
    /// port, Docker takes a random one. That could not be opened in the firewall, so it is `PORT`.
    init(publish text: String) throws(CommandError) {
        let parts = text.split(separator: ":", omittingEmptySubsequences: false).map(String.init)
        let address = parts.dropLast(2).joined(separator: ":")
        let hostText = parts.dropLast().last ?? ""
        guard let container = try? PortRange(parts[parts.count - 1]),
            let host = try? PortRange(
                "\(hostText.isEmpty ? container.span : hostText)/\(container.transport)"),
            host.numbers.count == container.numbers.count,
            address.allSatisfy({ $0.isASCII && $0.isHexDigit || ".:[]".contains($0) })
        else {
            throw .usage(
                "invalid --publish '\(text.printable)': expected PORT or [ADDRESS:]HOST-PORT:PORT, "
                    + "optionally with '/udp'")
        }
        let isLoopback = address.hasPrefix("127.") || address == "[::1]"
        guard isLoopback || ["", "0.0.0.0", "[::]"].contains(address) else {
            throw .usage(
                "invalid --publish '\(text.printable)': an instance can run on any machine, so "
                    + "the address must be 0.0.0.0 or a loopback address")
        }
        let ports = "\(host.span):\(container.span)" + (container.isUDP ? "/udp" : "")
        publication = isLoopback ? "\(address):\(ports)" : ports
        service = isLoopback || container.numbers.count > 1 ? nil : container
        opened = isLoopback || address.isEmpty ? nil : host
    }
}
