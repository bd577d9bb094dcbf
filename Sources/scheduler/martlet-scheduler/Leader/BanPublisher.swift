import Base
import Client
import EventLoop
import Wire

/// Publishes the leader's bans for `martlet unit why`. They exist only in its memory, so their
/// records are on a lease.
final class BanPublisher {
    private let records: LeasedRecords
    private var published: [String: [String]] = [:]
    private var timer: Timer?

    /// `bans` returns the machines by unit; none while this scheduler does not lead.
    init(_ client: Client, bans: @escaping () -> [String: [String]]) {
        records = LeasedRecords(client) { _ in }
        records.resume()
        timer = Timer(on: client.loop) { [weak self] _ in self?.publish(bans()) }
        timer?.start(every: .seconds(2))
    }

    private func publish(_ bans: [String: [String]]) {
        for unit in Set(bans.keys).union(published.keys) where bans[unit] != published[unit] {
            let record = bans[unit].map { BanRecord(machines: $0) }
            records.set(SystemKeys.bans + Array(unit.utf8), record?.encoded)
        }
        published = bans
    }

    func close() {
        timer?.close()
        records.close()
    }
}
