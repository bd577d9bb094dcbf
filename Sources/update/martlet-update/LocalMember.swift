import Base
import Client
import Daemon
import EventLoop
import Wire

/// Follows the cluster version, and the highest one that this machine's store member supports.
final class LocalMember {
    /// The last that was seen. Nil on a worker, whose release does not depend on it.
    private(set) var clusterVersion: UInt32?
    private let link: ClusterLink
    private let onSupported: (UInt32) -> Void

    init(_ link: ClusterLink, onSupported: @escaping (UInt32) -> Void) {
        self.link = link
        self.onSupported = onSupported
        if !isWorker { poll() }
    }

    private var isWorker: Bool {
        link.workerName != nil || FileStamp(of: Paths.workerMarker) != nil
    }

    /// Asks this machine's member, or else any other. If none answers, the last answer stays.
    func refresh(then done: @escaping () -> Void) {
        guard !isWorker else { return done() }
        ask(.unix(Paths.storeSocket)) { [self] status in
            guard let status else { return ask(nil) { _ in done() } }
            if status.supportedVersion > 0 { onSupported(status.supportedVersion) }
            done()
        }
    }

    private func poll() {
        refresh { [self] in
            let pause = clusterVersion == nil ? Limits.healthInterval : Limits.memberPoll
            link.client.loop.after(pause) { self.poll() }
        }
    }

    private func ask(_ address: Address?, then done: @escaping (StatusResponse?) -> Void) {
        let policy = CallPolicy(timeout: Limits.memberTimeout, rounds: 1)
        link.client.status(of: address, policy) { [self] result in
            let status = try? result.get()
            if let version = status?.clusterVersion, version > 0 { clusterVersion = version }
            done(status)
        }
    }
}
