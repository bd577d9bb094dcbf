internal import Base
package import ClusterModel
package import Wire

/// An operator's change to one application. The static functions check the user's input.
package enum ApplicationEdit: Equatable, Sendable {
    package enum Part: Sendable { case release, channel, group }

    case addRelease(OmahaPackage)
    /// A file that is not a Martlet bundle. The first of a version is its payload.
    case addFile(OmahaPackage)
    case setChannel(String, version: String)
    /// Nil keeps a setting.
    case setGroup(
        String, channel: String?, stages: [OmahaStage]?, maxFailures: UInt32?,
        maxSilence: UInt32? = nil)
    /// A nil version removes the pin.
    case pin(group: String, version: String?)
    case pause(group: String)
    case resume(group: String)
    case remove(Part, String)

    package static func release(_ package: OmahaPackage, isBundle: Bool) throws(RequestError)
        -> ApplicationEdit
    {
        try OmahaApplication.requireName(package.version, of: "the version")
        try OmahaApplication.requireName(package.name, of: "the file's name")
        return isBundle ? .addRelease(package) : .addFile(package)
    }

    package static func channel(_ name: String, version: String) throws(RequestError)
        -> ApplicationEdit
    {
        try OmahaApplication.requireName(name, of: "the channel's name")
        return .setChannel(name, version: version)
    }

    package static func group(
        _ name: String, channel: String?, stages: String?, maxFailures: UInt32?,
        maxSilence: String? = nil
    ) throws(RequestError) -> ApplicationEdit {
        for name in [name, channel ?? name] { try OmahaApplication.requireName(name, of: "a name") }
        guard maxFailures ?? 0 <= 100 else { throw .invalid("--max-failures must be 0 to 100") }
        return .setGroup(
            name, channel: channel, stages: try stages.map(parse), maxFailures: maxFailures,
            maxSilence: try maxSilence.map(parseSilence))
    }

    private static func parseSilence(_ text: String) throws(RequestError) -> UInt32 {
        guard let seconds = Quantity.span(text)?.wholeSeconds,
            (1..<Limits.retention).contains(UInt64(seconds))
        else {
            throw .invalid(
                "invalid --max-silence '\(text)': use a duration such as '2h', below 30 days")
        }
        return seconds
    }

    private static func parse(_ text: String) throws(RequestError) -> [OmahaStage] {
        let items = text.split(separator: ",").map { $0.filter { $0 != " " } }.filter {
            $0 != "none" && $0 != "100%"
        }
        let stages = items.compactMap { item -> OmahaStage? in
            let halves = item.split(separator: "%:")
            guard halves.count == 2, let percent = UInt32(halves[0]), (1..<100).contains(percent),
                let soak = Quantity.span(String(halves[1]))
            else { return nil }
            return OmahaStage(percent: percent, soakSeconds: soak.wholeSeconds)
        }
        guard stages.count == items.count,
            zip(stages, stages.dropFirst()).allSatisfy({ $0.percent < $1.percent })
        else {
            throw .invalid(
                "invalid --stages '\(text)': use rising percentages below 100 with soak times, as in '5%:1h,25%:4h'"
            )
        }
        return stages
    }

    /// Changes the application of that name or ID. `pairs` are the keys below `OmahaKeys.applications`.
    /// Returns its new pair, with the mod revision that was read, and a line that says what changed.
    package func apply(to name: String, among pairs: [KeyValue]) throws(RequestError) -> (
        KeyValue, String
    ) {
        var (application, revision) = try OmahaApplication.find(
            name, among: OmahaApplication.decode(pairs))
        let summary = try application.apply(self)
        var pair = KeyValue(key: application.key)
        (pair.value, pair.modRevision) = (application.encoded, revision)
        return (pair, summary)
    }
}

extension OmahaApplication {
    fileprivate mutating func apply(_ edit: ApplicationEdit) throws(RequestError) -> String {
        switch edit {
        case .addRelease(let package): return try addRelease(package)
        case .addFile(let file): return try addFile(file)
        case .setChannel(let channel, let version): return try setChannel(channel, to: version)
        case .setGroup(let group, let channel, let stages, let maxFailures, let maxSilence):
            return setGroup(group, channel, stages, maxFailures, maxSilence)
        case .pin(let group, let version):
            let index = try index(ofGroup: group)
            if let version { try requireRelease(version) }
            groups[index].pin = version ?? ""
            return version.map { "group '\(group)' is pinned to version \($0)" }
                ?? "group '\(group)' follows channel '\(groups[index].channel)'"
        case .pause(let group):
            let index = try index(ofGroup: group)
            groups[index].paused = true
            return "group '\(group)' is paused"
        case .resume(let group):
            let index = try index(ofGroup: group)
            groups[index].paused = false
            groups[index].resumes += 1
            return "group '\(group)' is resumed"
        case .remove(let part, let name): return try remove(part, name)
        }
    }

    private func index(ofGroup name: String) throws(RequestError) -> Int {
        guard let index = groups.firstIndex(where: { $0.name == name }) else {
            throw .failed("group '\(name)' not found. Try 'martlet update-server status'")
        }
        return index
    }

    private mutating func setChannel(_ channel: String, to release: String) throws(RequestError)
        -> String
    {
        try requireRelease(release)
        var added = ""
        if !channels.contains(where: { $0.name == channel }),
            !groups.contains(where: { $0.name == channel || $0.channel == channel })
        {
            groups.append(OmahaGroup(following: channel, name: channel))
            added = "; added the group '\(channel)', which follows it"
        }
        channels.removeAll { $0.name == channel }
        channels.append(OmahaChannel(name: channel, version: release))
        return "channel '\(channel)' is at version \(release)\(added)"
    }

    private mutating func setGroup(
        _ group: String, _ channel: String?, _ stages: [OmahaStage]?, _ maxFailures: UInt32?,
        _ maxSilence: UInt32?
    ) -> String {
        var changed =
            groups.first { $0.name == group }
            ?? OmahaGroup(following: group, name: group)
        changed.channel = channel ?? changed.channel
        changed.stages = stages ?? changed.stages
        changed.maxFailurePercent = maxFailures ?? changed.maxFailurePercent
        changed.timeoutSeconds = maxSilence ?? changed.timeoutSeconds
        groups = (groups.filter { $0.name != group } + [changed]).sorted { $0.name < $1.name }
        let isEmpty = !channels.contains { $0.name == changed.channel }
        return
            "group '\(group)' follows channel '\(changed.channel)'\(isEmpty ? ", which has no release yet," : "") in the stages \(changed.stagesText)"
    }

    private mutating func remove(_ part: ApplicationEdit.Part, _ name: String) throws(RequestError)
        -> String
    {
        let channel = channels.first { part == .release && $0.version == name }
        let group = groups.first {
            part == .release ? $0.pin == name : part == .channel && $0.channel == name
        }
        if let user = channel.map({ "channel '\($0.name)'" }) ?? group.map({ "group '\($0.name)'" })
        {
            throw .failed("cannot remove \(part) '\(name)': \(user) uses it")
        }
        let before = self
        switch part {
        case .release:
            packages.removeAll { $0.version == name }
            extraFiles.removeAll { $0.version == name }
        case .channel: channels.removeAll { $0.name == name }
        case .group: groups.removeAll { $0.name == name }
        }
        guard self != before else { throw .failed("\(part) '\(name)' not found") }
        return "removed \(part) '\(name)'"
    }
}
