import Daemon
import ServiceRegistration

/// Makes and recognises this daemon's lease IDs. They derive from the machine's address, which tells
/// it from a clone, and records from an earlier address stay in the store until they are rewritten.
final class OwnLeases {
    private static let rememberedAddresses = 8

    private let socket: String
    /// The current one comes first.
    private var owners: [LeaseOwner] = []

    init(address: String, socket: String) {
        self.socket = socket
        move(to: address)
    }

    func move(to address: String) {
        let owner = LeaseOwner("\(ThisMachine.id) \(address) \(socket)")
        owners = [owner] + owners.prefix(OwnLeases.rememberedAddresses)
    }

    func lease(_ random: UInt64) -> Int64 { owners[0].lease(random) }

    func owns(_ lease: Int64) -> Bool { owners.contains { $0.owns(lease) } }
}
