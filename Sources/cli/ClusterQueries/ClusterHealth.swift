package import Base
internal import Client
package import ClusterModel
internal import ClusterOperations
package import CommandBase
internal import EventLoop
package import Problems
internal import TLS
internal import Wire

/// All that the user may read of the cluster, and the problems that follow from it.
package struct ClusterHealth {
    package private(set) var view = ClusterView()
    package private(set) var problems: [Problem] = []
    package private(set) var transitions: [Problem] = []
    /// Why records are missing from the view, so that it may hide problems.
    package private(set) var gap: String?
    /// The gap is an error, and not a limit of the user's role.
    package private(set) var isUnreadable = false
    /// The user's role causes the gap.
    package private(set) var isRefused = false

    package var store: StoreReport { view.store ?? StoreReport([]) }

    /// Asks the members and reads the records at the same time. A nil `namespace` stands for all.
    /// `unrestored` is asked if the cluster has no units.
    package init(
        _ session: CommandContext, in namespace: String?,
        unrestored: () -> UnrestoredBackups? = { nil }
    ) throws(CommandError) {
        let client = try session.client()
        var outcome: Result<ClusterReader.Snapshot, ClientFailure>?
        ClusterReader([], optional: RecordKind.allCases.filter { $0 != .history }, in: namespace)
            .read(with: client, session.retryPolicy) { outcome = $0 }
        let store = try StoreSurvey.findings(session).report
        while store.leading != nil, outcome == nil {
            _ = session.loop.run(for: .seconds(3_600)) { outcome != nil }
        }
        if let outcome, store.leading != nil { take(outcome) }
        view.store = store
        view.clientCertificates = MachineHealth(certificatesOf: try session.keyring()?.context)
        if store.leading != nil, gap == nil, view.desiredStates.isEmpty {
            view.unrestoredBackups = unrestored()
        }
        (problems, transitions) = view.assessment(at: Loop.wallClock)
        guard let project = ProjectScope(session)?.project else { return }
        problems = problems.filter { $0.concerns(project, in: view) }
        transitions = transitions.filter { $0.concerns(project, in: view) }
    }

    private mutating func take(_ outcome: Result<ClusterReader.Snapshot, ClientFailure>) {
        switch outcome {
        case .success(let snapshot):
            // Some of the units' records without the others would show problems that do not exist.
            let isUsable = !snapshot.denied.contains { RecordKind.scheduling.contains($0) }
            if isUsable { view = snapshot.view }
            // A role that is older than the container network misses nothing while that is off.
            let hasNetwork = view.machines.values.contains(where: \.hasNetwork)
            // Nor is a role that is older than pushed images and projects told of them.
            let denied = snapshot.denied.filter {
                ![.pushedImages, .imagePins, .projects].contains($0)
            }
            guard denied.contains(where: { $0 != .network || hasNetwork }) else { return }
            gap =
                "this user may \(isUsable ? "read only a part of" : "not read") the cluster's state; "
                + "see 'martlet role grant ROLE read --cluster-state'"
            (isUnreadable, isRefused) = (!isUsable, true)
        case .failure(let failure):
            (gap, isUnreadable) = ("cannot read the cluster's state: \(failure.message)", true)
        }
    }

    package var json: [JSON.Member] { problems.jsonMembers }
}

extension [Problem] {
    /// The fields that `health`, `status` and `top` have in common.
    package var jsonMembers: [JSON.Member] {
        [.init("health", .string(health)), .init("problems", .array(map(\.json)))]
    }

    /// A line for each problem, and one for those beyond the limit.
    package func briefLines(limit: Int, _ paint: (String, Terminal.Colour) -> String) -> [String] {
        let lines = prefix(limit).map { "  \($0.label(paint)) \($0.sentence)" }
        return lines + (count > limit ? ["  and \(count - limit) more; see 'martlet health'"] : [])
    }

    package var colour: Terminal.Colour { isEmpty ? .green : hasError ? .red : .yellow }
}

extension Problem {
    package func label(_ paint: (String, Terminal.Colour) -> String) -> String {
        paint("\(severity.rawValue):", [self].colour)
    }
}
