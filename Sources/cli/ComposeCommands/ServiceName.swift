internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import UnitFiles

/// A service or a unit as `martlet logs`, `stats` and `port-forward` take it. A name without a project is
/// a plain unit's if there is one, and otherwise that of a service of the Compose file in this directory.
struct ServiceName {
    /// See `UnitLookup.forms`.
    let forms: [UnitName]
    let view: ClusterView
    /// The namespace that `view` has; nil for all.
    let scope: String?
    private let word: String

    init(_ word: String, with kinds: [RecordKind], _ session: CommandContext) throws(CommandError) {
        var name = try session.unitName(word).namespace == nil ? nil : word
        if name == nil, let project = ComposeOptions.projectHere(session) {
            let mayBePlain =
                try session.scope(of: [try session.unitName("\(project):\(word)")]) == nil
            let plain = mayBePlain ? try session.clusterSnapshot(of: nil) : ClusterView()
            let isPlain = try UnitLookup.forms(of: word, session).contains {
                (try? plain.requireUnit($0)) != nil
            }
            if !isPlain { name = "\(project):\(word)" }
        }
        self.word = name ?? word
        forms = try UnitLookup.forms(of: self.word, session)
        scope = try session.scope(of: forms)
        view = try session.clusterSnapshot(of: scope, with: kinds)
    }

    func includes(_ unit: String) -> Bool {
        UnitName(exactly: unit).map {
            forms.contains($0) || $0.template.map(forms.contains) == true
        }
            ?? false
    }

    /// Throws unless the cluster has such a unit now.
    func require(_ session: CommandContext) throws(CommandError) {
        let name = try UnitLookup.name(word, session, in: view)
        try CommandError.mapping(view.requireUnit(name))
    }
}
