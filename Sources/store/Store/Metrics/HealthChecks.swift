package import Base
internal import MVCC
internal import Prometheus
internal import Raft
internal import Wire

/// Is it well? What can be said at once, and a read that only a majority can confirm.
extension ClientConnectionID {
    /// Whoever asks for health: the shell itself. Answers to it go nowhere else.
    package static let probe = ClientConnectionID(rawValue: .max)
}

/// One thing that is looked at.
package struct HealthCheck: Equatable, Sendable {
    package var name: String
    /// What is wrong; nil when nothing is.
    package var fault: String?

    package init(_ name: String, _ fault: String?) {
        self.name = name
        self.fault = fault
    }
}

extension Store {
    /// The state can be read here, however old it is.
    package var localReadCheck: HealthCheck {
        HealthCheck(
            "serializable_read", transfers.isInstalling ? "installing a snapshot" : nil)
    }

    package var leaderCheck: HealthCheck {
        HealthCheck("leader", raft.leader == nil ? "no leader" : nil)
    }

    package var nonLearnerCheck: HealthCheck {
        let isLearner = members.first { $0.id == identity.member }?.isLearner ?? true
        return HealthCheck("non_learner", isLearner ? "this member is a learner" : nil)
    }

    /// Asks for a linearizable read of nothing. The answer is a frame for `ClientConnectionID.probe` on
    /// `stream`: RESPONSE when a majority confirmed it, else ERROR.
    package mutating func probe(stream: UInt32, deadline: Instant, at now: Instant) {
        precondition(stream != 0, "somebody waits for the answer")
        takeNews(at: now)
        recorder.note(probe: stream, deadline: deadline, at: self.now)
        let call = Call(
            connection: .probe, stream: stream, method: 0, deadline: deadline, arrived: self.now)
        do throws(RequestError) {
            try read(call, [UInt8]().span, serializable: false)
        } catch {
            refuse(.probe, stream, 0, error)
        }
        effects.checkInvariants()
    }

    /// The read got through.
    mutating func serveProbe(_ call: Call) {
        emit(.response, call.connection, call.stream, call.method, from: effects.bytes.count)
    }
}

// What members raise alarms about. Names as in etcd, where it has them.
extension Store {
    /// One failing check for each alarm that stands and is not in `excluded`.
    package func alarmChecks(except excluded: [String]) -> [HealthCheck] {
        activeAlarms.filter { !excluded.contains($0.kind.shortName) && !isTolerated($0) }.map {
            alarm in
            HealthCheck("alarm", "ALARM \(alarm.kind.shortName)")
        }
    }

    /// Whether this member's own state is damaged.
    package var corruptionCheck: HealthCheck {
        let isCorrupt = alarms.contains {
            $0.kind == .corrupt && $0.member == identity.member.rawValue
        }
        return HealthCheck("data_corruption", isCorrupt ? "ALARM CORRUPT" : nil)
    }

    func writeAlarmMetrics(_ page: inout Exposition) {
        page.family(
            "martlet_store_alarms", .gauge,
            "Active alarms by type and member. The value is always 1.")
        for alarm in activeAlarms {
            let member = members.first { $0.id.rawValue == alarm.member }
            page.sample(
                .init(true), ("alarm", alarm.kind.shortName),
                ("member", member?.name ?? hex(MemberID(rawValue: alarm.member))))
        }
    }
}

extension AlarmKind {
    fileprivate var shortName: String {
        switch self {
        case .quota, .disk: "NOSPACE"
        case .corrupt: "CORRUPT"
        default: Metrics.name("\(self)").uppercased()
        }
    }
}
