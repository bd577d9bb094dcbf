internal import Base
package import Omaha
internal import ReleaseBundle
internal import Wire

/// The answer to a client, and what is recorded of it.
extension OmahaDatabase {
    /// `packages` is the URL under which this server serves files. Beyond `capacity` clients, new ones
    /// are answered but not recorded.
    package mutating func checkIn(
        _ request: OmahaRequest, packages: String, capacity: Int, at time: UInt64
    ) -> OmahaResponse {
        guard let application = applications[Omaha.normalize(id: request.appID)] else {
            return .refused("error-unknownApplication")
        }
        guard !request.machineID.isEmpty else { return .refused("error-invalidMachineId") }
        let id = "\(application.id)/\(request.machineID)"
        let old = instances[id]
        var instance = old ?? OmahaInstance()
        let group = application.groups.first { $0.name == request.track }
        instance.record(request, resumes: group?.resumes ?? 0)
        let answer =
            request.checksForUpdate
            ? answer(request, instance, application, group, packages) : .acknowledged
        if case .update(let offer) = answer { instance.recordOffer(of: offer.version) }
        // After an installation the exact time is needed, to measure a silence.
        let interval = instance.state == .installed ? 1 : Limits.seenInterval
        if instance != old || time >= instance.seen + interval,
            old != nil || instances.count < capacity
        {
            instance.seen = time
            change(id, to: instance)
        }
        return answer
    }

    private func answer(
        _ request: OmahaRequest, _ instance: OmahaInstance, _ application: OmahaApplication,
        _ group: OmahaGroup?, _ packages: String
    ) -> OmahaResponse {
        guard let group else {
            return .noUpdate(reason: "the server has no group '\(request.track)'")
        }
        guard let version = application.target(of: group) else {
            return .noUpdate(reason: "channel '\(group.channel)' has no release")
        }
        guard request.version != version, ReleaseVersion(request.version) < ReleaseVersion(version)
        else {
            let target =
                group.pin.isEmpty
                ? "channel '\(group.channel)' is at" : "group '\(group.name)' is pinned to"
            return .noUpdate(reason: "\(target) version \(version)")
        }
        if let reason = objection(request, application.id, group, version)
            ?? instance.objection(to: version, in: group)
        {
            return .noUpdate(reason: reason)
        }
        return application.offer(version, to: request, packages).map(OmahaResponse.update)
            ?? .noUpdate(reason: "version \(version) has no package for '\(request.board)'")
    }

    private func objection(
        _ request: OmahaRequest, _ application: String, _ group: OmahaGroup, _ version: String
    ) -> String? {
        guard !group.paused else { return "group '\(group.name)' is paused" }
        let record = stage(application, group.name, version) ?? OmahaStageRecord()
        guard record.halt.isEmpty else {
            return "the rollout of version \(version) has halted: \(record.halt)"
        }
        let percent = group.percent(at: record.stage)
        guard rolloutRank(of: request.machineID, for: version) >= percent else { return nil }
        return
            "version \(version) is offered to \(percent) % of group '\(group.name)', and this machine comes later"
    }
}

extension OmahaInstance {
    /// Events count only for a version that was offered.
    fileprivate mutating func record(_ request: OmahaRequest, resumes: UInt64) {
        (alias, group, version) = (request.alias, request.track, request.version)
        guard !target.isEmpty else { return }
        if silent { (state, silent) = (.installed, false) }
        for event in request.events where state != .updated {
            switch event {
            case .downloadStarted: enter(.downloading)
            case .downloadFinished: enter(.downloaded)
            case .installed, .applied: enter(.installed)
            case _ where event.isFailure: enter(.failed, code: event.errorCode)
            default: continue
            }
            // A repeated report of one fallback must not undo a `resume`.
            if event == .fellBack, !fellBack { (fellBack, self.resumes) = (true, resumes) }
        }
        guard version == target else { return }
        enter(.updated)
        fellBack = false
    }

    fileprivate mutating func recordOffer(of version: String) {
        if target != version || state == .updated { enter(.offered) }
        (target, fellBack) = (version, false)
    }

    private mutating func enter(_ next: OmahaState, code: Int64 = 0) {
        (state, errorCode, silent) = (next, code, next == .installed)
    }

    /// update_engine does not remember a fallback, and would reboot in a loop.
    fileprivate func objection(to version: String, in group: OmahaGroup) -> String? {
        guard fellBack, target == version, resumes == group.resumes else { return nil }
        return
            "this machine fell back from version \(version); it is offered again when group '\(group.name)' is resumed"
    }
}

extension OmahaApplication {
    fileprivate func offer(_ version: String, to request: OmahaRequest, _ served: String)
        -> OmahaOffer?
    {
        let fits = { (file: OmahaPackage) in
            file.version == version && (file.board.isEmpty || file.board == request.board)
        }
        let files = packages.filter(fits)
        guard let full = files.first(where: \.baseVersion.isEmpty) else { return nil }
        let deltas = files.filter {
            request.acceptsDelta && !$0.baseVersion.isEmpty && $0.baseVersion == request.version
        }
        let others = (deltas + extraFiles.filter(fits)).filter { $0.url == full.url }
        return OmahaOffer(
            version: version, codebases: [full.url.isEmpty ? served : full.url],
            packages: ([full] + others).map {
                OmahaOffer.Package(
                    name: $0.name, size: $0.size, sha256: $0.sha256, baseVersion: $0.baseVersion)
            })
    }
}
