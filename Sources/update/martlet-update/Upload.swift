import Base
import BootSlots
import Daemon
import EventLoop
import RPC
import Wire

/// The event loop's side of an installation: takes the parts of one connection in order.
final class Upload {
    let connection: Connection
    private let disk: DiskThread
    private let log: Log
    private let size: UInt64
    private var received: UInt64 = 0
    private var release: String?
    private var stall: Timer?
    private(set) var isOver = false

    init(size: UInt64, from connection: Connection, to disk: DiskThread, on loop: Loop, _ log: Log)
    {
        self.size = size
        self.connection = connection
        self.disk = disk
        self.log = log
        stall = Timer(on: loop) { [weak self] _ in self?.abandon("the client stopped sending") }
    }

    var progress: String {
        "\(release.map { "version \($0)" } ?? "a release"), \(received) of \(size) bytes"
    }

    func receive(_ part: UpdateInstallRequest, then done: @escaping (UpdateError?) -> Void) {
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
        disk.run { state throws(UpdateError) -> String? in
            let taken = state.installation.take()
            guard let installation = isFirst ? try Installation(on: state.disk, size: total) : taken
            else { throw .refused("the installation has ended") }
            try installation.receive(bytes)
            if !isLast { state.installation = installation }
            return installation.release
        } then: { [self] result in
            done(conclude(result, isLast: isLast))
        }
    }

    private func conclude(_ result: Result<String?, UpdateError>, isLast: Bool) -> UpdateError? {
        switch result {
        case .failure(let error):
            abandon(error.description)
            return error
        case .success(let version) where isLast:
            log.notice("installed version \(version ?? "") in slot \(disk.snapshot.table.passive)")
            end()
        case .success(let version):
            if release == nil, let version { log.info("installing version \(version)") }
            release = version
            if !isOver { stall?.start(after: Limits.uploadStall) }
        }
        return nil
    }

    func abandon(_ reason: String) {
        guard !isOver else { return }
        log.warning("the installation failed: \(reason)")
        disk.run { state throws(UpdateError) in
            state.installation = nil
        } then: { _ in
        }
        end()
    }

    private func end() {
        isOver = true
        stall?.close()
        stall = nil
    }
}
