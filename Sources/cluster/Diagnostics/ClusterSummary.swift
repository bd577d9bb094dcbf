internal import Base
internal import ClusterModel
internal import Wire

/// The fields of the cluster's records that go into a support bundle.
enum ClusterSummary {
    static func members(_ report: StoreReport) -> [JSON] {
        report.members.map { member in
            var fields: Fields = [
                ("name", .string(member.name)), ("id", .string(Hex.id(member.id))),
                ("role", .string(report.role(of: member))), ("peer", .string(member.peerAddress)),
            ]
            if case .unreachable(let reason) = member.response {
                fields.append(("failure", .string(reason)))
            }
            return object(fields + (member.status.map(self.fields) ?? []))
        }
    }

    private static func fields(of status: StatusResponse) -> Fields {
        [
            ("version", .string(status.version)),
            ("cluster", .string(Hex.id(status.header?.clusterID ?? 0))),
            ("leader", .string(Hex.id(status.leaderID))),
            ("term", .count(status.header?.raftTerm ?? 0)),
            ("revision", .count(status.header?.revision ?? 0)),
            ("commit_index", .count(status.commitIndex)),
            ("applied_index", .count(status.appliedIndex)), ("alarms", .count(status.alarms)),
        ]
    }

    static func machines(_ view: ClusterView) -> [JSON] {
        view.machineNames.map { name in
            let (record, mark) = (view.machines[name], view.marks[name])
            let labels = (record?.labels ?? []) + (mark?.labels ?? [])
            let failures = (record?.health?.daemons ?? []).filter { !$0.failure.isEmpty }
            return object([
                ("machine", .string(name)), ("online", .bool(record != nil)),
                ("address", text(record?.address)), ("version", text(record?.version)),
                ("release", text(view.updateRecords[name]?.version)),
                ("staged_release", text(view.updateRecords[name]?.staged)),
                ("millicores", .count(record?.cpu ?? 0)), ("memory", .count(record?.memory ?? 0)),
                ("labels", .array(labels.map { .string("\($0.name)=\($0.value)") })),
                ("cordoned", .bool(mark?.cordoned == true)),
                ("draining", .bool(mark?.draining == true)),
                ("failed_daemons", .array(failures.map { .string("\($0.unit): \($0.failure)") })),
                ("provisioning_failure", text(view.provisioning[name]?.failure)),
            ])
        }
    }

    static func units(_ view: ClusterView) -> [JSON] {
        Set(view.desiredStates.keys).union(view.locations.keys).sorted().map { name in
            object([
                ("unit", .string(name)),
                ("target", text(view.desiredState(of: name).map { "\($0.target)" })),
                ("pending", text(view.verdicts[name]?.reason)),
                ("locations", .array((view.locations[name] ?? []).map(location))),
            ])
        }
    }

    private static func location(_ location: ClusterView.UnitLocation) -> JSON {
        let report = location.report
        return object([
            ("machine", .string(location.machine)),
            ("assigned", text(location.assignment.map { "\($0.target)" })),
            ("state", text(report.map { "\($0.active)/\($0.sub)" })),
            ("health", text(report.map { "\($0.health)" })),
            ("restarts", .count(report?.automaticRestarts ?? 0)),
            ("trouble", text(report?.trouble)), ("failure", text(report?.failure)),
        ])
    }

    static func volumes(_ view: ClusterView) -> [JSON] {
        (view.volumes ?? []).map {
            object([
                ("volume", .string($0.name)), ("unit", .string($0.unit)),
                ("machine", .string($0.machine)), ("abandoned", .bool($0.abandoned)),
            ])
        }
    }

    private typealias Fields = [(String, JSON)]

    private static func object(_ fields: Fields) -> JSON { .object(fields.map { .init($0, $1) }) }
    private static func text(_ text: String?) -> JSON { text.map(JSON.string) ?? .null }
}
