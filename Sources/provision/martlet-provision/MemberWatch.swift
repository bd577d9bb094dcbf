import Client
import Join
import Wire

/// Follows the addresses of the store's members.
final class MemberWatch {
    /// Empty until the store has answered.
    private(set) var hosts: [String] = []
    /// The store that has last told them.
    private(set) var clusterID: UInt64?
    private var client: Client?
    private var call: RetriedCall?

    func attach(_ client: Client?) {
        self.client = client
        call?.cancel()
        (call, hosts) = (nil, [])
        resume()
    }

    /// Starts the watch again if it has failed.
    func resume() {
        guard call == nil else { return }
        call = client?.watchMembers(
            CallPolicy(timeout: nil, rounds: nil),
            onAnswer: { [weak self] list in
                self?.clusterID = self?.client?.clusterID
                self?.hosts = list.members.flatMap(\.clientAddresses).compactMap(Join.host)
                    .compactMap(Join.unicastAddress)
            },
            then: { [weak self] failure in
                if failure != .cancelled { self?.call = nil }
            })
    }
}
