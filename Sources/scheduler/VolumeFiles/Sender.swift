internal import Base
internal import EventLoop
internal import Wire

/// Makes the passes of one copy of a task's volumes. A volume that does not exist has no scan.
final class Sender {
    private(set) var progress = VolumeProgress()
    var onProgress: (VolumeProgress) -> Void = { _ in }
    private let store: CopyStore
    /// It runs a pass for the volume with this index, and returns the bytes on the network.
    private let transfer: (Int, Rsync) throws -> UInt64
    private var reported = Instant.zero

    init(_ store: CopyStore, transfer: @escaping (Int, Rsync) throws -> UInt64) {
        (self.store, self.transfer) = (store, transfer)
    }

    private func scan(syncs: Bool) throws -> [TreeScan?] {
        try store.places.map { try Paths.exists($0.data) ? TreeScan($0.data, syncs: syncs) : nil }
    }

    private func pass(isLive: Bool) throws -> [TreeScan?] {
        let scans = try scan(syncs: isLive)
        (progress.totalBytes, progress.doneBytes) = (
            scans.reduce(0) { $0 + ($1?.manifest.bytes ?? 0) }, 0
        )
        for case (let index, let scan?) in scans.enumerated() {
            var rsync = Rsync(from: store.places[index].data, scan, isLive: isLive)
            let before = progress.doneBytes
            if isLive { rsync.rate = store.task.rate }
            rsync.onProgress = { [self] in report(before + min($0, scan.manifest.bytes)) }
            let bytes = try transfer(index, rsync)
            progress.networkBytes &+= bytes
            progress.doneBytes = before + scan.manifest.bytes
        }
        return scans
    }

    private func report(_ done: UInt64) {
        progress.doneBytes = done
        guard Loop.clock.since(reported) >= Limits.progress else { return }
        reported = Loop.clock
        onProgress(progress)
    }

    private func isUnchanged(since scans: [TreeScan?]) throws -> Bool {
        try scan(syncs: false).map { $0?.version } == scans.map { $0?.version }
    }

    /// Copies while the units run, until another pass would not shorten the last.
    @discardableResult
    func copyLive() throws -> [TreeScan?] {
        var (scans, previous) = ([TreeScan?](), UInt64.max)
        for _ in 0..<Limits.passes {
            let began = Loop.clock
            scans = try pass(isLive: true)
            let took = Loop.clock.since(began)
            if took < Limits.quickPass || took.nanoseconds > previous / 4 * 3 { break }
            previous = took.nanoseconds
        }
        return scans
    }

    /// The last pass, during which nothing may write. Returns the digests.
    func copyAtRest() throws -> [UInt64?] {
        progress.frozenAt = Loop.wallClock.nanoseconds
        let scans = try pass(isLive: false)
        guard try isUnchanged(since: scans) else {
            throw VolumeFailure(
                "something other than the volume's units has written to it during the last pass",
                isPermanent: false)
        }
        progress.absent = zip(store.places, scans).filter { $1 == nil }.map(\.0.name.name)
        return scans.map { $0?.digest }
    }

    /// Makes a copy that a power cut could have left. Units that write nothing meanwhile are not frozen.
    func copyRunning() throws -> [UInt64?] {
        let scans = try copyLive()
        if scans.allSatisfy({ $0?.isSettled ?? true }), try isUnchanged(since: scans),
            let digests = try? copyAtRest(), try isUnchanged(since: scans)
        {
            return digests
        }
        let (digests, pause) = try Freeze(store).perform(copyAtRest)
        progress.pauseMs = UInt32(clamping: pause.nanoseconds / 1_000_000)
        return digests
    }
}
