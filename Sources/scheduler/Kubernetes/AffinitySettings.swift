internal import UnitFiles

/// Labels of machines, and neighbours: what a Pod says of where it wants to be.
extension Workload {
    fileprivate static let host = "kubernetes.io/hostname"

    mutating func exchangePlace(_ unit: inout PodmanUnit, _ names: WorkloadNames) {
        var template = template
        var affinity: Affinity? = template.pod.affinity == Affinity() ? nil : template.pod.affinity
        unit.preserved("Affinity", &affinity)
        let preferences = affinity ?? Affinity()
        template.pod.affinity = preferences
        let rules = preferences.machines.needed.terms.flatMap(\.rules).map(\.words)
        unit.many(
            "X-Martlet/MachineMetadata", &template.pod.labels, write: \.word,
            read: { Affinity.isPlain($0) ? Pair($0) : nil }, passing: rules)
        unit.derived("X-Martlet/Prefer", preferences.machines.preferences(["In", "Gt", "Lt"]))
        unit.derived("X-Martlet/Avoid", preferences.machines.preferences(["NotIn"]))
        // Neighbours of its own kind.
        let isAlone = !preferences.apart.needed.isEmpty
        unit.derived("X-Martlet/Conflicts", isAlone ? [names.everyInstance] : [])
        self.template = template
    }

    /// What a manifest wants that has no counterpart is refused here; see `MappingCoder`.
    func checkPlace(_ coder: inout MappingCoder, _ line: Int) {
        let pod = template.pod
        let own = podMeta.labels
        for pair in pod.labels where !Affinity.isPlain(pair.word) || pair.value.isEmpty {
            coder.reject(
                "invalid label '\(pair.word)' in 'nodeSelector': expected a value without "
                    + "spaces or special characters", line)
        }
        for rule in pod.affinity.machines.all {
            let isNumber = rule.comparison == "Gt" || rule.comparison == "Lt"
            if rule.values.isEmpty || (isNumber && rule.values.count != 1)
                || !rule.values.allSatisfy({
                    !$0.isEmpty && Affinity.isPlain("\(rule.label)=\($0)")
                })
            {
                coder.reject(
                    "invalid expression for '\(rule.label)' in 'nodeAffinity': expected "
                        + "values without spaces or special characters, and exactly one for 'Gt' "
                        + "and 'Lt'",
                    line)
            }
        }
        let together = pod.affinity.together
        if together != Affinity.Neighbours() {
            coder.reject(
                "'podAffinity' is not supported: use MachineOf= in the unit's [X-Martlet] section",
                line
            )
        }
        let apart = pod.affinity.apart
        let neighbours = apart.needed + apart.preferred.map(\.neighbour)
        for neighbour in neighbours {
            if !neighbour.isOwn(own) {
                coder.reject(
                    "'podAntiAffinity' must select the template's own labels, with the "
                        + "'topologyKey' '\(Workload.host)'",
                    line)
            }
        }
        if pod.spread.count > 1 || !pod.spread.allSatisfy({ Affinity.isPlain($0.topology + "=") })
            || pod.spread.contains(where: {
                ($0.skew ?? 1) != 1 || !$0.selector.labels.allSatisfy(own.contains)
            })
        {
            coder.reject(
                "'topologySpreadConstraints' must have one entry, with 'maxSkew: 1' and the "
                    + "template's own labels",
                line)
        }
    }
}

extension Pod {
    /// All lines of `MachineMetadata=`.
    var machines: [String] {
        labels.map(\.word) + affinity.machines.needed.terms.flatMap(\.rules).map(\.words)
    }
}

extension WorkloadNames {
    /// "shop:web@*.service"
    fileprivate var everyInstance: String { unit().split(separator: "@").joined(separator: "@*") }
}

extension Affinity {
    /// Can stand in a line of `MachineMetadata=`.
    static func isPlain(_ text: String) -> Bool {
        text.utf8.allSatisfy { Quoting.isPlain($0) && !"%$:,@".utf8.contains($0) }
            && text.utf8.count { $0 == UInt8(ascii: "=") } == 1
    }
}

extension Affinity.Machines {
    var all: [Affinity.Rule] { needed.terms.flatMap(\.rules) + preferred.flatMap(\.term.rules) }

    fileprivate func preferences(_ comparisons: [String]) -> [String] {
        preferred.flatMap(\.term.rules).filter { comparisons.contains($0.comparison ?? "") }.map {
            $0.comparison == "NotIn" ? $0.positive : $0.words
        }
    }
}

extension Affinity.Rule {
    /// "zone=a zone=b"; alternatives stand in one line.
    fileprivate var words: String {
        let sign = ["In": "=", "NotIn": "!=", "Gt": ">", "Lt": "<"][comparison ?? "In"]!
        return values.map { label + sign + $0 }.joined(separator: " ")
    }

    fileprivate var positive: String { values.map { "\(label)=\($0)" }.joined(separator: " ") }
}

extension Affinity.Neighbour {
    /// Whether it means Pods with these labels on the same machine.
    func isOwn(_ labels: [Pair]) -> Bool {
        !selector.labels.isEmpty && selector.labels.allSatisfy(labels.contains)
            && topology == Workload.host
    }
}
