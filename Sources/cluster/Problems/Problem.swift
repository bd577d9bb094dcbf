package import Base
package import ClusterModel
internal import NetworkModel
internal import Wire

/// Something that is wrong, and what to do about it.
package struct Problem: Equatable, Sendable {
    package enum Severity: String, Sendable {
        /// Something does not work, or is about to stop working.
        case error
        case warning
    }

    /// Causes come before their effects.
    package enum Kind: String, CaseIterable, Sendable {
        case storeUnavailable = "store-unavailable"
        case storeInconsistent = "store-inconsistent"
        case storeAlarm = "store-alarm"
        case writeRefused = "write-refused"
        case clusterEmpty = "cluster-empty"
        case machineOffline = "machine-offline"
        case machineUnstable = "machine-unstable"
        case memberUnreachable = "member-unreachable"
        case memberCutOff = "member-cut-off"
        case memberStuck = "member-stuck"
        case daemonFailed = "daemon-failed"
        case provisioningFailed = "provisioning-failed"
        case cloudConfigDiffers = "cloud-config-differs"
        case diskFilling = "disk-filling"
        case limitReached = "limit-reached"
        case limitNotEnforced = "limit-not-enforced"
        case storeUncompacted = "store-uncompacted"
        case clockWrong = "clock-wrong"
        case machineRemoved = "machine-removed"
        case duplicateName = "duplicate-name"
        case duplicateAddress = "duplicate-address"
        case tunnelDown = "tunnel-down"
        case largePacketsDropped = "large-packets-dropped"
        case networkIncomplete = "network-incomplete"
        case serviceWithoutAddress = "service-without-address"
        case ingressDown = "ingress-down"
        case floatingAddressDown = "floating-address-down"
        case domainRefused = "domain-refused"
        case portShared = "port-shared"
        case domainUnserved = "domain-unserved"
        case certificateMissing = "certificate-missing"
        case caExpiring = "ca-expiring"
        case caRotationUnfinished = "ca-rotation-unfinished"
        case caKeyExposed = "ca-key-exposed"
        case credentialExpiring = "credential-expiring"
        case certificateExpiring = "certificate-expiring"
        case volumeLost = "volume-lost"
        case volumeBeganAgain = "volume-began-again"
        case writesLost = "writes-lost"
        case volumeDiverged = "volume-diverged"
        case volumeInDoubt = "volume-in-doubt"
        case volumeNotMounted = "volume-not-mounted"
        case imageLost = "image-lost"
        case imageDegraded = "image-degraded"
        case imageRejected = "image-rejected"
        case imageUpdateBlocked = "image-update-blocked"
        case rolloutHalted = "rollout-halted"
        case rolloutRollingBack = "rollout-rolling-back"
        case rolloutBlocked = "rollout-blocked"
        case releaseRejected = "release-rejected"
        case patchFailed = "patch-failed"
        case patchOverdue = "patch-overdue"
        case releaseOld = "release-old"
        case releaseBehind = "release-behind"
        case updateAlarm = "update-alarm"
        case updateStopped = "update-stopped"
        case confinementIgnored = "confinement-ignored"
        case unitRefused = "unit-refused"
        case crashLoop = "crash-loop"
        case unitFailed = "unit-failed"
        case unitPending = "unit-pending"
        case unitUnhealthy = "unit-unhealthy"
        case unitNeverHealthy = "unit-never-healthy"
        case unitExited = "unit-exited"
        case jobFailed = "job-failed"
        case jobOverdue = "job-overdue"
        case serviceUnavailable = "service-unavailable"
        case serviceBelowMinimum = "service-below-minimum"
        case serviceUnreachable = "service-unreachable"
        case serviceDegraded = "service-degraded"
        case domainFailing = "domain-failing"
        case replicasTogether = "replicas-together"
        case standbyMissing = "standby-missing"
        case standbyTooOld = "standby-too-old"
        case volumeCopyLeft = "volume-copy-left"
        case backupFailed = "backup-failed"
        case backupDamaged = "backup-damaged"
        case backupNotSent = "backup-not-sent"
        case backupNotDeleted = "backup-not-deleted"
        case backupOverdue = "backup-overdue"
        case webhookFailing = "webhook-failing"

        /// Nobody should wait for one of these to end or to become a problem.
        static let lasting: Set<Kind> = [
            .jobFailed, .backupOverdue, .volumeDiverged, .patchFailed, .releaseBehind,
        ]

        fileprivate static let ranks = Dictionary(
            uniqueKeysWithValues: allCases.enumerated().map { ($1, $0) })
    }

    package struct Subject: Equatable, Sendable {
        package enum Kind: String, Sendable {
            case cluster, store, member, machine, volume, image, rollout, unit, service, domain
            case project
        }

        package var kind: Kind
        package var name: String

        init(_ kind: Kind, _ name: String) { (self.kind, self.name) = (kind, name) }
    }

    /// Such as "unit/web@1.service".
    package let id: String
    package let kind: Kind
    package let severity: Severity
    package let subject: Subject
    /// One line that follows the subject, such as "is offline".
    package let cause: String
    /// The command to run next.
    package let command: String
    /// It counts from 1970.
    package internal(set) var since = Instant.zero
    /// Where it shows, if that is one machine.
    package private(set) var machine: String?

    /// The texts may come from users and other machines, and are made one line each.
    init(
        _ id: String, _ kind: Kind, _ severity: Severity, _ subject: Subject, _ cause: String,
        run command: String
    ) {
        (self.id, self.kind, self.severity) = (Problem.line(id), kind, severity)
        self.subject = Subject(subject.kind, Problem.line(subject.name))
        (self.cause, self.command) = (Problem.line(cause), Problem.line(command))
        machine = subject.kind == .machine ? subject.name : nil
    }

    package func on(_ machine: String) -> Problem {
        var problem = self
        problem.machine = machine
        return problem
    }

    private static func line(_ text: String) -> String {
        let scalars = text.unicodeScalars.prefix(Limits.textLength)
        return String(
            String.UnicodeScalarView(scalars.map { TerminalText.isControl($0) ? " " : $0 }))
    }

    /// Whether it is about this namespace. The view must have the units and images of that alone.
    package func concerns(_ namespace: String, in view: ClusterView) -> Bool {
        switch subject.kind {
        case .unit, .service, .volume: subject.name.hasPrefix(namespace + ":")
        case .domain: view.ingress.domains[subject.name]?.namespace == namespace
        case .project: subject.name == namespace
        case .image: true
        case .cluster, .store, .member, .machine, .rollout: false
        }
    }

    /// Such as "machine 'm1' is offline".
    package var sentence: String {
        switch subject.kind {
        case .cluster, .store: "the \(subject.name) \(cause)"
        case .member, .machine, .volume, .image, .rollout, .unit, .service, .domain, .project:
            "\(subject.kind.rawValue) '\(subject.name)' \(cause)"
        }
    }

    package var json: JSON {
        JSON([
            "id": .string(id), "kind": .string(kind.rawValue),
            "severity": .string(severity.rawValue), "subject_kind": .string(subject.kind.rawValue),
            "subject": .string(subject.name), "since": .time(since),
            "cause": .string(cause), "command": .string(command),
        ])
    }
}

extension Problem: Comparable {
    package static func < (left: Problem, right: Problem) -> Bool {
        guard left.severity == right.severity else { return left.severity == .error }
        guard left.kind == right.kind else {
            return Kind.ranks[left.kind]! < Kind.ranks[right.kind]!
        }
        return left.id < right.id
    }
}

extension Problem {
    /// Fails for a kind that this version does not know.
    init?(_ id: String, _ record: ProblemRecord) {
        guard let kind = Kind(rawValue: record.kind),
            let subject = Subject.Kind(rawValue: record.subjectKind)
        else { return nil }
        self.init(
            id, kind, record.isError ? .error : .warning, Subject(subject, record.subject),
            record.cause, run: record.command)
        since = Instant(nanoseconds: record.since)
    }

    var record: ProblemRecord {
        ProblemRecord(
            kind: kind.rawValue, isError: severity == .error, subjectKind: subject.kind.rawValue,
            subject: subject.name, cause: cause, command: command, since: since.nanoseconds)
    }
}

extension [Problem] {
    package var hasError: Bool { contains { $0.severity == .error } }

    /// "healthy", "warning" or "error".
    package var health: String { isEmpty ? "healthy" : hasError ? "error" : "warning" }

    /// Such as "2 errors and 1 warning"; empty if there is no problem.
    package var summary: String {
        let errors = count { $0.severity == .error }
        return [(errors, "error"), (count - errors, "warning")].filter { $0.0 > 0 }
            .map { counted($0, $1) }.joined(separator: " and ")
    }
}

extension Instant {
    var seconds: UInt64 { nanoseconds / 1_000_000_000 }
}

extension JSON {
    /// RFC 3339, or null.
    package static func time(_ time: Instant?) -> JSON {
        time.map { .string(UTC.text(seconds: $0.seconds)) } ?? .null
    }
}

extension String {
    /// A name as one word of a shell's command line.
    var shellWord: String {
        let isPlain = allSatisfy {
            $0.isASCII && ($0.isLetter || $0.isNumber || "@:._-".contains($0))
        }
        return isPlain && !isEmpty ? self : "'" + replacing("'", with: #"'\''"#) + "'"
    }
}
