internal import Base
internal import ClusterModel
internal import Placement
internal import Plans
internal import Readiness
internal import Records
internal import UnitFiles
internal import Wire

/// One evaluation of a project that is being deployed, rolled back or removed.
///
/// It writes as many units as one transaction takes, and leaves the others to the next evaluation.
struct Deployment {
    /// By unit, for the services that are judged.
    typealias Timers = [String: ServiceTimer]

    private(set) var timers: Timers
    /// They are made together with the record.
    private(set) var operations: [Operation] = []
    /// They go before those. There may be any number, and each may be repeated.
    private(set) var preparations: [Operation] = []
    /// What the operations require, besides an unchanged record.
    private(set) var conditions: [Compare] = []
    /// The next record; nil if it is deleted.
    var result: ProjectRecord? { isDeleted ? nil : record }

    private var record: ProjectRecord
    private var isDeleted = false
    /// Of the record, and of the units in `operations`.
    private var bytes: Int
    /// The indices of the record's services, by name.
    private let positions: [String: [Int]]
    private let keys: ProjectKeys
    private let view: ClusterView
    private let judge: ServiceJudge
    private let now: Instant
    /// It counts from 1970.
    private let time: Instant

    init(
        _ keys: ProjectKeys, _ record: ProjectRecord, _ view: ClusterView, _ judge: ServiceJudge,
        _ timers: Timers, at now: Instant, time: Instant
    ) {
        (self.keys, self.record, self.view, self.judge) = (keys, record, view, judge)
        (self.timers, self.now, self.time) = (timers, now, time)
        let services = record.services.filter { keys.unit(of: $0) != nil }
        self.record.services = services
        self.record.unhealthy = ""
        bytes = record.encoded.count
        positions = Dictionary(grouping: services.indices) { services[$0].name }
    }

    mutating func advance() {
        observe()
        let earlier = record
        switch record.phase {
        case .deploying: deploy()
        case .rollingBack: rollBack()
        case .removing: remove()
        case .deployed, .rolledBack, .unrecognized: break
        }
        // The step that begins a rollback is repeated until it is stored, so it gets no condition.
        guard earlier.phase != .deploying || record.phase != .rollingBack else { return }
        let written: ServiceStep = earlier.phase == .rollingBack ? .restored : .applied
        for service in earlier.services
        where service.change == .keep || service.step == written || record.phase == .deployed {
            removeStrays(of: service)
        }
    }

    /// Ends a deployment that has written no unit. What the one that it replaces has written is rolled
    /// back.
    mutating func refuse(_ cause: String) {
        record.cause = cause
        record.rejectUpdates(suspects: [], view)
        let isUnchanged = record.services.allSatisfy { service in
            view.projectUnits[service.unit].map { $0.before == view.state(ofUnit: service.unit) }
                ?? true
        }
        guard isUnchanged else {
            record.phase = .rollingBack
            return
        }
        record.isRefused = true
        finish(.rolledBack, unhealthy: []) { [view] in view.desiredStates[$0.unit] == nil }
    }

    /// After a restore, instances beyond the count may run without an assignment. The scheduler
    /// leaves those alone, so the deployment would wait for them in vain.
    private mutating func removeStrays(of service: ProjectService) {
        guard service.change != .ignore, let name = keys.unit(of: service) else {
            return
        }
        for (key, value) in view.removals(ofUnassigned: name, except: view.shouldRun)
        where conditions.count < Limits.strays {
            conditions.append(Compare(target: .mod, key: key, number: 0))
            operations.append(.put(key, value))
        }
    }

    private var judged: [ProjectService] { record.services.filter { timers[$0.unit] != nil } }

    private mutating func observe() {
        for service in record.services {
            guard let status = judge.status(of: service, in: record),
                let name = keys.unit(of: service)
            else { continue }
            var timer = timers[service.unit] ?? timer(for: service, name, status)
            timer.observe(status, at: now)
            timers[service.unit] = timer
        }
        let isAnyComing = timers.values.contains {
            [.pulling, .starting].contains($0.status.state) && !$0.hasFailed
        }
        let isChanging = judged.contains {
            $0.change != .keep && timers[$0.unit]?.status.isReady == false
        }
        for service in judged {
            if isAnyComing { timers[service.unit]?.excuseFailure(at: now) }
            // The change may be what repairs it.
            if isChanging, service.change == .keep, service.wasFailing {
                timers[service.unit]?.restart(at: now)
            }
        }
    }

    /// A first start may take long and interrupts nothing, so only an update is cut short.
    private func timer(for service: ProjectService, _ name: UnitName, _ status: ServiceStatus)
        -> ServiceTimer
    {
        let text = view.desiredText(of: service, in: record)
        let file = UnitFile(text)
        var policy = UnitSpec(file, of: name).update
        if service.change == .add, policy.healthy == UpdatePolicy().healthy,
            RuntimeOptions(text, of: service.unit).health?.watchesContainer == true
        {
            policy.healthy = Limits.watchedStart
        }
        let isUpdate =
            record.phase == .deploying && service.change == .update && !service.wasFailing
        return ServiceTimer(
            policy, checkLimit: isUpdate ? ServiceTimer.checkLimit(file, policy) : nil, status,
            at: now)
    }

    /// An unchanged service has had its time to show a failure.
    private func hasPassed(_ service: ProjectService, _ timer: ServiceTimer) -> Bool {
        service.change == .keep && !timer.hasFailed ? timer.status.isReady : timer.isSteady(at: now)
    }

    // MARK: Deploying

    private mutating func deploy() {
        var excused: [String] = []
        for service in judged {
            guard let failure = failure(of: service) else { continue }
            guard isExcused(service) else { return fail(service, failure) }
            excused.append(failure)
        }
        for index in indices(first: \.wasFailing) { applyIfDue(index) }
        let open = record.services.filter { service in
            guard ![.remove, .ignore].contains(service.change) else { return false }
            guard let timer = timers[service.unit] else { return true }
            return !hasPassed(service, timer) && failure(of: service) == nil
        }
        guard open.isEmpty else { return }
        let isLeft = { (service: ProjectService) in
            service.change == .remove && service.step == .notApplied
        }
        for index in record.services.indices where isLeft(record.services[index]) {
            write(nil, at: index, as: .applied)
        }
        guard !record.services.contains(where: isLeft) else { return }
        record.endWaitOfDeployedImages(view)
        finish(.deployed, unhealthy: excused) { $0.change == .remove }
    }

    private func failure(of service: ProjectService) -> String? {
        let hasCompany = record.services.contains {
            $0.unit != service.unit && $0.step != .notApplied
                && timers[$0.unit]?.status.state != .completed
        }
        guard let timer = timers[service.unit] else { return nil }
        // Until its machine starts it, a stopped unit still reports an error that it has ended with.
        let wasStopped =
            view.projectUnits[service.unit]?.before?.target == UnitTarget.loaded.rawValue
        let terms =
            service.change == .keep && service.wasFailing
            ? timer.terms.inRecovery
            : timer.terms.inDeployment(
                isAlone: !hasCompany && service.change != .keep && !wasStopped)
        return timer.failure(under: terms, at: now).map { "service '\(service.name)': \($0)" }
    }

    /// A rollback does not help a service that was failing before, unless another waits for it.
    private func isExcused(_ service: ProjectService) -> Bool {
        service.change == .keep && service.wasFailing
            && !record.services.contains { other in
                [.add, .update].contains(other.change) && other.step == .notApplied
                    && other.dependencies.contains { $0.service == service.name }
            }
    }

    private mutating func applyIfDue(_ index: Int) {
        let service = record.services[index]
        guard hasRoom, [.add, .update].contains(service.change), service.step == .notApplied,
            isStopped(service)
                ? dependentsHaveStopped(service)
                : service.dependencies.allSatisfy(isMet) && !waitsForPeer(service)
        else { return }
        for (index, old) in record.services.enumerated()
        where service.replaces.contains(old.unit) && old.step == .notApplied {
            write(nil, at: index, as: .applied)
        }
        guard service.replaces.allSatisfy({ judge.isGone($0, isStrict: true) }) else {
            return waitForReplaced(by: service)
        }
        timers[service.unit + Deployment.replacing] = nil
        write(view.projectUnits[service.unit]?.wanted, at: index, as: .applied)
    }

    private func isStopped(_ service: ProjectService) -> Bool {
        view.projectUnits[service.unit]?.wanted?.target == UnitTarget.loaded.rawValue
    }

    private func dependentsHaveStopped(_ service: ProjectService) -> Bool {
        record.services.filter { $0.dependencies.contains { $0.service == service.name } }
            .allSatisfy { !isStopped($0) || timers[$0.unit]?.status.isReady == true }
    }

    /// A member of a cluster that is down anyway goes before those that would have to wait for it.
    private func indices(first isDown: (ProjectService) -> Bool) -> [Int] {
        let named = Set(record.services.flatMap(\.peers))
        let down = record.services.map { service in
            (named.contains(service.name) || service.peers.contains { positions[$0] != nil })
                && isDown(service)
        }
        return down.indices.filter { down[$0] } + down.indices.filter { !down[$0] }
    }

    /// Members that are new, or down already, wait for nobody: they may need each other to start.
    private func waitsForPeer(_ service: ProjectService) -> Bool {
        let stopped = { (member: ProjectService) in
            member.change == .update
                ? [member] : record.services.filter { member.replaces.contains($0.unit) }
        }
        let isServing = { [view] (member: ProjectService) in
            !member.wasFailing && member.step == .notApplied
                && view.desiredStates[member.unit]?.target == .launched
        }
        guard stopped(service).contains(where: isServing) else { return false }
        return record.services.filter(service.isPeer).contains { peer in
            stopped(peer).contains { $0.step != .notApplied }
                && timers[peer.unit].map { hasPassed(peer, $0) } != true
        }
    }

    private static let replacing = "/replacing"

    private mutating func waitForReplaced(by service: ProjectService) {
        let status = ServiceStatus(state: .started, detail: "what it replaces has not stopped")
        let key = service.unit + Deployment.replacing
        let timer = timers[key] ?? ServiceTimer(UpdatePolicy(), status, at: now)
        timers[key] = timer
        guard let failure = timer.failure(under: timer.terms, at: now) else { return }
        fail(service, "service '\(service.name)': \(failure)")
    }

    private func isMet(_ dependency: ServiceDependency) -> Bool {
        (positions[dependency.service] ?? []).allSatisfy { index in
            let service = record.services[index]
            guard ![.remove, .ignore].contains(service.change) else { return true }
            guard let timer = timers[service.unit] else { return false }
            switch dependency.condition {
            case .serviceStarted:
                return timer.hasStarted(at: now)
                    || service.change == .add && timer.status.state == .started
                        && judge.isServing(service)
            case .serviceCompleted: return timer.status.state == .completed
            case .serviceHealthy, .unrecognized: return timer.status.isReady
            }
        }
    }

    /// The units are restored in the next step, after the log of the failed one has been read.
    private mutating func fail(_ service: ProjectService, _ cause: String) {
        let status = timers[service.unit].map { $0.suspect ?? $0.status }
        (record.phase, record.cause) = (.rollingBack, cause)
        record.rejectImages(of: service, view)
        (record.failedUnit, record.failedMachine) = (status?.unit ?? "", status?.machine ?? "")
    }

    // MARK: Rolling back

    private mutating func rollBack() {
        for index in indices(first: isDown) {
            let service = record.services[index]
            guard hasRoom, [.add, .update, .remove].contains(service.change),
                service.step != .restored,
                successorsHaveLeft(service), !waitsForRestoredPeer(service)
            else { continue }
            write(view.projectUnits[service.unit]?.before, at: index, as: .restored)
        }
        guard operations.isEmpty else { return }
        var unhealthy: [String] = []
        for service in record.services where service.change != .ignore {
            guard service.change == .keep || service.step == .restored else { return }
            guard let timer = timers[service.unit] else {
                guard judge.isGone(service.unit, isStrict: false) else { return }
                continue
            }
            if hasPassed(service, timer) { continue }
            guard let cause = failure(ofRestored: service, timer) else { return }
            unhealthy.append("service '\(service.name)': \(cause.isEmpty ? "not healthy" : cause)")
        }
        finish(.rolledBack, unhealthy: unhealthy) { [view] in
            [.add, .remove].contains($0.change) && view.projectUnits[$0.unit]?.before == nil
        }
    }

    /// One that has failed looks well for a moment after each restart.
    private func isDown(_ service: ProjectService) -> Bool {
        view.owner(of: record.failedUnit) == service.unit || !judge.status(of: service).isReady
    }

    /// A member that does not recover holds up the others only until it is given up.
    private func waitsForRestoredPeer(_ service: ProjectService) -> Bool {
        let peers = record.services.filter {
            $0.isPeer(of: service) && $0.change == .update && $0.step == .restored
        }
        guard !peers.isEmpty, service.change == .update, !isDown(service),
            view.projectUnits[service.unit]?.before != view.state(ofUnit: service.unit)
        else { return false }
        return peers.contains { peer in
            guard let timer = timers[peer.unit] else { return true }
            return !hasPassed(peer, timer) && failure(ofRestored: peer, timer) == nil
        }
    }

    /// One that was down before may only have been on its way, so it gets time unless it fails.
    private func failure(ofRestored service: ProjectService, _ timer: ServiceTimer) -> String? {
        guard service.wasFailing else {
            return timer.failure(under: timer.terms.inDeployment(isAlone: false), at: now)
        }
        return timer.status.state >= .failing
            ? timer.status.detail : timer.failure(under: timer.terms.inRecovery, at: now)
    }

    /// Whether the units that have taken over the service's volumes or ports have given them back.
    private func successorsHaveLeft(_ service: ProjectService) -> Bool {
        record.services.filter { $0.replaces.contains(service.unit) }.allSatisfy { successor in
            guard successor.step == .restored else { return false }
            guard successor.change != .add else {
                return judge.isGone(successor.unit, isStrict: true)
            }
            let before = view.projectUnits[successor.unit]?.before?.applied(to: nil).hash
            return view.units.filter { view.owner(of: $0) == successor.unit }
                .flatMap(view.currentLocations)
                .allSatisfy { $0.report?.active != "active" || $0.report?.hash == before }
        }
    }

    // MARK: Removing

    /// A service stops after those that depend on it.
    private mutating func remove() {
        let running = record.services.filter {
            $0.step == .notApplied || !judge.isGone($0.unit, isStrict: false)
        }
        let needed = Set(running.flatMap(\.dependencies).map(\.service))
        // Dependencies from different versions of the file may form a cycle.
        let isStuck = running.allSatisfy { $0.step == .notApplied && needed.contains($0.name) }
        for (index, service) in record.services.enumerated()
        where service.step == .notApplied && (isStuck || !needed.contains(service.name)) {
            write(nil, at: index, as: .applied)
        }
        guard running.isEmpty else { return }
        let history = DeploymentHistory(of: keys.project, view).entries
        let secrets = (record.secrets + history.flatMap(\.secrets)).withoutRepeats
        preparations += secrets.map { .delete(keys.secret($0)) }
        operations += keys.deletionOfHistory
        record.secrets = []
        finish(.deployed, unhealthy: []) { _ in true }
        isDeleted = record.volumes.isEmpty
    }

    // MARK: Writing

    private var hasRoom: Bool {
        operations.isEmpty || operations.count < Limits.stepOperations && bytes < Limits.stepBytes
    }

    /// Nil destroys the unit. Without room, it does nothing.
    private mutating func write(_ state: ProjectUnitState?, at index: Int, as step: ServiceStep) {
        guard hasRoom, let name = keys.unit(of: record.services[index]) else { return }
        let runs = EarlierRun(of: record.services[index], name, in: view)
        if step == .restored, record.origin?.verb != .rollback, runs.hasLastingEffects {
            record.completed = (record.completed + [record.services[index].name]).withoutRepeats
        }
        record.services[index].earlierRun =
            (step == .restored ? runs.undone : runs.known)?.encoded ?? []
        (record.services[index].step, record.services[index].displacedRun) = (step, [])
        record.services[index].earlierUpdate = view.rollingUpdates[name.description]?.since ?? 0
        let key = SystemKeys.units + Array(name.description.utf8)
        guard let state else {
            operations += [.delete(key), UnitRemoval.deletionOfDigests(of: name)]
            return
        }
        var desired = state.applied(to: view.desiredStates[name.description])
        desired.earlierRun =
            step == .restored || state == view.projectUnits[name.description]?.before
            ? runs.restored(at: time) : runs.kept
        let value = desired.encoded
        operations.append(.put(key, value))
        bytes += value.count + record.services[index].earlierRun.count
    }

    private mutating func finish(
        _ phase: ProjectPhase, unhealthy: [String], dropping isGone: (ProjectService) -> Bool
    ) {
        let (planned, isRemoval) = (record.services, record.phase == .removing)
        let more = unhealthy.count - Limits.namedUnhealthy
        record.phase = phase
        record.unhealthy =
            unhealthy.prefix(Limits.namedUnhealthy).joined(separator: "; ")
            + (more > 0 ? "; and \(more) more" : "")
        record.services = record.services.filter { !isGone($0) }.map(settled)
        operations.append(keys.deletionOfTexts)
        guard !isRemoval else { return }
        let writes = DeploymentHistory(of: keys.project, view).add(
            &record, planned: planned, at: time)
        preparations += writes.dropLast()
        operations += writes.suffix(1)
    }

    /// What the record keeps of a service once the deployment has ended.
    private func settled(_ service: ProjectService) -> ProjectService {
        var kept = service.outline
        // A one-off that has run with a later file does not run again when that file returns.
        let isUndone =
            record.origin?.verb == .rollback
            && JobRecord(stored: service.earlierRun)?.isService == true
        if service.step != .applied || isUndone { kept.earlierRun = service.earlierRun }
        let texts = view.projectUnits[service.unit]
        if texts?.wanted?.text == texts?.before?.text {
            (kept.changedIn, kept.changedAt) = (service.changedIn, service.changedAt)
        } else if record.phase == .deployed {
            (kept.changedIn, kept.changedAt) = (record.version, time.nanoseconds)
        }
        return kept
    }
}

extension ClusterView {
    /// What the deployment has written for the service in its present phase, if anything.
    func expectedState(of service: ProjectService, in record: ProjectRecord) -> ProjectUnitState? {
        let texts = projectUnits[service.unit]
        switch (record.phase, service.step) {
        case (.deploying, .applied): return texts?.wanted
        case (.rollingBack, .restored): return texts?.before
        default: return nil
        }
    }

    fileprivate func desiredText(of service: ProjectService, in record: ProjectRecord) -> String {
        expectedState(of: service, in: record)?.text ?? desiredStates[service.unit]?.text ?? ""
    }
}
