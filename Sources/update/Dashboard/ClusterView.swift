package import Base
internal import Timeline
internal import UpdateEngine
internal import Volumes
package import Wire

/// The records of machines, units, services and updates, and the timeline.
package struct ClusterView: Sendable {
    package struct StoreMember: Equatable, Sendable {
        var name: String
        /// "leader", "follower" or "unreachable".
        var role: String
        var alarms: UInt32

        package init(_ name: String, _ status: StatusResponse?) {
            self.name = name
            role =
                status == nil
                ? "unreachable"
                : status?.leaderID == status?.header?.memberID ? "leader" : "follower"
            alarms = status?.alarms ?? 0
        }

        package var unreachable: StoreMember { StoreMember(name, nil) }
    }

    package var members: [StoreMember] = []
    private(set) var updates = UpdateCluster()
    private(set) var marks: [String: MachineMark] = [:]
    private(set) var configurations: [String: JSON] = [:]
    private(set) var desired: [String: UnitTarget] = [:]
    /// By unit, then by machine.
    private(set) var reports: [String: [String: UnitReport]] = [:]
    private(set) var pending: [String: String] = [:]
    private(set) var instances: [String: Instance] = [:]
    private(set) var volumeRecords: [String: VolumeRecord] = [:]
    private var events: [String: TimelineEvent] = [:]

    package static let prefixes =
        Timeline.clusterState.filter { $0 != SystemKeys.key("omaha/") } + [SystemKeys.volumes]

    package init() {}

    /// Drops everything under one of `prefixes`, before it is read again.
    package mutating func removeAll(under prefix: [UInt8]) {
        switch prefix {
        case SystemKeys.machines, SystemKeys.updates: updates.removeAll(under: prefix)
        case SystemKeys.machineMarks: marks = [:]
        case SystemKeys.provisioning: configurations = [:]
        case SystemKeys.units: desired = [:]
        case SystemKeys.reports: reports = [:]
        case SystemKeys.pendingReasons: pending = [:]
        case SystemKeys.services: instances = [:]
        case SystemKeys.volumes: volumeRecords = [:]
        default: events = [:]
        }
    }

    /// `value` is nil for a deleted key.
    package mutating func apply(_ pair: KeyValue, _ value: [UInt8]?, under prefix: [UInt8]) {
        let name = String(decoding: pair.key.dropFirst(prefix.count), as: UTF8.self)
        switch prefix {
        case SystemKeys.machines, SystemKeys.updates: updates.apply(pair, value)
        case SystemKeys.machineMarks:
            marks[name] = value.flatMap { try? MachineMark(decoding: $0.span) }
        case SystemKeys.provisioning:
            configurations[name] = value.flatMap { try? JSON(parsing: $0) }
        case SystemKeys.units:
            desired[name] = value.flatMap { try? UnitWish(decoding: $0.span) }?.target
        case SystemKeys.pendingReasons:
            pending[name] = value.flatMap { try? Verdict(decoding: $0.span) }?.reason
        case SystemKeys.services:
            instances[name] = value.flatMap { try? Instance(decoding: $0.span) }
        case SystemKeys.volumes:
            volumeRecords[name] = value.flatMap { VolumeRecord(key: pair.key, value: $0) }
        case SystemKeys.reports:
            let halves = name.split(separator: "/", maxSplits: 1).map(String.init)
            guard halves.count == 2 else { return }
            reports[halves[0], default: [:]][halves[1]] = value.flatMap {
                try? UnitReport(decoding: $0.span)
            }
            if reports[halves[0]]?.isEmpty == true { reports[halves[0]] = nil }
        default: events[name] = value.flatMap(TimelineEvent.init(decoding:))
        }
    }

    /// The newest first. `before` is in milliseconds since 1970.
    package func timeline(
        machine: String? = nil, unit: String? = nil, before: Int64 = .max, limit: Int
    ) -> JSON {
        let ordered = events.sorted { $0.key < $1.key }.map(\.value)
        let chosen = Timeline.select(ordered, machine: machine, unit: unit).filter {
            $0.time < before
        }
        return .array(chosen.suffix(limit).reversed().map(\.json))
    }
}

/// One page of a list, after a search.
package struct Page: Sendable {
    static let size = 100
    private let words: [[UInt8]]
    private let offset: Int

    package init(search: String, offset: Int) {
        words = search.lowercased().split(separator: " ").prefix(8).map { Array($0.utf8) }
        self.offset = max(0, offset)
    }

    /// Whether each word of the search is in one of the texts.
    func matches(_ texts: @autoclosure () -> [String]) -> Bool {
        guard !words.isEmpty else { return true }
        let bytes = Array(texts().joined(separator: " ").lowercased().utf8)
        return words.allSatisfy { word in
            bytes.indices.contains { bytes[$0] == word[0] && bytes[$0...].starts(with: word) }
        }
    }

    func json<Row>(_ rows: [Row], _ render: (Row) -> JSON) -> JSON {
        JSON([
            "total": .count(rows.count), "offset": .count(offset),
            "rows": .array(rows.dropFirst(offset).prefix(Page.size).map(render)),
        ])
    }
}
