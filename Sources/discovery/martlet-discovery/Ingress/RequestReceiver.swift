import AccessLog
import Base
import Daemon
import EventLoop
import Glibc
import Synchronization

/// Receives haproxy's lines and appends them to their files. It has a thread of its own, because the
/// socket holds only a few hundred lines, and haproxy drops the next ones.
final class RequestReceiver: Sendable {
    let recorder = Mutex(RequestRecorder())
    private let isStopped = Atomic(false)
    private let socket: Int32

    /// While lines keep coming, it pauses for so many microseconds, and is not woken for each.
    private static let pause: UInt32 = 1_000
    /// The lines that are taken before it looks at the time again.
    private static let batch = 512

    init() throws(FileError) {
        socket = try Datagram.listen(at: AccessLog.socket, mode: 0o666)
    }

    deinit { close(socket) }

    /// Returns after `stop`, when all that has arrived is written.
    func run() {
        var space = RequestSpace(sizes: (try? RequestReceiver.sizes()) ?? [:])
        var buffer = [UInt8](repeating: 0, count: AccessLog::Limits.line)
        var written = Instant.zero
        while true {
            let (isLast, now) = (isStopped.load(ordering: .relaxed), Loop.wallClock)
            let count = receive(into: &buffer, at: now)
            let isDue = now < written || now.since(written) >= AccessLog::Limits.flush
            if count == 0 || isDue {
                write(&space, at: now)
                written = now
            }
            if count == 0, isLast { return }
            if count == 0 {
                wait()
            } else if count < RequestReceiver.batch {
                usleep(RequestReceiver.pause)
            }
        }
    }

    func stop() {
        isStopped.store(true, ordering: .relaxed)
        shutdown(socket, Int32(SHUT_RD))
    }

    /// Notices come from the other thread, and are written within a second.
    private func wait() {
        var request = pollfd(fd: socket, events: Int16(POLLIN), revents: 0)
        _ = unsafe poll(&request, 1, 1_000)
    }

    private func receive(into buffer: inout [UInt8], at now: Instant) -> Int {
        recorder.withLock { recorder in
            for count in 0..<RequestReceiver.batch {
                let size = unsafe recv(socket, &buffer, AccessLog::Limits.line, 0)
                guard size > 0 else { return count }
                recorder.add(buffer[..<size], at: now)
            }
            return RequestReceiver.batch
        }
    }

    private func write(_ space: inout RequestSpace, at now: Instant) {
        for (owner, lines) in recorder.withLock({ $0.takeUnwritten() }) {
            let (file, excess) = space.add(lines.count, of: owner, at: now.nanoseconds / 1_000)
            do throws(FileError) { try RequestReceiver.append(lines, to: file) } catch {
                space.takeBack(lines.count, of: file)
                let reason = "cannot write to '\(AccessLog.folder)': \(error)"
                recorder.withLock { $0.failed(toWrite: lines, of: owner, because: reason) }
            }
            for old in excess { try? SmallFile.remove("\(AccessLog.folder)/\(old.name)") }
        }
    }

    /// A write that fails halfway leaves no part of a line.
    private static func append(_ lines: [UInt8], to file: RequestFile) throws(FileError) {
        let descriptor = try FileDescriptor(
            opening: "\(AccessLog.folder)/\(file.name)", O_WRONLY | O_CREAT, mode: 0o640)
        let size = try FileError.check(lseek(descriptor.raw, 0, SEEK_END))
        do { try descriptor.writeAll(lines) } catch {
            ftruncate(descriptor.raw, size)
            throw error
        }
    }

    private static func sizes() throws(FileError) -> [String: Int] {
        let folder = try FileDescriptor(opening: AccessLog.folder, O_RDONLY | O_DIRECTORY)
        var sizes: [String: Int] = [:]
        for name in try folder.names() { sizes[name] = try folder.info(name)?.st_size }
        return sizes
    }
}
