internal import Base
internal import Wire

/// A client that has installed a release, and has not reported the outcome of its reboot.
struct AwaitedClient: Sendable {
    var seen: UInt64
    /// Whether the installation is the last that was heard of it.
    var isSilent: Bool
    /// The mod revision of its record, or nil while a change is on its way to the store.
    var revision: Int64?
}

/// A release that breaks the boot or the network leaves no machine to report the failure.
extension OmahaDatabase {
    /// Marks the clients that have been silent for too long as failed. The time before `start` does
    /// not count, because there may have been no server to hear them.
    package func timeOutClients(at time: UInt64, listeningSince start: UInt64) -> [Change] {
        rollouts.flatMap { application, group, version in
            let clients = awaited[[application, group.name, version]] ?? [:]
            let overdue = clients.filter {
                max($0.value.seen, start) + UInt64(group.maxSilence) < time
            }
            return overdue.keys.sorted().prefix(Limits.timeouts).compactMap { id in
                overdue[id]?.revision.map { timeOut(id, revision: $0) }
            }
        }
    }

    private func timeOut(_ id: String, revision: Int64) -> Change {
        var instance = instances[id]!
        (instance.state, instance.errorCode, instance.silent) = (.failed, 0, true)
        let name = TerminalText.escape(instance.alias.isEmpty ? id : instance.alias)
        return Change(
            "'\(name)' counts as failed: it installed version \(instance.target), and has been silent since \(UTC.text(seconds: instance.seen))",
            key: OmahaKeys.instances + Array(id.utf8), value: instance.encoded, revision: revision)
    }

    /// Whether a machine may have been lost to the release. One that has checked in after both its
    /// installation and `time` only waits for its reboot, which may be days away.
    func isMissingClients(
        _ application: String, _ group: String, _ version: String, since time: UInt64
    ) -> Bool {
        awaited[[application, group, version]]?.values.contains { $0.isSilent || $0.seen < time }
            ?? false
    }
}
