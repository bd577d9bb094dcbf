internal import Base
internal import Client
internal import ClusterModel
internal import ClusterOperations
internal import CommandBase
internal import EventLoop
internal import ImageCatalog
internal import ImageFormat
internal import Wire

/// Performs the steps of one `PushPlan`.
final class ImageUpload {
    private(set) var sentBytes: UInt64 = 0
    private(set) var sentBlobs: Set<BlobID> = []
    private let session: CommandContext
    private let client: Client
    private let image: PushedImage
    private let names: [ImageName]
    private let key: ImageKey
    private let what: String
    private var plan: PushPlan
    /// For the progress bar, without compression.
    private var (readBytes, missingBytes) = (UInt64(0), UInt64(0))
    private var connections: [String: MachineConnection] = [:]
    private var leaseLoss: String?

    /// A push that is interrupted and repeated within so many seconds continues where it was.
    private static let leaseSeconds: Int64 = 300
    /// The bytes that are compressed into one part, and the parts that may be unanswered.
    private static let part = 512 << 10
    private static let window = 8
    private static let partTimeout = Instant.Span.seconds(120)

    init(
        _ image: PushedImage, as names: [ImageName], in namespace: String, _ records: ImageRecords,
        _ session: CommandContext
    ) throws(CommandError) {
        (self.session, self.image, self.names) = (session, image, names)
        client = try session.client()
        let (id, what) = (Hex.id(Loop.seed()), "push '\(names[0].tagged)'")
        (key, self.what) = (ImageKey(.upload, id, in: namespace), what)
        do { plan = try PushPlan(image, upload: id, beside: records) } catch {
            throw .failed("cannot \(what): \(error.message)")
        }
        missingBytes = plan.missing(in: records).reduce(0) { $0 + $1.size }
    }

    /// Returns the number of copies. `blobs` is called only if something has to be sent.
    func run(isBuild: Bool, blobs: () throws(CommandError) -> [BlobID: ByteSource])
        throws(CommandError) -> Int
    {
        var policy = session.retryPolicy
        policy.mayRepeat = true
        let (asked, request) = (session.loop.now, LeaseGrantRequest(ttl: ImageUpload.leaseSeconds))
        let lease: LeaseGrantResponse = try session.call(what) {
            $0.grant(request, policy, then: $1)
        }
        let keeper = LeaseKeeper(client, lease: lease.id, ttl: lease.ttl, granted: asked) {
            [weak self] in self?.leaseLoss = $0
        }
        defer {
            keeper.close()
            for connection in connections.values { connection.close() }
            // The lease also expires.
            _ = client.wait { client.revoke(LeaseRevokeRequest(id: lease.id), policy, then: $0) }
        }
        let record = PutRequest(key: key.key, value: image.encoded, lease: lease.id)
        let _: PutResponse = try session.call(what) { $0.put(record, policy, then: $1) }
        let (copies, records) = try transfer(blobs)
        let commit = plan.commit(
            as: names, in: key.namespace, isBuild: isBuild, beside: records,
            seconds: Loop.wallClock.nanoseconds / 1_000_000_000)
        let result: TxnResponse = try session.call(what) { $0.transact(commit, policy, then: $1) }
        guard result.succeeded else { throw .failed("cannot \(what): it was cancelled. Try again") }
        return copies
    }

    private func transfer(_ blobs: () throws(CommandError) -> [BlobID: ByteSource])
        throws(CommandError) -> (copies: Int, ImageRecords)
    {
        let mirror = ClusterMirror(client, [.machines, .pushedImages], in: key.namespace)
        defer { mirror.close() }
        let progress = ProgressReporter(session, "pushing", unit: .bytes) { [unowned self] in
            (Int64(clamping: min(readBytes, missingBytes)), Int64(clamping: missingBytes), 0)
        }
        defer { progress.end() }
        var (sources, hasChanged) = ([BlobID: ByteSource]?.none, false)
        mirror.onNotice = { _ in hasChanged = true }
        while true {
            try awaitRecords(mirror)
            hasChanged = false
            switch plan.next(mirror.view, at: session.loop.now) {
            case .done(let copies): return (copies, mirror.view.pushedImages)
            case .fail(let reason): throw .failed("cannot \(what): \(reason.printable)")
            case .wait: _ = session.loop.run(for: .seconds(1)) { hasChanged }
            case .send(let blob, let machine, let address):
                if sources == nil { sources = try blobs() }
                guard let source = sources?[blob.sha256] else {
                    throw .failed("cannot \(what): the cluster has just lost a blob. Try again")
                }
                try offer(blob, source, to: machine, at: address)
            }
        }
    }

    private func awaitRecords(_ mirror: ClusterMirror) throws(CommandError) {
        _ = session.loop.run(for: CommandBase.Limits.wait) { mirror.staleness == nil }
        let interruption = session.loop.isStopping ? ClientFailure.cancelled.message : nil
        if let reason = mirror.staleness ?? leaseLoss ?? interruption {
            throw .failed("cannot \(what): \(reason)")
        }
    }

    /// The machine may not have seen the upload's record yet.
    private func offer(_ blob: ImageBlob, _ source: ByteSource, to machine: String, at text: String)
        throws(CommandError)
    {
        guard let address = try? Address(text) else {
            return plan.refused(by: machine, "it has no address")
        }
        let connection = connections[text] ?? client.machine(at: address)
        connections[text] = connection
        let (before, deadline) = (readBytes, session.loop.now + CommandBase.Limits.timeout)
        while let failure = try send(blob, source, through: connection) {
            readBytes = before
            guard failure.code == .overloaded, session.loop.now < deadline else {
                return plan.refused(by: machine, failure.message)
            }
            _ = session.loop.run(for: .milliseconds(50)) { false }
        }
        sentBlobs.insert(blob.sha256)
        plan.accepted(blob.sha256, by: machine)
    }

    /// Returns the first failure.
    private func send(
        _ blob: ImageBlob, _ source: ByteSource, through connection: MachineConnection
    )
        throws(CommandError) -> ClientFailure?
    {
        let encoder = BlobEncoder()
        var (position, offset, open, isLast) = (UInt64(0), UInt64(0), 0, false)
        var failure: ClientFailure?
        while !isLast, failure == nil {
            let content: [UInt8]
            do { content = try source.read(at: position, limit: ImageUpload.part) } catch {
                throw .failed("cannot \(what): \(error)")
            }
            position += UInt64(content.count)
            readBytes += UInt64(content.count)
            isLast = position == source.size
            let bytes = encoder.encode(content, isLast: isLast)
            let request = ImageUploadRequest(
                sha256: blob.sha256, offset: offset, bytes: bytes, isLast: isLast)
            // The first part goes alone, so that a refusal wastes nothing.
            let allowed = offset == 0 || isLast ? 0 : ImageUpload.window - 1
            offset += UInt64(bytes.count)
            sentBytes += UInt64(bytes.count)
            open += 1
            connection.uploadBlob(request, within: ImageUpload.partTimeout) { outcome in
                open -= 1
                if case .failure(let reason) = outcome, failure == nil { failure = reason }
            }
            if !session.loop.run(
                for: CommandBase.Limits.maximumTimeout,
                until: {
                    open <= allowed || failure != nil
                })
            {
                return .cancelled
            }
        }
        return failure
    }
}
