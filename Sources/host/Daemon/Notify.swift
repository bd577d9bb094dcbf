package import Base
package import EventLoop
internal import Glibc

/// Reports the daemon's state to systemd: sd_notify(3).
///
/// systemd's socket has a short queue, which fills while it is busy. Messages that do not fit are
/// kept in order, the latest of each kind, and sent again.
package final class Notify {
    private enum Kind { case ready, reloading, stopping, status, failing, watchdog }

    private let socket: Datagram?
    private let loop: Loop?
    private var unsent: [(kind: Kind, bytes: [UInt8])] = []
    private var retryTimer: Timer?

    /// Does nothing without `NOTIFY_SOCKET`. With a loop it never blocks; without one, `ready` waits
    /// until systemd has room for the message.
    package init(on loop: Loop? = nil, _ environment: Environment = .own(["NOTIFY_SOCKET"])) {
        self.loop = loop
        socket = environment["NOTIFY_SOCKET"].flatMap { Datagram(to: $0) }
    }

    package var isWanted: Bool { socket != nil }

    /// Start-up or a reload is complete.
    package func ready(_ status: String) {
        send(.ready, ["READY=1", line("STATUS", status)])
        guard loop == nil else { return }
        let deadline = Loop.clock + Limits.notifyWait
        while !unsent.isEmpty, Loop.clock < deadline {
            usleep(UInt32(Limits.notifyRetry.nanoseconds / 1_000))
            flush()
        }
    }

    /// One line for `systemctl status`.
    package func status(_ status: String) {
        send(.status, [line("STATUS", status)])
    }

    /// Whether the status line is about a failure. This machine's scheduler reads that from systemd.
    package func failing(_ isFailing: Bool) {
        send(.failing, ["ERRNO=\(isFailing ? EIO : 0)"])
    }

    package func stopping(_ status: String) {
        send(.stopping, ["STOPPING=1", line("STATUS", status)])
    }

    /// A reload begins; `ready` ends it.
    package func reloading(at now: Instant) {
        send(.reloading, ["RELOADING=1", "MONOTONIC_USEC=\(now.nanoseconds / 1_000)"])
    }

    package func watchdog() {
        send(.watchdog, ["WATCHDOG=1"])
    }

    private func line(_ key: String, _ text: String) -> String {
        "\(key)=\(LogText.line(text, limit: Limits.status))"
    }

    private func send(_ kind: Kind, _ lines: [String]) {
        guard socket != nil else { return }
        unsent.removeAll { $0.kind == kind }
        unsent.append((kind, Array(lines.joined(separator: "\n").utf8)))
        flush()
    }

    private func flush() {
        while let next = unsent.first, socket?.send(next.bytes) != .full { unsent.removeFirst() }
        guard !unsent.isEmpty, let loop, !loop.isStopping else { return }
        let timer = retryTimer ?? Timer(on: loop) { [weak self] _ in self?.flush() }
        retryTimer = timer
        timer.start(after: Limits.notifyRetry)
    }
}
