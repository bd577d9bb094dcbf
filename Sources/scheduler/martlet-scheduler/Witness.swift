import Base
import Client
import EventLoop
import Placement
import Wire

/// Checks whether another machine responds on its scheduler port, on behalf of the leader.
final class Witness {
    private let client: Client
    private var lines: [MachineLine] = []

    /// The maximum number of concurrent probes.
    private static let most = 128

    init(_ client: Client) { self.client = client }

    var isFree: Bool { lines.count < Witness.most }

    func reach(_ machine: String, at address: Address, then: @escaping (Bool) -> Void) {
        let line = client.machine(at: address)
        lines.append(line)
        line.status(within: Witness.patience) { [weak self] outcome in
            line.close()
            self?.lines.removeAll { $0 === line }
            then((try? outcome.get())?.machine == machine)
        }
    }

    /// Shorter than the leader's timeout, so that a failed probe is still reported in time.
    private static let patience = Instant.Span(
        nanoseconds: Placement::Limits.testimony.nanoseconds / 4 * 3)

    func close() {
        for line in lines { line.close() }
        lines = []
    }
}
