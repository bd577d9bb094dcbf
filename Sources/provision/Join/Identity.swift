internal import Base
internal import Client
internal import TLS
internal import Wire

/// The record that binds a machine's name to its key. It is JSON, and only members write it.
package struct Identity: Equatable, Sendable {
    package var role: MachineRole
    package var machineID: String
    /// PEM.
    package var publicKey: String
    package var addresses: [String]
    /// When the last of a worker's certificates ends, in seconds since 1970.
    package var expires: Int64?

    private static let version: Int64 = 1

    package init(role: MachineRole, machineID: String, publicKey: String, addresses: [String]) {
        self.role = role
        self.machineID = machineID
        self.publicKey = publicKey
        self.addresses = addresses
    }

    /// Nil for a record that this version cannot read.
    package init?(decoding bytes: [UInt8]) {
        guard let json = try? JSON(parsing: bytes), json["version"] == .integer(Identity.version),
            let role = json["role"]?.text.flatMap(MachineRole.init(rawValue:)),
            let machineID = json["machine_id"]?.text, let publicKey = json["public_key"]?.text,
            let addresses = json["addresses"]?.items?.compactMap(\.text)
        else { return nil }
        self.init(role: role, machineID: machineID, publicKey: publicKey, addresses: addresses)
        expires = json["expires"]?.integer
    }

    /// The `Certificate.holderID` of the machine's certificates.
    package func holderID(of machine: String) -> String {
        Certificate.holderID(commonName: role.user(machine), publicKey: Array(publicKey.utf8))
    }

    package var encoded: [UInt8] {
        let json = JSON.object(
            [
                .init("version", .integer(Identity.version)), .init("role", .string(role.rawValue)),
                .init("machine_id", .string(machineID)), .init("public_key", .string(publicKey)),
                .init("addresses", .array(addresses.map { .string($0) })),
            ] + (expires.map { [.init("expires", .integer($0))] } ?? []))
        return Array(json.line.utf8)
    }

    package static func key(of machine: String) -> [UInt8] {
        SystemKeys.identities + Array(machine.utf8)
    }
}
