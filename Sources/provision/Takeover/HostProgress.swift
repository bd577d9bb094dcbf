package import Base
internal import Join

/// One machine's way from its own system into the cluster.
package struct HostProgress: Equatable, Sendable {
    package enum Action: Equatable, Sendable {
        /// Asks for its status after this pause.
        case observe(after: Instant.Span)
        case upload
        case jump(JumpMethod)
        case install(disk: String)
        /// Gives a machine of the image its cloud-config.
        case join
    }

    /// In the order in which a machine passes them.
    package enum Stage: Int, Comparable, Sendable {
        case uploading, uploaded, starting
        /// It runs Martlet, and has not been given the cluster's cloud-config.
        case ready
        case writing, booting, joining, joined

        package static func < (left: Stage, right: Stage) -> Bool { left.rawValue < right.rawValue }
    }

    package private(set) var stage = Stage.uploading
    /// What went wrong, and in which state the machine is.
    package private(set) var failure: String?
    /// Why it is not further.
    private var detail: String?
    /// The machine has also arrived if it waits for a recovery.
    package var isForRecovery = false
    private var since: Instant
    private var report: HostReport
    private var methods: [JumpMethod]
    /// The last action that ends in a reboot, and the boot in which it was ordered.
    private var orderedAction: Action?
    private var orderedBoot = ""
    private var attempts: [String] = []
    private var uploads = 0
    private var hasInstalled = false
    private let kit: Kit?
    private let limit: Instant.Span

    private static let uploadAttempts = 3
    /// A machine's name is taken until the lease from before its reset has ended.
    private static let refusal = Instant.Span.seconds(45)

    package init(_ report: HostReport, kit: Kit?, limit: Instant.Span, at now: Instant) {
        (self.report, self.kit, self.limit, since) = (report, kit, limit, now)
        methods = kit.map(report.jumpMethods) ?? []
    }

    /// One line for the operator.
    package var activity: String {
        let text =
            switch stage {
            case .uploading: "copying the release"
            case .uploaded, .ready: "waiting for the other machines"
            case .starting:
                "starting Martlet from memory" + (orderedAction == .jump(.grub) ? ", by GRUB" : "")
            case .writing: "writing its disk"
            case .booting: "booting from its disk"
            case .joining: "joining" + (detail.map { ": \($0)" } ?? "")
            case .joined: "joined"
            }
        return failure == nil ? text : "failed"
    }

    // MARK: Events. Each returns nil if the machine has arrived, has failed, or waits for the others.

    mutating func observed(_ new: HostReport, _ authorities: [String], at now: Instant) -> Action? {
        (report, detail) = (new, nil)
        let hasRebooted = orderedAction != nil && orderedBoot != new.bootID
        let isAboutToReboot =
            orderedAction != nil && !hasRebooted && now.since(since) < Limits.shutdown
        switch new.state(for: authorities) {
        case .original where isAboutToReboot, .image where isAboutToReboot:
            return .observe(after: Limits.poll)
        case .original where stage > .ready: return fail("it has booted its old system again")
        case .original: return resumeOriginal(hasRebooted: hasRebooted, at: now)
        case .rebooting:
            return wait(in: stage == .writing ? .booting : max(stage, .starting), at: now)
        case .writeFailed(let reason) where hasInstalled:
            return fail("cannot write its disk: \(reason)")
        case .inMemory, .writeFailed: return hold(in: .ready, at: now)
        case .writing: return wait(in: .writing, at: now)
        case .image where stage > .ready:
            let reason = hasRebooted ? new.facts["provisioning-failed"] : "it has not rebooted"
            return fail(reason ?? "it has not applied its cloud-config")
        case .image: return hold(in: .ready, at: now)
        case .joining(let reason) where isForRecovery && JoinStatus.awaitsRecovery(message: reason):
            return hold(in: .joined, at: now)
        case .joining(let reason):
            detail = reason
            return wait(in: .joining, at: now)
        case .refused(let reason):
            detail = reason
            enter(.joining, at: now)
            return now.since(since) < min(limit, HostProgress.refusal)
                ? .observe(after: Limits.poll) : fail("it cannot join: \(reason)")
        case .joined: return hold(in: .joined, at: now)
        }
    }

    mutating func silent(_ reason: String, at now: Instant) -> Action? {
        detail = reason
        return wait(in: stage == .writing ? .booting : stage, at: now)
    }

    /// `error` is nil after success. If the connection `isLost`, the action may have been performed.
    mutating func performed(_ action: Action, error: String?, isLost: Bool) -> Action? {
        guard let error, !isLost || action == .upload else { return .observe(after: Limits.poll) }
        switch action {
        case .upload where uploads < HostProgress.uploadAttempts && isLost, .observe: break
        case .upload: return fail("cannot copy the release: \(error)")
        case .jump(let method):
            attempts.append("\(method.rawValue): \(error)")
            orderedAction = nil
        case .install, .join:
            stage = .ready
            return fail("cannot give it its cloud-config: \(error)")
        }
        return .observe(after: .seconds(0))
    }

    /// The other machines have come as far as this one.
    mutating func proceed(at now: Instant) -> Action? {
        let action: Action
        if stage == .uploaded {
            action = .jump(methods.removeFirst())
            enter(.starting, at: now)
        } else if report.facts.has("in-memory") {
            do throws(Refusal) {
                action = .install(disk: try DiskChoice.inMemory(report).name)
            } catch {
                failure = error.reasons[0]
                return nil
            }
            hasInstalled = true
            enter(.writing, at: now)
        } else {
            action = .join
            enter(.booting, at: now)
        }
        (orderedAction, orderedBoot) = (action, report.bootID)
        return action
    }

    // MARK: Decisions

    private mutating func resumeOriginal(hasRebooted: Bool, at now: Instant) -> Action? {
        if case .jump(let method)? = orderedAction {
            attempts.append(
                "\(method.rawValue): "
                    + (hasRebooted ? "the old system came back" : "nothing happened"))
            orderedAction = nil
        }
        guard !methods.isEmpty, let kit else {
            stage = .uploaded
            return fail("it cannot start Martlet (\(attempts.joined(separator: "; ")))")
        }
        guard report.facts["payload"] != kit.digest else { return hold(in: .uploaded, at: now) }
        uploads += 1
        enter(.uploading, at: now)
        return uploads > HostProgress.uploadAttempts
            ? fail("it does not keep the release") : .upload
    }

    private mutating func enter(_ next: Stage, at now: Instant) {
        if next != stage { (stage, since) = (next, now) }
    }

    private mutating func hold(in next: Stage, at now: Instant) -> Action? {
        enter(next, at: now)
        return nil
    }

    private mutating func wait(in next: Stage, at now: Instant) -> Action? {
        enter(next, at: now)
        guard now.since(since) >= limit else { return .observe(after: Limits.poll) }
        let seconds = limit.nanoseconds / 1_000_000_000
        let what =
            [.starting, .booting].contains(stage)
            ? "has not come back" : "is still at '\(activity.prefix { $0 != ":" })'"
        return fail("it \(what) after \(seconds) s" + (detail.map { ": \($0)" } ?? ""))
    }

    private mutating func fail(_ reason: String) -> Action? {
        failure = "\(reason). \(state)"
        return nil
    }

    /// What the operator has, if the command ends now.
    package var state: String {
        switch stage {
        case .uploading, .uploaded: "It runs its old system, and its disk is not erased"
        case .starting where report.isMartlet, .ready where !report.facts.has("in-memory"):
            "It runs the image as before"
        case .starting:
            "Its disk is not erased, so a reset from the provider's console returns to the old system"
        case .ready where !report.facts.has("written-disk"):
            "It runs Martlet from memory. Its disk is not erased, and within "
                + "\(Limits.returnMinutes) minutes it reboots into the old system"
        case .ready, .writing:
            "Its old system is erased, and it runs from memory. Do not reboot it"
        case .booting:
            "Martlet is on its disk. Look at its console, and check that it boots from that disk"
        case .joining: "It runs Martlet from its disk, and keeps trying to join"
        case .joined: "It is in the cluster"
        }
    }
}
