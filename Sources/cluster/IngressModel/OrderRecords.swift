package import Base
package import NetworkModel
package import Wire

extension IngressRecords {
    package var directory: AcmeDirectory { AcmeDirectory(settings) }

    /// The hosts that are served, sorted.
    package var hosts: [String] {
        domains.filter { !$0.value.rules.isEmpty && !IngressRecords.isPort($0.key) }.keys.sorted()
    }

    /// The host's record for the present directory. The attempts at another one do not count.
    package func order(of host: String) -> OrderRecord {
        let url = directory.url
        return orders[host].flatMap { $0.directory == url ? $0 : nil }
            ?? OrderRecord(directory: url)
    }

    /// Why no certificate is ordered for the host; nil if one is.
    package func refusalToOrder(_ host: String, _ index: CertificateIndex) -> String? {
        if endsTLSInFront(of: host) { return "its TLS ends in front of the cluster" }
        return index.hasOwn(for: host)
            ? "it has a certificate of your own" : directory.refusal(of: host)
    }

    /// When the host's next order may begin, unless `refusalToOrder` has a reason.
    package func nextOrder(of host: String) -> Instant {
        let order = order(of: host)
        let due = order.isRequested ? Instant.zero : renewal(of: host) ?? .zero
        return max(due, Instant(nanoseconds: order.nextAttempt))
    }
}

/// The states of a host's orders, each with the time of the next attempt.
extension OrderRecord {
    /// False also if the machine has not reported the end in time.
    package func isRunning(at now: Instant) -> Bool {
        !machine.isEmpty
            && now < Instant(nanoseconds: attempts.last?.time ?? 0) + IngressLimits.orderTimeout
    }

    /// Why the last order has failed; nil if it has not.
    package func lastFailure(at now: Instant) -> String? {
        if !machine.isEmpty, !isRunning(at: now), failure.isEmpty {
            return "'\(machine)' did not finish the order"
        }
        return failure.isEmpty ? nil : failure
    }

    /// The attempt counts as failed until it has succeeded.
    package func begun(on machine: String, at now: Instant) -> OrderRecord {
        var record = self
        let all = attempts + [OrderAttempt(time: now.nanoseconds)]
        let kept = all.indices.filter { index in
            all[index...].count { $0.succeeded == all[index].succeeded } <= IngressLimits.attempts
        }
        (record.attempts, record.machine, record.failure) = (kept.map { all[$0] }, machine, "")
        record.failures &+= 1
        record.wait(until: max(now + record.backOff, now + IngressLimits.orderTimeout))
        return record
    }

    package func failed(_ reason: String, at now: Instant) -> OrderRecord {
        var record = self
        (record.machine, record.failure) = ("", reason)
        record.wait(until: now + backOff)
        return record
    }

    package func succeeded(at now: Instant) -> OrderRecord {
        var record = self
        if let last = attempts.indices.last { record.attempts[last].succeeded = true }
        (record.machine, record.failure, record.failures, record.isRequested) = ("", "", 0, false)
        record.wait(until: now + IngressLimits.pauseAfterSuccess)
        return record
    }

    /// An operator's request ends the back-off, but not the wait for a rate limit.
    package func requested(at now: Instant) -> OrderRecord {
        var record = self
        (record.isRequested, record.machine, record.failure) = (true, "", "")
        record.wait(until: now)
        return record
    }

    private var backOff: Instant.Span {
        let step = min(max(Int(failures), 1), IngressLimits.backOff.count) - 1
        return .seconds(IngressLimits.backOff[step] * 60)
    }

    private mutating func wait(until earliest: Instant) {
        let isLimited = AcmeDirectory(IngressSettings(directory: directory)).isLetsEncrypt
        let limits = [(false, IngressLimits.failures), (true, IngressLimits.certificates)]
        let ends = limits.compactMap { outcome, limit -> Instant? in
            let recent = attempts.filter { $0.succeeded == outcome }.suffix(limit.count)
            guard isLimited, recent.count == limit.count, let oldest = recent.first else {
                return nil
            }
            return Instant(nanoseconds: oldest.time) + limit.window + IngressLimits.orderTimeout
        }
        nextAttempt = ends.reduce(earliest, max).nanoseconds
    }
}
