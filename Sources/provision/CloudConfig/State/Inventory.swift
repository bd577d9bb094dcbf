package import Base
internal import NetworkModel

/// What provisioning has written, so that a later cloud-config removes that and nothing else.
///
/// It is saved before the first write of a run, with both the old and the new digest of each file and
/// with the steps that follow the writes. A run that is killed thus leaves nothing unrecorded.
package struct Inventory: Equatable, Sendable {
    package static let formatVersion: Int64 = 1
    /// It reads the proxy and the CAs once, and exits by itself when it is idle.
    package static let dockerAPI = "martlet-docker-api.service"

    package struct Record: Equatable, Sendable {
        /// Of the contents that are ours; more than one only during a run.
        package var digests: [String]
        /// What was there before, without the bytes of a file, which are kept separately.
        package var original: Plan.Entry?
        package var unit: String?
        package var daemon: String?
    }

    /// What has to follow the writes.
    package enum Step: Hashable, Sendable {
        case reloadSystemd, reloadNetwork, updateCertificates
        case restart(String)

        /// The units start even if it fails: the previous CA bundle stays in place.
        package var isOptional: Bool { self == .updateCertificates }
    }

    package private(set) var files: [String: Record] = [:]
    /// The units that we enabled, and whether only until the next boot.
    package var enabledUnits: [String: Bool] = [:]
    package var users: [String] = []
    /// Nil in the file of a release that did not record them.
    package var grants: Grants?
    package var pending: [Step] = []
    /// The release under which the CA bundle was last rebuilt.
    package var certificateRelease: String?
    /// A run has begun to write and has not finished.
    package var isIncomplete = false

    package init() {}

    /// The paths that are ours and that `plan` no longer has.
    package func dropped(by plan: Plan) -> [String] {
        let planned = Set(plan.entries.map(\.path))
        return files.keys.filter { !planned.contains($0) }.sorted()
    }

    package enum Removal: Equatable, Sendable {
        /// Write this: the original, or `absent`.
        case restore(Plan.Entry)
        /// Somebody has changed the file, so it is theirs now.
        case keep
        case alreadyDone
    }

    /// `present` is what is at the path now, and `originalBytes` the saved copy of a replaced file.
    package func removal(of path: String, present: Plan.Entry?, originalBytes: [UInt8]?) -> Removal
    {
        guard let record = files[path], let present else { return .alreadyDone }
        var entry = record.original ?? Plan.Entry(path: path, content: .absent)
        if case .file(_, let mode) = entry.content {
            guard let originalBytes else { return .keep }
            entry.content = .file(originalBytes, mode: mode)
        }
        guard record.digests.contains(present.digest) else {
            return present.digest == entry.digest ? .alreadyDone : .keep
        }
        (entry.unit, entry.daemon) = (record.unit, record.daemon)
        return .restore(entry)
    }

    /// Records a write that is about to happen. Returns whether `present` must be saved as the original.
    package mutating func willWrite(_ entry: Plan.Entry, over present: Plan.Entry?) -> Bool {
        guard entry.isRemovable else { return false }
        var record = files[entry.path] ?? Record(digests: [], original: present)
        let isFirst = files[entry.path] == nil
        if case .file(_, let mode)? = record.original?.content {
            record.original?.content = .file([], mode: mode)
        }
        if !record.digests.contains(entry.digest) { record.digests.append(entry.digest) }
        (record.unit, record.daemon) = (entry.unit, entry.daemon)
        files[entry.path] = record
        return isFirst && present != nil
    }

    /// Records the steps that these writes and removals call for.
    package mutating func schedule(after entries: [Plan.Entry]) {
        var daemons = entries.compactMap(\.daemon)
        if entries.contains(where: \.isTrustedCertificate) { daemons.append(Inventory.dockerAPI) }
        if entries.contains(where: { $0.path == Paths.proxy }) {
            daemons += [Inventory.dockerAPI, IngressHost.unit]
        }
        let steps: [Step] =
            (entries.contains(where: \.needsReload) ? [.reloadSystemd] : [])
            + (entries.contains(where: \.isNetworkFile) ? [.reloadNetwork] : [])
            + (entries.contains(where: \.isTrustedCertificate) ? [.updateCertificates] : [])
            + daemons.map(Step.restart)
        for step in steps where !pending.contains(step) { pending.append(step) }
    }

    /// After all writes and removals for `plan`. Returns the paths that are no longer ours.
    package mutating func didApply(_ plan: Plan) -> [String] {
        let before = files
        files = [:]
        for entry in plan.entries where entry.isRemovable {
            files[entry.path] = before[entry.path]
            files[entry.path]?.digests = [entry.digest]
        }
        isIncomplete = false
        return before.keys.filter { files[$0] == nil }.sorted()
    }
}

extension Plan.Entry {
    fileprivate var isRemovable: Bool {
        switch content {
        case .file, .link, .mask: !isPermanent
        case .directory, .noMask, .absent: false
        }
    }

    fileprivate var digest: String {
        switch content {
        case .file(let bytes, _): "\(bytes.count):\(String(Hash64.of(bytes), radix: 16))"
        case .link(let target): "link:" + target
        case .mask: "link:/dev/null"
        case .directory, .noMask, .absent: ""
        }
    }
}

// MARK: - JSON

extension Inventory {
    package var json: JSON {
        let optional = [
            grants.map { JSON.Member("grants", $0.json) },
            certificateRelease.map { JSON.Member("certificate_release", .string($0)) },
        ].compactMap { $0 }
        return .object(
            [
                .init("version", .integer(Inventory.formatVersion)),
                .init(
                    "files", .object(files.sorted { $0.key < $1.key }.map { .init($0, $1.json) })),
                .init(
                    "enabled",
                    .object(enabledUnits.sorted { $0.key < $1.key }.map { .init($0, .bool($1)) })),
                .init("users", .array(users.map(JSON.string))),
                .init("pending", .array(pending.map { .string($0.word) })),
                .init("incomplete", .bool(isIncomplete)),
            ] + optional)
    }

    package init(parsing bytes: [UInt8]) throws(ProvisionState.Failure) {
        let json = try JSON(state: bytes, upTo: Inventory.formatVersion)
        for member in json["files"]?.members ?? [] {
            files[member.name] = Record(member.value, path: member.name)
        }
        for member in json["enabled"]?.members ?? [] {
            enabledUnits[member.name] = member.value.isTrue
        }
        users = json["users"]?.items?.compactMap(\.text) ?? []
        grants = json["grants"].map(Grants.init)
        pending = json["pending"]?.items?.compactMap(\.text).map(Step.init) ?? []
        certificateRelease = json["certificate_release"]?.text
        isIncomplete = json["incomplete"]?.isTrue ?? false
    }
}

extension Inventory.Step {
    fileprivate var word: String {
        switch self {
        case .reloadSystemd: "daemon-reload"
        case .reloadNetwork: "network"
        case .updateCertificates: "certificates"
        case .restart(let unit): unit
        }
    }

    fileprivate init(_ word: String) {
        self =
            [.reloadSystemd, .reloadNetwork, .updateCertificates].first { $0.word == word }
            ?? .restart(word)
    }
}

extension Inventory.Record {
    fileprivate var json: JSON {
        var members: [JSON.Member] = [.init("digests", .array(digests.map(JSON.string)))]
        if let unit { members.append(.init("unit", .string(unit))) }
        if let daemon { members.append(.init("daemon", .string(daemon))) }
        switch original?.content {
        case .file(_, let mode)?:
            let numbers = [mode, original?.owner.user ?? 0, original?.owner.group ?? 0]
            members.append(.init("original_file", .array(numbers.map { .integer(Int64($0)) })))
        case .link(let target)?: members.append(.init("original_link", .string(target)))
        default: break
        }
        return .object(members)
    }

    fileprivate init(_ json: JSON, path: String) {
        self.init(
            digests: json["digests"]?.items?.compactMap(\.text) ?? [], unit: json["unit"]?.text,
            daemon: json["daemon"]?.text)
        let numbers =
            json["original_file"]?.items?.compactMap { $0.integer.flatMap(UInt32.init(exactly:)) }
            ?? []
        if numbers.count == 3 {
            original = Plan.Entry(
                path: path, content: .file([], mode: numbers[0]),
                owner: .init(user: numbers[1], group: numbers[2]))
        } else if let target = json["original_link"]?.text {
            original = Plan.Entry(path: path, content: .link(target))
        }
    }
}

extension JSON {
    /// A state file with a `version`.
    init(state bytes: [UInt8], upTo newest: Int64) throws(ProvisionState.Failure) {
        guard let json = try? JSON(parsing: bytes), let version = json["version"]?.integer else {
            throw .damaged
        }
        guard version <= newest else { throw .newerFormat(version) }
        self = json
    }
}
