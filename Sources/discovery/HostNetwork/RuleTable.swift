/// One nftables table. Each change is one transaction, and touches only the chains that differ.
package struct RuleTable: Equatable, Sendable {
    struct Chain: Equatable {
        let name: String
        /// Such as "filter hook input priority 0"; nil unless it is a base chain.
        var type: String?
        let rules: [String]
    }

    /// A named map that sends each packet to the chain of its key.
    struct VerdictMap: Equatable {
        let name: String
        let keyType: String
        let chains: [String: String]

        /// The elements that `other` does not have, in the order of their keys.
        func elements(notIn other: VerdictMap?) -> [(key: String, value: String)] {
            chains.filter { other?.chains[$0.key] != $0.value }.sorted { $0.key < $1.key }
        }
    }

    /// With its family.
    package let name: String
    let chains: [Chain]
    /// Each with its declaration. They are the same in every version of a table.
    var sets: [String] = []
    /// Only its elements differ between the versions of a table.
    var map: VerdictMap?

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
        if old == nil, let map {
            lines.append("add map \(name) \(map.name) { type \(map.keyType) : verdict; }")
        }
        for chain in changed {
            let type = chain.type.map { " { type \($0); }" } ?? ""
            lines.append(
                before[chain.name] == nil
                    ? "add chain \(name) \(chain.name)\(type)" : "flush chain \(name) \(chain.name)"
            )
        }
        for chain in changed { lines += chain.rules.map { "add rule \(name) \(chain.name) \($0)" } }
        // An element needs its chain, and a chain cannot be deleted while an element names it.
        lines += elementCommands(replacing: old?.map)
        for chain in old?.chains ?? [] where !kept.contains(chain.name) {
            lines += ["flush", "delete"].map { "\($0) chain \(name) \(chain.name)" }
        }
        return lines.map { $0 + "\n" }.joined()
    }

    private func elementCommands(replacing old: VerdictMap?) -> [String] {
        guard let map else { return [] }
        let target = "element \(name) \(map.name)"
        let deletions = (old?.elements(notIn: map) ?? []).map { "delete \(target) { \($0.key) }" }
        return deletions
            + map.elements(notIn: old).map { "add \(target) { \($0.key) : goto \($0.value) }" }
    }

    /// A closed port answers as it would without the rules, so that clients fail at once.
    static let refusal = Chain(
        name: "refuse", rules: ["meta l4proto tcp reject with tcp reset", "reject"])
}
