internal import Base

/// A unit's fixed address on the container network. Other machines can rely on it after a reboot,
/// before the store is back.
package struct UnitAddress: Equatable, Sendable {
    package let address: String
    /// The value of podman's `--network`.
    package let network: String

    package static let networkVariable = "MARTLET_NETWORK"
    package static let addressVariable = "MARTLET_CONTAINER_ADDRESS"
    /// With an instance's number after it, the variable that has the host name of a Compose replica.
    package static let hostNameVariable = "MARTLET_HOSTNAME_"
    /// The section of the agent's drop-in from which discovery learns the container's address and ports.
    package static let section = "X-Container-Network"

    /// The MAC address follows from the IP address. With a random one, a restarted container would be
    /// unreachable until its neighbours' ARP entries had expired.
    package init(_ address: String, in network: String) {
        let bytes = [0x02, 0x4D] + address.split(separator: ".").compactMap { UInt8($0) }
        let mac = bytes.map { Hex.id(UInt64($0)).suffix(2) }.joined(separator: ":")
        (self.address, self.network) = (address, "\(network):ip=\(address),mac=\(mac)")
    }

    /// A Quadlet file with a service gets one, and so does a unit that passes the variable to podman.
    package static func isWanted(by file: UnitFile, of name: UnitName) -> Bool {
        if let quadlet = Quadlet(file, of: name) { return quadlet.takesFixedAddress }
        return file.commands.contains { $0.contains("${\(networkVariable)}") }
    }

    package static func isRequired(by file: UnitFile) -> Bool {
        file.commands.contains { $0.contains("${\(addressVariable)}") }
    }

    /// A unit gets the same number each time, unless another has it. Nil if all are taken.
    package static func number(
        of name: UnitName, among numbers: ClosedRange<UInt32>, taken: Set<UInt32>
    ) -> UInt32? {
        let start = Int(Hash64.of(Array(name.description.utf8)) % UInt64(numbers.count))
        return (0..<numbers.count).lazy
            .map { numbers.lowerBound + UInt32((start + $0) % numbers.count) }
            .first { !taken.contains($0) }
    }

    /// The lines of an environment file.
    package var variables: [String] {
        ["\(UnitAddress.networkVariable)=\(network)", "\(UnitAddress.addressVariable)=\(address)"]
    }
}

extension UnitFile {
    var commands: [String] {
        settings.filter { $0.section == "Service" && $0.key == "ExecStart" }.map(\.value)
    }
}
