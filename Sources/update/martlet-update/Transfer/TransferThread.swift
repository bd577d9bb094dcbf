import Base
import Daemon
import EventLoop
import Fetch
import Glibc
import Omaha
import ReleaseBundle
import Synchronization
import UpdateEngine
import Wire

/// Runs the long jobs, so that neither the event loop nor the boot entries wait for them: requests to
/// the source, downloads into the cache, and installations from it.
final class TransferThread {
    typealias Completion = (UpdateAgent.Outcome) -> Void

    /// What the thread and the loop share.
    final class Control: Sendable {
        let percent = Atomic(0)
        let isStopping = Atomic(false)

        func makePacer() -> Pacer { Pacer { self.isStopping.load(ordering: .relaxed) } }

        /// Returns false when the daemon is stopping.
        func advance(_ done: Int, of total: Int?) -> Bool {
            percent.store(done * 100 / max(1, total ?? .max), ordering: .relaxed)
            return !isStopping.load(ordering: .relaxed)
        }
    }

    let source: ReleaseSource?
    /// Bytes per second; nil for no limit.
    let rate: Int?
    let control = Control()
    private let disk: BootDisk
    /// Its state is the download from another machine.
    private let worker: Worker<CacheWriter?>

    init(_ disk: BootDisk, _ source: ReleaseSource?, rate: Int?, on loop: Loop) {
        self.disk = disk
        self.source = source
        self.rate = rate
        worker = Worker(on: loop, name: "transfer") { nil }
    }

    func check(then done: @escaping Completion) {
        worker.perform(
            { [source, disk] _ in
                MemoryTrimmer.trim()
                return source!.check(on: disk)
            }, then: done)
    }

    func report(_ event: OmahaEvent, then done: @escaping Completion) {
        worker.perform(
            { [source, disk] _ in
                source?.report(event, from: disk.runningRelease)
                return UpdateAgent.Outcome.done
            }, then: done)
    }

    // MARK: Downloads

    /// Tries the candidate's URLs in order.
    func download(_ candidate: Candidate, then done: @escaping Completion) {
        worker.perform(
            { [source, disk, rate, control] _ in
                var outcome = UpdateAgent.Outcome.done
                for url in candidate.urls {
                    do {
                        let writer = try CacheWriter(
                            expecting: candidate, on: disk, pacer: control.makePacer())
                        try Self.download(
                            url, into: writer, Downloader(source!.settings), rate, control)
                        try writer.finish()
                        return .done
                    } catch {
                        outcome = .failed(source!.message(for: error, at: url))
                    }
                }
                return outcome
            }, then: done)
    }

    /// Starts again from the beginning if continuing an earlier download is what fails.
    private static func download(
        _ url: String, into writer: CacheWriter, _ downloader: Downloader, _ rate: Int?,
        _ control: Control
    ) throws {
        guard !writer.isComplete else { return }
        let (start, began) = (writer.offset, Loop.clock)
        var refusal: UpdateError?
        do {
            try downloader.get(url, from: start) { bytes in
                do throws(UpdateError) { try writer.receive(bytes) } catch { refusal = error }
                guard refusal == nil else { return false }
                Pacer.sleep(
                    Pacing.pause(
                        after: writer.offset - start, in: Loop.clock.since(began), rate: rate))
                return control.advance(writer.offset, of: writer.header?.bundleSize)
            }
        } catch {
            guard start > 0, error == .rangeRefused || refusal != nil else {
                throw refusal ?? error
            }
            try writer.restart()
            try download(url, into: writer, downloader, rate, control)
        }
    }

    /// Adds bytes from another machine: none at first, and none at the end of the file. Returns the
    /// next offset that is needed, or nil when the bundle is in the cache.
    func append(
        _ bytes: [UInt8]?, to candidate: Candidate,
        then done: @escaping (Result<Int?, UpdateError>) -> Void
    ) {
        worker.perform(
            { [disk, control] state in
                Result { () throws(UpdateError) -> Int? in
                    if bytes == nil { state = nil }
                    let writer =
                        if let open = state.take() { open } else {
                            try CacheWriter(
                                expecting: candidate, on: disk, pacer: control.makePacer())
                        }
                    try writer.receive(bytes ?? [])
                    _ = control.advance(writer.offset, of: writer.header?.bundleSize)
                    guard writer.isComplete || bytes?.isEmpty == true else {
                        state = writer
                        return writer.offset
                    }
                    try writer.finish()
                    return nil
                }
            }, then: done)
    }

    func endAppending() { worker.perform({ $0 = nil }, then: { _ in }) }

    // MARK: Installation

    func install(
        _ bundle: CachedBundle, _ admission: ReleaseAdmission,
        then done: @escaping (Result<ReleaseManifest, UpdateError>) -> Void
    ) {
        worker.perform(
            { [disk, control] _ in
                Result { () throws(UpdateError) in
                    try Self.install(bundle, admission, disk, control)
                }
            }, then: done)
    }

    private static func install(
        _ bundle: CachedBundle, _ admission: ReleaseAdmission, _ disk: BootDisk, _ control: Control
    ) throws(UpdateError) -> ReleaseManifest {
        let file = try DiskFile(BundleCache.path(of: bundle), O_RDONLY)
        let installation = try Installation(
            on: disk, size: Int(bundle.size), admission, pacer: control.makePacer())
        for offset in stride(from: 0, to: Int(bundle.size), by: Limits.cacheBlock) {
            guard control.advance(offset, of: Int(bundle.size)) else {
                throw .failed("the daemon is stopping")
            }
            do {
                try installation.receive(try file.read(Limits.cacheBlock, at: offset))
            } catch {
                // The next attempt downloads it again, in case the copy has been damaged.
                if error.isDamagedBundle { BundleCache.remove([bundle]) }
                throw error
            }
        }
        try installation.finish()
        return installation.header!.manifest
    }
}
