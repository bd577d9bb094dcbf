internal import Base
package import Client
package import ClusterModel
internal import Timeline
internal import Wire

/// What a support bundle needs from the store. The reads are serializable, so one member answers them
/// without a quorum.
package struct StoreRecords {
    private var view = ClusterView()
    private var events: [TimelineEvent] = []
    /// The addresses that each machine joined with. They outlive its record.
    private var joinAddresses: [String: [String]] = [:]
    private var failures: [(item: String, reason: String)] = []
    private var hasRecords = false
    /// Knows the secrets, and those in the unit files.
    package private(set) var redactor = Redactor()

    /// The scheduler's default port.
    package static let machinePort: UInt16 = 2385

    package static func read(
        with client: Client, _ policy: CallPolicy, then: @escaping (StoreRecords) -> Void
    ) {
        let ranges =
            RecordKind.allCases.map { ("the records of \($0)", $0.prefix) } + [
                ("the events", Timeline.prefix), ("the machines' addresses", SystemKeys.identities),
                ("the values of secrets, in order to redact them", SystemKeys.secrets),
            ]
        var (records, open) = (StoreRecords(), ranges.count)
        for (item, prefix) in ranges {
            var request = RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix))
            request.serializable = true
            client.scan(
                request, policy, onPart: { for pair in $0.kvs { records.take(pair) } },
                then: { outcome in
                    if case .failure(let failure) = outcome {
                        records.failures.append((item, failure.message))
                    } else {
                        records.hasRecords = true
                    }
                    open -= 1
                    if open == 0 { then(records) }
                })
        }
    }

    private mutating func take(_ pair: KeyValue) {
        if pair.key.starts(with: SystemKeys.secrets) {
            redactor.learn(document: pair.value)
        } else if pair.key.starts(with: Timeline.prefix) {
            if let event = TimelineEvent(decoding: pair.value) { events.append(event) }
        } else if pair.key.starts(with: SystemKeys.identities) {
            let name = pair.key.dropFirst(SystemKeys.identities.count)
            joinAddresses[String(decoding: name, as: UTF8.self)] =
                (try? JSON(parsing: pair.value))?["addresses"]?.items?.compactMap(\.text)
        } else if let record = ClusterRecord(key: pair.key, value: pair.value) {
            view.apply(record)
            if case .unit(_, let desired?) = record { redactor.learn(unitFile: desired.text) }
            if case .assignment(_, _, let work?) = record { redactor.learn(unitFile: work.text) }
            if case .projectUnit(_, let texts?) = record {
                for state in [texts.wanted, texts.before] {
                    redactor.learn(unitFile: state?.text ?? "")
                }
            }
            if case .rollingUpdate(_, let update?) = record {
                redactor.learn(unitFile: update.before)
            }
        }
    }

    /// The name of each machine, and its scheduler's address if one is known.
    package var machines: [(name: String, address: String?)] {
        Set(view.machineNames).union(joinAddresses.keys).sorted().map { name in
            let listen = view.machines[name]?.listen ?? ""
            return (name, listen.isEmpty ? joinAddresses[name]?.first : listen)
        } + view.nameConflicts.sorted { $0.key < $1.key }.map { ("a copy of \($0)", $1.address) }
    }

    package func add(to bundle: inout SupportBundle, members: StoreReport) {
        bundle.hasRecords = hasRecords
        bundle.add("cluster/members.jsonl", lines: ClusterSummary.members(members))
        bundle.add("cluster/machines.jsonl", lines: ClusterSummary.machines(view))
        bundle.add("cluster/units.jsonl", lines: ClusterSummary.units(view))
        bundle.add("cluster/volumes.jsonl", lines: ClusterSummary.volumes(view))
        bundle.add("cluster/events.jsonl", lines: events.sorted { $0.time < $1.time }.map(\.json))
        for (name, desired) in view.desiredStates.sorted(by: { $0.key < $1.key }) {
            bundle.add(
                "cluster/units/\(name)", Array(VisibleSettings.text(ofUnit: desired.text).utf8))
        }
        let reasons = Dictionary(grouping: failures, by: \.reason).sorted { $0.key < $1.key }
        for (reason, failed) in reasons {
            let isAll = failed.count > RecordKind.allCases.count
            let items = failed.map(\.item).sorted().joined(separator: "; ")
            bundle.omit(isAll ? "the store's records, events and secrets" : items, because: reason)
        }
        if members.leading == nil, !members.statuses.isEmpty {
            bundle.omit(
                "the newest records", because: "the store has no leader; one member's copy was read"
            )
        }
    }
}
