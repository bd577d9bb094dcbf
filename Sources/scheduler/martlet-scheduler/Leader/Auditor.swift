import Base
import Client
import EventLoop
import Fleet
import Wire

/// Reads again what machines have in the store, a few at a time, so that nothing is missed for longer than some
/// minutes.
///
/// What is read is looked at a step later: until then everything has been heard that was under way. Who got
/// something new meanwhile waits for the next round.
final class Auditor {
    private let client: Client
    private let machines: () -> [String]
    private let onRead: (String, [KeyValue]) -> Void
    private var line: [String] = []
    private var scans: [Scan] = []
    private var found: [(machine: String, pairs: [KeyValue])] = []
    private var disturbed: Set<String> = []
    private var timer: Timer?

    /// In which all machines have their turn, and the shortest time between two steps; in seconds.
    private static let round = 300
    private static let step = 2

    init(
        _ client: Client, of machines: @escaping () -> [String],
        onRead: @escaping (String, [KeyValue]) -> Void
    ) {
        self.client = client
        self.machines = machines
        self.onRead = onRead
        timer = Timer(on: client.loop) { [weak self] _ in self?.look() }
    }

    func begin() {
        guard line.isEmpty, scans.isEmpty, found.isEmpty else { return }
        look()
    }

    /// Something of it is being changed.
    func disturb(_ machine: String) { disturbed.insert(machine) }

    private func look() {
        for one in found where !disturbed.contains(one.machine) { onRead(one.machine, one.pairs) }
        scans = []
        found = []
        disturbed = []
        if line.isEmpty { line = machines() }
        let count = max(1, line.count)
        for _ in 0...(count * Auditor.step / Auditor.round) {
            if let machine = line.popLast() { read(machine) }
        }
        timer?.start(after: .seconds(UInt64(max(Auditor.step, Auditor.round / count))))
    }

    private func read(_ machine: String) {
        let prefix = SystemKeys.assignments + Array("\(machine)/".utf8)
        var pairs: [KeyValue] = []
        scans.append(
            client.scan(
                RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix)),
                onPart: { pairs += $0.kvs },
                then: { [weak self] outcome in
                    if case .success = outcome { self?.found.append((machine, pairs)) }
                }))
    }

    func stop() {
        timer?.stop()
        for scan in scans { scan.cancel() }
        line = []
        scans = []
        found = []
    }

    func close() {
        stop()
        timer?.close()
    }
}
