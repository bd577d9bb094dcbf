internal import Base
package import ClusterModel
internal import UnitFiles
internal import Wire

/// Chooses machines: those that match any of the names or patterns, no exclusion, and all requirements.
package struct MachineSelector {
    package struct Match {
        package var name: String
        package var isOnline: Bool
    }

    private let text: String
    private var patterns: [(text: String, glob: Glob)] = []
    private var exclusions: [(text: String, glob: Glob)] = []
    private var requirements: [Requirement] = []

    package init(_ text: String) throws(PlanRefusal) {
        self.text = text
        let terms = text.split { $0 == "," || $0 == " " }.map(String.init)
        guard !terms.isEmpty else {
            throw .usage("--machines is empty; use 'all' for every machine")
        }
        for term in terms {
            do {
                if term.contains(where: "=<>".contains) {
                    requirements.append(try Requirement(term))
                } else if term.hasPrefix("!") {
                    exclusions.append((term, try Glob(Array(term.utf8.dropFirst()))))
                } else {
                    patterns.append((term, try Glob(Array((term == "all" ? "*" : term).utf8))))
                }
            } catch {
                throw .usage("invalid --machines: \((error as? UnitFault)?.message ?? "\(error)")")
            }
        }
    }

    /// Sorted by name. A name or pattern that matches nothing is an error, because it may be misspelled.
    /// `provisioned` names further machines: the scheduler forgets one that is offline and has no units.
    package func matches(in view: ClusterView, provisioned: [String]) throws(PlanRefusal)
        -> [Match]
    {
        let known = Set(view.machineNames + provisioned).sorted()
        let names = known.filter { selects($0, in: view) }
        let unmatched = (patterns + exclusions).first { term in
            !known.contains { Self.matches(term.glob, $0) }
        }?.text
        guard unmatched == nil, !names.isEmpty else {
            throw .failed(
                "no machine matches '\(TerminalText.escape(unmatched ?? text))'. Try 'martlet machine list'"
            )
        }
        return names.map { Match(name: $0, isOnline: view.machines[$0] != nil) }
    }

    package func selects(_ name: String, in view: ClusterView) -> Bool {
        selects(
            name, labels: (view.machines[name] ?? MachineRecord()).labels(marked: view.marks[name]))
    }

    /// Whether it says what machines are like, and names none. It then also means those that come later.
    package var isLasting: Bool {
        patterns.allSatisfy { $0.text == "all" || $0.text.contains(where: "*?[".contains) }
    }

    func selects(_ name: String, labels: [MachineLabel]) -> Bool {
        (patterns.isEmpty || patterns.contains { Self.matches($0.glob, name) })
            && !exclusions.contains { Self.matches($0.glob, name) }
            && requirements.allSatisfy { wanted in
                wanted.isMet(by: labels.filter { $0.name == wanted.label }.map(\.value))
            }
    }

    private static func matches(_ glob: Glob, _ name: String) -> Bool {
        let bytes = Array(name.utf8)
        return glob.matches(bytes.span)
    }

    /// Refuses machines that must not be sent a cloud-config. `isForMembers` is nil if it has no role.
    package static func checkRecipients(
        _ machines: [Match], members: Set<String>, isForMembers: Bool?
    ) throws(PlanRefusal) {
        if let offline = machines.first(where: { !$0.isOnline }) {
            let name = TerminalText.escape(offline.name)
            throw .failed(
                "machine '\(name)' is offline. Wait for it, or add '!\(name)' to --machines")
        }
        let names = machines.map(\.name)
        // A worker must not even receive the CA's key.
        if let isForMembers,
            let other = names.first(where: { members.contains($0) != isForMembers })
        {
            throw .failed(
                "the cloud-config is for a \(isForMembers ? "member" : "worker"), and "
                    + "'\(TerminalText.escape(other))' is not one. Narrow --machines")
        }
    }
}
