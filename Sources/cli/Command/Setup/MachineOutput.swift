internal import Base
internal import ClusterModel
internal import CommandBase
internal import Join
internal import Takeover

extension [PlannedMachine] {
    var json: JSON {
        .array(
            map {
                Rendering.object([
                    ("machine", .string($0.name)), ("host", .string($0.host)),
                    ("role", .string($0.role.rawValue)),
                    ("address", $0.address.map(JSON.string) ?? .null),
                    ("public_addresses", .strings($0.publicAddresses)),
                ])
            })
    }

    var arrivals: [String] { map { "'\($0.name)' has joined as a \($0.role.rawValue)." } }

    /// The lines that tell the operator where to point the domains.
    var dnsRecords: [String] {
        let records = flatMap { machine in
            machine.publicAddresses.map {
                "  \($0.contains(":") ? "AAAA" : "A   ")  \($0)    (\(machine.name))"
            }
        }
        return records.isEmpty
            ? [] : ["", "Give each of your domains these DNS records:"] + records
    }
}
