internal import Base
internal import ClusterModel
internal import CommandBase
internal import Projects

/// Asks the operator about what the plans of one `up` would lose, and about each loss only once.
struct DeploymentQuestion {
    private let session: CommandContext
    /// It has the machines' reports about their networks.
    private let firewalls: ClusterView
    private let isAgreed: Bool
    /// Those that were printed, and accepted.
    private(set) var warnings: [String] = []

    init(session: CommandContext, _ firewalls: ClusterView, isAgreed: Bool) {
        self.firewalls = firewalls
        self.session = session
        self.isAgreed = isAgreed
    }

    mutating func confirm(_ plan: DeploymentPlan, of draft: DeploymentDraft) throws(CommandError) {
        try ask("replace that project", after: draft.stranger.map { [$0] } ?? [])
        let losses =
            (draft.olderCommit.map { [$0] } ?? []) + plan.losses + plan.closings
            + plan.cuts(firewalls)
        try ask("deploy that", after: losses.map { "this \($0)" })
        try ask("deploy without keeping those writes", after: plan.unkeptWrites.map { [$0] } ?? [])
        try ask(
            "leave that data behind",
            after: plan.startsWithoutData.map {
                "this starts \($0). The data stays on its machine, unused"
            })
    }

    private mutating func ask(_ question: String, after all: [String]) throws(CommandError) {
        let accepted = Set(warnings)
        let new = all.filter { !accepted.contains($0) }
        guard !new.isEmpty else { return }
        for warning in new { session.note("warning: \(warning.printable)") }
        try session.confirm(isAgreed, question)
        warnings += new
    }
}
