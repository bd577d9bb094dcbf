internal import UnitFiles
package import Wire

/// An in-memory copy of the store's records of units and machines; see proto/scheduler.proto.
package struct SchedulerState: Equatable {
    package struct UnitLocation: Equatable {
        package var machine: String
        package var assignment: Assignment?
        package var report: UnitReport?
    }

    package private(set) var desiredStates: [String: UnitWish] = [:]
    package private(set) var locations: [String: [UnitLocation]] = [:]
    package private(set) var pendingReasons: [String: String] = [:]
    package private(set) var machines: [String: MachineRecord] = [:]
    package private(set) var marks: [String: MachineMark] = [:]

    /// The leader's progress with jobs and rolling updates, for clients that read it. It is not
    /// under `prefixes`.
    package var jobs: [String: JobRecord] = [:]
    package var rollouts: [String: RolloutRecord] = [:]
    /// The volume records, for clients that have read them.
    package var volumes: [VolumeRecord]?

    package init() {}

    package static let prefixes = [
        SystemKeys.units, SystemKeys.machines, SystemKeys.machineMarks, SystemKeys.assignments,
        SystemKeys.reports, SystemKeys.pendingReasons,
    ]

    /// The key prefixes that a client must read to see one namespace. The prefix of its units comes
    /// first.
    package static func prefixes(of namespace: String?) -> [[UInt8]] {
        guard let namespace else { return prefixes }
        let owned = [SystemKeys.units, SystemKeys.reports, SystemKeys.pendingReasons]
        return owned.map { $0 + Array("\(namespace):".utf8) }
            + [SystemKeys.machines, SystemKeys.machineMarks]
    }

    /// Applies one key. `value` is nil for a deleted key; a value that cannot be decoded counts as
    /// deleted.
    package mutating func apply(_ key: [UInt8], _ value: [UInt8]?) {
        guard let prefix = SchedulerState.prefixes.first(where: key.starts) else { return }
        let name = String(decoding: key.dropFirst(prefix.count), as: UTF8.self)
        switch prefix {
        case SystemKeys.units:
            desiredStates[name] = value.flatMap { try? UnitWish(decoding: $0.span) }
        case SystemKeys.machines:
            machines[name] = value.flatMap { try? MachineRecord(decoding: $0.span) }
        case SystemKeys.machineMarks:
            marks[name] = value.flatMap { try? MachineMark(decoding: $0.span) }
        case SystemKeys.pendingReasons:
            pendingReasons[name] = value.flatMap { try? Verdict(decoding: $0.span) }?.reason
        default:
            let halves = name.split(separator: "/", maxSplits: 1).map(String.init)
            guard halves.count == 2 else { return }
            let isWork = prefix == SystemKeys.assignments
            change(halves[isWork ? 1 : 0], halves[isWork ? 0 : 1]) {
                if isWork {
                    $0.assignment = value.flatMap { try? Assignment(decoding: $0.span) }
                } else {
                    $0.report = value.flatMap { try? UnitReport(decoding: $0.span) }
                }
            }
        }
    }

    /// Drops everything under one of `prefixes(of:)`, before that prefix is read again.
    package mutating func removeAll(_ range: [UInt8]) {
        guard let prefix = SchedulerState.prefixes.first(where: range.starts) else { return }
        switch prefix {
        case SystemKeys.units: desiredStates = [:]
        case SystemKeys.machines: machines = [:]
        case SystemKeys.machineMarks: marks = [:]
        case SystemKeys.pendingReasons: pendingReasons = [:]
        default:
            for (unit, all) in locations {
                for place in all {
                    change(unit, place.machine) {
                        if prefix == SystemKeys.assignments {
                            $0.assignment = nil
                        } else {
                            $0.report = nil
                        }
                    }
                }
            }
        }
    }

    private mutating func change(
        _ unit: String, _ machine: String, _ body: (inout UnitLocation) -> Void
    ) {
        var all = locations[unit] ?? []
        let known = all.firstIndex { $0.machine == machine }
        var place = known.map { all.remove(at: $0) } ?? UnitLocation(machine: machine)
        body(&place)
        if place.assignment != nil || place.report != nil {
            all.insert(place, at: all.firstIndex { $0.machine > machine } ?? all.count)
        }
        locations[unit] = all.isEmpty ? nil : all
    }

    /// The units that are assigned, reported or pending, including instances of templates.
    package var units: [String] {
        let waiting = desiredStates.keys.filter {
            !$0.contains("@.") && desiredStates[$0]?.target != .inactive
        }
        return Set(locations.keys).union(pendingReasons.keys).union(waiting).sorted()
    }

    /// The unit's desired state. An instance without one inherits its template's.
    package func desiredState(of unit: String) -> UnitWish? {
        desiredStates.value(ofUnit: unit)
    }

    /// The machines on which the unit is assigned or still active, with their reports.
    package func currentLocations(_ unit: String) -> [UnitLocation] {
        (locations[unit] ?? []).filter {
            $0.assignment?.target != .gone || $0.report?.active == "active"
        }
    }
}

extension MachineRecord {
    /// What it says of itself, and what people say of it: their word counts, and one without a value takes
    /// a label away.
    package func labels(marked mark: MachineMark?) -> [MachineLabel] {
        let marked = mark?.labels ?? []
        return labels.filter { own in !marked.contains { $0.name == own.name } }
            + marked.filter { !$0.value.isEmpty }
    }
}

extension MachineMark {
    /// Sets a label. An empty value hides the label that the machine reports itself. Returns false
    /// if the label is new and there are `Limits.labels` already.
    package mutating func setLabel(_ name: String, to value: String) -> Bool {
        let count = labels.count
        labels.removeAll { $0.name == name }
        // Removed labels are remembered, so the oldest of them makes room.
        if labels.count == count, count >= Limits.labels {
            guard let removed = labels.firstIndex(where: \.value.isEmpty) else { return false }
            labels.remove(at: removed)
        }
        labels.append(MachineLabel(name: name, value: value))
        return true
    }
}
