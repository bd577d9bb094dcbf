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
        instance.record(request)
        let answer =
            request.checksForUpdate ? answer(request, application, packages) : .acknowledged
        if case .update(let offer) = answer,
            instance.target != offer.version || instance.state == .updated
        {
            (instance.target, instance.state, instance.errorCode) = (offer.version, .offered, 0)
        }
        if instance != old || time >= instance.seen + Limits.seenInterval,
            old != nil || instances.count < capacity
        {
            instance.seen = time
            change(id, to: instance)
        }
        return answer
    }

    private func answer(
        _ request: OmahaRequest, _ application: OmahaApplication, _ packages: String
    ) -> OmahaResponse {
        guard let group = application.groups.first(where: { $0.name == request.track }) else {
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
        if let reason = objection(request, application.id, group, version) {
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
    fileprivate mutating func record(_ request: OmahaRequest) {
        (alias, group, version) = (request.alias, request.track, request.version)
        guard !target.isEmpty else { return }
        for event in request.events where state != .updated {
            switch event {
            case .downloadStarted: state = .downloading
            case .downloadFinished: state = .downloaded
            case .installed: state = .installed
            case _ where event.isFailure: (state, errorCode) = (.failed, event.errorCode)
            default: continue
            }
        }
        if version == target { (state, errorCode) = (.updated, 0) }
    }
}

extension OmahaApplication {
    fileprivate func offer(_ version: String, to request: OmahaRequest, _ served: String)
        -> OmahaOffer?
    {
        let files = packages.filter {
            $0.version == version && ($0.board.isEmpty || $0.board == request.board)
        }
        guard let full = files.first(where: \.baseVersion.isEmpty) else { return nil }
        let deltas = files.filter {
            request.acceptsDelta && !$0.baseVersion.isEmpty && $0.baseVersion == request.version
                && $0.url == full.url
        }
        return OmahaOffer(
            version: version, codebases: [full.url.isEmpty ? served : full.url],
            packages: ([full] + deltas).map {
                OmahaOffer.Package(
                    name: $0.name, size: $0.size, sha256: $0.sha256, baseVersion: $0.baseVersion)
            })
    }
}
