internal import Base
internal import Client
internal import CommandBase
internal import EventLoop
internal import Wire

/// Keys of one cluster, kept alike in another.
///
/// First everything is copied as it stood at one revision, then what happens since is written in the
/// same order, whole revisions at a time where they fit into one transaction. To write something
/// twice does no harm, so what is in doubt is written again. A slow target holds the source's watch
/// back; nothing piles up.
final class Mirror {
    let session: CommandContext
    let source: Client
    let target: Client
    let prefix: [UInt8]
    let destination: [UInt8]
    /// Everything up to here is in the target.
    private(set) var revision: Int64 = 0
    private(set) var copied = 0
    private(set) var puts = 0
    private(set) var deletes = 0
    private let state: String?
    private var lastSaved = Instant.zero
    let interrupt: Interrupt

    init(
        _ session: CommandContext, _ source: Client, _ target: Client, prefix: [UInt8],
        destination: [UInt8], state: String?
    ) {
        self.session = session
        self.source = source
        self.target = target
        self.prefix = prefix
        self.destination = destination
        self.state = state
        interrupt = Interrupt(session)
    }

    var interval: KeyInterval { KeyInterval(prefix: prefix) }

    func destinationKey(_ key: [UInt8]) -> [UInt8] { destination + key.dropFirst(prefix.count) }

    /// Calls to the target may be repeated, because writing a key twice does no harm.
    var targetPolicy: CallPolicy {
        CallPolicy(
            timeout: session.globalOptions.timeout?.span ?? Limits.importTimeout, rounds: nil,
            mayRepeat: true)
    }

    // MARK: Beforehand

    /// A cluster that is mirrored into itself would never be done.
    func checkForLoop() throws(CommandError) {
        let here = try cluster(source, interval, "read \(interval.description)")
        let there = try cluster(
            target, KeyInterval(prefix: destination), "read from the destination cluster")
        guard here == there else { return }
        guard prefix.starts(with: destination) || destination.starts(with: prefix) else { return }
        throw .usage(
            "the source and destination are the same cluster and their prefixes overlap: "
                + "use a --dest-prefix outside \(Formatting.quoted(prefix))"
        )
    }

    private func cluster(
        _ client: Client, _ interval: KeyInterval, _ what: String
    ) throws(CommandError) -> UInt64 {
        let request = RangeRequest(
            key: interval.key, rangeEnd: interval.end, limit: 1, keysOnly: true)
        let outcome: Result<RangeResponse, ClientFailure> = client.wait {
            client.range(request, self.session.retryPolicy, then: $0)
        }
        switch outcome {
        case .success(let answer): return answer.header?.clusterID ?? 0
        case .failure(let failure): throw session.commandError(what, failure)
        }
    }

    // MARK: The copy

    /// Copies what there is, all at one revision; false when it was interrupted.
    func copy() throws(CommandError) -> Bool {
        var request = RangeRequest(
            key: interval.key, rangeEnd: interval.end, limit: Limits.mirrorPage)
        let progress = ProgressReporter(session, "copy") { (0, nil, self.copied) }
        defer { progress.end() }
        while !interrupt.came {
            let page = try page(request)
            if request.revision == 0 { request.revision = page.header?.revision ?? 0 }
            try write(page.kvs)
            copied += page.kvs.count
            guard page.more, let last = page.kvs.last else {
                reached(request.revision, now: true)
                return true
            }
            request.key = last.key + [0]
        }
        return false
    }

    private func page(_ request: RangeRequest) throws(CommandError) -> RangeResponse {
        let policy = CallPolicy(
            timeout: session.globalOptions.timeout?.span ?? Limits.importTimeout, rounds: nil)
        let outcome: Result<RangeResponse, ClientFailure> = source.wait {
            self.source.range(request, policy, then: $0)
        }
        switch outcome {
        case .success(let answer): return answer
        case .failure(let failure) where failure.code == .compacted:
            throw .failed(
                "revision \(request.revision) was compacted during the initial copy; run "
                    + "the mirror again, and compact less often until the copy is complete"
            )
        case .failure(let failure):
            throw session.commandError("copy \(interval.description)", failure)
        }
    }

    /// Several transactions side by side: their keys differ.
    private func write(_ pairs: [KeyValue]) throws(CommandError) {
        var failure: ClientFailure?
        var open = 0
        for operations in MirrorBatch.batches(of: pairs.map { put($0.key, $0.value) }) {
            open += 1
            target.transact(TxnRequest(success: operations), targetPolicy) { outcome in
                open -= 1
                if case .failure(let why) = outcome { failure = failure ?? why }
            }
        }
        while open > 0 { _ = session.loop.run(for: .seconds(3600)) { open == 0 } }
        if let failure { throw session.commandError("write to the destination cluster", failure) }
    }

    func put(_ key: [UInt8], _ value: [UInt8]) -> Operation {
        Operation(operation: .put(PutRequest(key: destinationKey(key), value: value)))
    }

    func delete(_ key: [UInt8]) -> Operation {
        Operation(operation: .deleteRange(DeleteRangeRequest(key: destinationKey(key))))
    }

    // MARK: How far

    /// What is up to here was mirrored by an earlier run.
    func begin(after revision: Int64) { self.revision = max(self.revision, revision) }

    func wrote(puts: Int, deletes: Int) {
        self.puts += puts
        self.deletes += deletes
    }

    /// Everything up to `revision` is in the target.
    func reached(_ revision: Int64, now isLast: Bool = false) {
        self.revision = max(self.revision, revision)
        let now = session.loop.now
        guard let state, isLast || now.since(lastSaved) >= Limits.mirrorSaveEvery else { return }
        lastSaved = now
        do throws(CommandError) {
            try Descriptor.replace(state, Array("\(revision)\n".utf8), mode: 0o600)
        } catch {
            session.note(error.message)
        }
    }

    /// What an earlier run left in the file; nil when there is none.
    static func revision(savedIn path: String) throws(CommandError) -> Int64? {
        guard Descriptor.exists(path) else { return nil }
        let line = try Descriptor.readFirstLine(path: path).filter { $0 != 0x20 && $0 != 0x09 }
        guard let revision = Int64(String(decoding: line, as: UTF8.self)), revision > 0 else {
            throw .failed(
                "invalid state file '\(path)': it contains no revision. Remove it to "
                    + "start a full copy"
            )
        }
        return revision
    }
}

/// Operations that fit into one transaction.
enum MirrorBatch {
    static func size(_ operation: Operation) -> Int {
        switch operation.operation {
        case .put(let put): put.key.count + put.value.count + 32
        case .deleteRange(let delete): delete.key.count + 32
        default: 32
        }
    }

    static func batches(of operations: [Operation]) -> [[Operation]] {
        var batches: [[Operation]] = [[]]
        var bytes = 0
        for operation in operations {
            let size = size(operation)
            let count = batches[batches.count - 1].count
            if count > 0, count == Limits.mirrorBatch || bytes + size > Limits.mirrorBatchBytes {
                batches.append([])
                bytes = 0
            }
            batches[batches.count - 1].append(operation)
            bytes += size
        }
        return batches.filter { !$0.isEmpty }
    }
}
