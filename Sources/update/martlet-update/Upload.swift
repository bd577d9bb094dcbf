import Base
import EventLoop
import RPC
import ReleaseBundle
import UpdateEngine
import Wire

/// The event loop's side of a bundle from an operator: takes the parts of one connection in order.
final class Upload {
    enum Purpose: Sendable {
        case install(ReleaseAdmission)
        case cache

        func open(on disk: BootDisk, size: Int) throws(UpdateError) -> any BundleSink {
            guard case .install(let admission) = self else {
                return try CacheWriter(expecting: nil, on: disk)
            }
            return try Installation(on: disk, size: size, admission)
        }
    }

    let installs: Bool
    let connection: Connection
    private let disk: DiskThread
    private let size: UInt64
    private let onEnd: (Result<ReleaseManifest, UpdateError>) -> Void
    /// Nil until `start`.
    private var purpose: Purpose?
    /// The parts that have arrived before `start`.
    private(set) var early: [(part: UpdateInstallRequest, done: (UpdateError?) -> Void)] = []
    private var received: UInt64 = 0
    private var release: String?
    private var stall: Timer?
    private(set) var isOver = false

    init(
        size: UInt64, installs: Bool, from connection: Connection, to disk: DiskThread,
        on loop: Loop,
        onEnd: @escaping (Result<ReleaseManifest, UpdateError>) -> Void
    ) {
        self.installs = installs
        self.size = size
        self.connection = connection
        self.disk = disk
        self.onEnd = onEnd
        stall = Timer(on: loop) { [weak self] _ in self?.abandon("the client stopped sending") }
    }

    private var title: String { release.map { "version \($0)" } ?? "a release" }
    var progress: String { "\(title), \(received) of \(size) bytes" }

    func start(_ purpose: Purpose) {
        self.purpose = purpose
        for (part, done) in exchange(&early, with: []) {
            if isOver {
                done(.refused("the installation has ended"))
            } else {
                receive(part, then: done)
            }
        }
    }

    func receive(_ part: UpdateInstallRequest, then done: @escaping (UpdateError?) -> Void) {
        guard let purpose else { return early.append((part, done)) }
        guard part.offset == received, part.size == size, let total = Int(exactly: size),
            UInt64(part.bytes.count) <= size - received, !part.bytes.isEmpty || size == 0
        else {
            let reason = "the part at offset \(part.offset) does not continue the bundle"
            abandon(reason)
            return done(.refused(reason))
        }
        received += UInt64(part.bytes.count)
        stall?.stop()
        let (bytes, isFirst, isLast) = (part.bytes, part.offset == 0, received == size)
        disk.run { state throws(UpdateError) -> ReleaseManifest? in
            let taken = state.sink.take()
            guard let sink = isFirst ? try purpose.open(on: state.disk, size: total) : taken
            else { throw .refused("the installation has ended") }
            try sink.receive(bytes)
            if isLast { try sink.finish() } else { state.sink = sink }
            return sink.header?.manifest
        } then: { [self] result in
            conclude(result, isLast: isLast)
            done(result.failure)
        }
    }

    private func conclude(_ result: Result<ReleaseManifest?, UpdateError>, isLast: Bool) {
        switch result {
        case .failure(let error): abandon(error.description)
        case .success(let manifest?) where isLast: end(.success(manifest))
        case .success(let manifest):
            release = manifest?.version
            if !isOver { stall?.start(after: Limits.uploadStall) }
        }
    }

    func abandon(_ reason: String) {
        guard !isOver else { return }
        disk.run { state throws(UpdateError) in
            state.sink = nil
        } then: { _ in
        }
        end(
            .failure(
                .failed(
                    "cannot \(installs ? "install" : "receive") \(title) from an operator: \(reason)"
                )))
    }

    private func end(_ result: Result<ReleaseManifest, UpdateError>) {
        isOver = true
        stall?.close()
        stall = nil
        onEnd(result)
    }
}
