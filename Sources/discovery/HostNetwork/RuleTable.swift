/// One nftables table. Each change is one transaction, and touches only the chains that differ.
package struct RuleTable: Equatable, Sendable {
    struct Chain: Equatable {
        let name: String
        /// Such as "filter hook input priority 0"; nil unless it is a base chain.
        var type: String?
        let rules: [String]
    }

    /// With its family.
    package let name: String
    let chains: [Chain]
    /// Each with its declaration. They are the same in every version of a table.
    var sets: [String] = []

    /// It succeeds whether or not the table exists.
    package static func removal(of name: String) -> String {
        "add table \(name)\ndelete table \(name)\n"
    }

    /// `old` is nil if what the kernel has is unknown.
    package func commands(replacing old: RuleTable?) -> String {
        let before = Dictionary(uniqueKeysWithValues: (old?.chains ?? []).map { ($0.name, $0) })
        let (changed, kept) = (chains.filter { before[$0.name] != $0 }, Set(chains.map(\.name)))
        var lines = old == nil ? [RuleTable.removal(of: name) + "add table \(name)"] : []
        if old == nil { lines += sets.map { "add set \(name) \($0)" } }
        for chain in changed {
            let type = chain.type.map { " { type \($0); }" } ?? ""
            lines.append(
                before[chain.name] == nil
                    ? "add chain \(name) \(chain.name)\(type)" : "flush chain \(name) \(chain.name)"
            )
        }
        for chain in changed { lines += chain.rules.map { "add rule \(name) \(chain.name) \($0)" } }
        for chain in old?.chains ?? [] where !kept.contains(chain.name) {
            lines += ["flush", "delete"].map { "\($0) chain \(name) \(chain.name)" }
        }
        return lines.map { $0 + "\n" }.joined()
    }

    /// A closed port answers as it would without the rules, so that clients fail at once.
    static let refusal = Chain(
        name: "refuse", rules: ["meta l4proto tcp reject with tcp reset", "reject"])
}
