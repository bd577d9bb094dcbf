package import Base
package import Wire

extension ReleaseRollout {
    /// One line for people, to follow "rollout of version V: ".
    package func summary(in cluster: UpdateCluster) -> String {
        let left = remaining(in: cluster)
        let count =
            rollingBack
            ? "\(counted(left.count, "machine")) left to roll back"
            : "\(machines.count - left.count) of \(counted(machines.count, "machine")) updated"
        switch phase {
        case .finished: return rollingBack ? "rolled back" : "complete"
        case .aborted: return "aborted"
        case .halted: return "halted: \(halt)"
        case .paused: return "paused; \(count)"
        case .running, .unrecognized:
            let awaited = current.isEmpty ? left : cluster.locks[current] == nil ? [current] : []
            let waits = !awaited.isEmpty && !awaited.contains(where: cluster.isAvailable)
            return (rollingBack ? "rolling back; " : "") + count
                + (waits
                    ? "; waiting for \(awaited.map { "'\($0)'" }.joined(separator: ", ")) (offline or on hold)"
                    : "")
        }
    }
}

extension Instant.Span {
    /// Rounded up, for the fields of the records.
    package var wholeSeconds: UInt32 {
        UInt32(clamping: nanoseconds / 1_000_000_000 + (nanoseconds % 1_000_000_000 == 0 ? 0 : 1))
    }
}

extension MachineRecord {
    /// The host at which other machines reach its daemons: that of its scheduler's port, if it has one.
    package var reachableHost: String {
        let host = listen[..<(listen.lastIndex(of: ":") ?? listen.startIndex)].filter {
            !"[]".contains($0)
        }
        return host.isEmpty || host.hasPrefix("127.") || host == "::1" || host == "localhost"
            ? address : String(host)
    }
}
