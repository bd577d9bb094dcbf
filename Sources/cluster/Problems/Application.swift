package import Base
package import ClusterModel
internal import UnitFiles
internal import Wire

/// A unit, or a template with all its instances.
package struct Application: Equatable, Sendable {
    package let name: String
    /// Nil unless it runs a container.
    package fileprivate(set) var image: String?
    package fileprivate(set) var healthy = 0
    /// For a job, the instances that should run now.
    package fileprivate(set) var desired = 0
    package fileprivate(set) var restarts = 0
    /// Why one of its instances was last restarted, or why its run has failed.
    package fileprivate(set) var lastExit: String?
    /// Since when its oldest instance has been healthy. It counts from 1970.
    package fileprivate(set) var since: Instant?
    /// Its worst condition, such as "crash-loop", or for a job the result of its last run.
    package fileprivate(set) var state = UnitCondition.stopped.rawValue
    /// The progress of an unfinished rolling update.
    package fileprivate(set) var update: String?
    package fileprivate(set) var job: JobTimes?
    /// That of a job or a service that has ended. A failure comes before a success.
    package fileprivate(set) var exitCode: Int32?
    /// Its units that are assigned, reported or pending.
    package fileprivate(set) var units: [String] = []

    package var json: JSON {
        JSON([
            "name": .string(name), "image": image.map(JSON.string) ?? .null,
            "state": .string(state),
            "healthy": .count(healthy), "desired": .count(desired), "restarts": .count(restarts),
            "since": .time(since), "update": update.map(JSON.string) ?? .null,
            "job": .bool(job != nil), "last_run": .time(job?.last), "next_run": .time(job?.next),
            "last_exit": lastExit.map(JSON.string) ?? .null,
            "exit_code": exitCode.map { .integer(Int64($0)) } ?? .null,
        ])
    }
}

extension ClusterView {
    /// Sorted by name.
    package var applications: [Application] {
        let names = unsortedUnits.union(desiredStates.keys)
        let groups = Dictionary(grouping: names) { $0.templateName ?? $0 }
        let conditions = UnitConditions(self)
        var specs = SpecCache(self)
        return groups.sorted { $0.key < $1.key }.map {
            application($0, $1.sorted(), conditions, &specs)
        }
    }

    private func application(
        _ name: String, _ members: [String], _ conditions: UnitConditions, _ specs: inout SpecCache
    ) -> Application {
        var application = Application(name: name)
        application.units = members.filter { !$0.isTemplateName }
        application.image =
            members.filter { desiredStates[$0] != nil }.compactMap {
                specs[$0]?.spec.image ?? quadletImage(of: $0)
            }.first
        application.job = jobTimes(of: name)
        application.exitCode =
            jobState(of: name) == nil ? nil : jobResults(of: name).first?.exitCode
        application.lastExit = jobResults(of: name).first.flatMap {
            $0.reason.isEmpty ? nil : $0.reason
        }
        application.update = updateProgress(of: name, members)
        var seen: Set<UnitCondition> = []
        for unit in application.units {
            for location in currentLocations(unit) {
                let condition = conditions.condition(of: unit, location)
                seen.insert(condition)
                application.add(location.report, isHealthy: condition == .healthy)
            }
        }
        application.desired = desiredCount(of: members, isJob: application.job != nil, &specs)
        application.state = state(of: application, seen)
        return application
    }

    /// An image that the scheduler does not pull is only in this section.
    private func quadletImage(of unit: String) -> String? {
        UnitFile(desiredStates[unit]?.text ?? "").value("Container", "Image")
    }

    private func desiredCount(of members: [String], isJob: Bool, _ specs: inout SpecCache) -> Int {
        guard !isJob else {
            return members.count { !currentLocations($0).isEmpty || verdicts[$0] != nil }
        }
        return members.reduce(0) { sum, unit in
            guard desiredStates[unit]?.target == .launched, let (desired, spec, _) = specs[unit]
            else {
                return sum
            }
            if unit.isTemplateName {
                let ended = currentRun(of: unit).map {
                    Int($0.record.through) + $0.record.beyond.count
                }
                return sum + max(0, (desired.instanceCount(spec) ?? 0) - (ended ?? 0))
            }
            if spec.isGlobal { return sum + currentLocations(unit).count }
            // An instance with a record of its own may also be one that its template counts.
            let template = unit.templateName.flatMap { desiredStates[$0] }
            let isCounted =
                template?.target == .launched
                && (try? UnitName(unit)).map { template?.covers($0) } == true
            return sum + (isCounted ? 0 : 1)
        }
    }

    private func state(of application: Application, _ seen: Set<UnitCondition>) -> String {
        if let job = jobState(of: application.name) {
            return jobs[application.name]?.isService == true
                ? UnitCondition.exited.rawValue : job.rawValue
        }
        if let bad = [.crashLoop, .failed, .unhealthy].first(where: seen.contains) {
            return bad.rawValue
        }
        let isShort = application.healthy < application.desired
        if isShort || seen.isEmpty, application.units.contains(where: { verdicts[$0] != nil }) {
            return "pending"
        }
        if application.job != nil, !seen.contains(.pulling) { return "running" }
        let others: [UnitCondition] = [.unknown, .pulling, .starting, .unchecked, .exited]
        if let other = others.first(where: seen.contains) { return other.rawValue }
        guard !isShort else { return "pending" }
        guard seen.contains(.healthy) else { return UnitCondition.stopped.rawValue }
        let wasCrashing = application.units.contains { openCrashLoop(of: $0) != nil }
        return wasCrashing ? "recovering" : UnitCondition.healthy.rawValue
    }

    private func updateProgress(of name: String, _ members: [String]) -> String? {
        guard let unit = members.first(where: { unfinishedUpdate(of: $0) != nil }),
            let record = unfinishedUpdate(of: unit), let owner = try? UnitName(unit)
        else { return nil }
        let progress = "\(RollingUpdateProgress(of: owner, record.hash, self).summary) updated"
        switch record.phase {
        case .stopped: return "stopped; \(progress)"
        case .paused: return "paused; \(progress)"
        case .asking: return "waiting for approval; \(progress)"
        case .spreading, .reverted, .done, .unrecognized: return progress
        }
    }
}

extension Application {
    fileprivate mutating func add(_ report: UnitReport?, isHealthy: Bool) {
        guard let report else { return }
        restarts += Int(report.automaticRestarts)
        if !report.lastExit.isEmpty { lastExit = report.lastExit }
        guard isHealthy else { return }
        healthy += 1
        since = min(since ?? .never, Instant(nanoseconds: report.since))
    }
}
