import Base
import Client
import EventLoop
import Placement
import Wire

/// Looks whether another machine is alive, for those who have not heard of it.
final class Witness {
    private let client: Client
    private var lines: [MachineLine] = []

    /// Machines that are looked for at the same time.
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

    /// Less than who asks has for the answer.
    private static let patience = Instant.Span(
        nanoseconds: Placement::Limits.testimony.nanoseconds / 4 * 3)

    func close() {
        for line in lines { line.close() }
        lines = []
    }
}
