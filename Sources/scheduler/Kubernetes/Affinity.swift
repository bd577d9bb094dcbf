internal import UnitFiles
internal import YAML

/// Where a Pod goes, and beside whom.
struct Affinity: ManifestPart {
    var machines = Machines()
    var together = Neighbours()
    var apart = Neighbours()

    mutating func fill(_ coder: inout MappingCoder) {
        coder.part("nodeAffinity", &machines)
        coder.part("podAffinity", &together)
        coder.part("podAntiAffinity", &apart)
    }

    struct Machines: ManifestPart {
        var needed = Terms()
        var preferred: [Preference] = []
        mutating func fill(_ coder: inout MappingCoder) {
            coder.part("requiredDuringSchedulingIgnoredDuringExecution", &needed)
            coder.parts("preferredDuringSchedulingIgnoredDuringExecution", &preferred)
        }
    }
    struct Terms: ManifestPart {
        var terms: [Term] = []
        mutating func fill(_ coder: inout MappingCoder) {
            let line = coder.line("nodeSelectorTerms")
            coder.parts("nodeSelectorTerms", &terms)
            if terms.count > 1 {
                coder.reject(
                    "multiple 'nodeSelectorTerms' are not supported: use a single term", line
                )
            }
        }
    }
    struct Term: ManifestPart {
        var rules: [Rule] = []
        mutating func fill(_ coder: inout MappingCoder) { coder.parts("matchExpressions", &rules) }
    }
    struct Preference: ManifestPart {
        var weight: Int?
        var term = Term()
        mutating func fill(_ coder: inout MappingCoder) {
            coder.one("weight", &weight)
            coder.part("preference", &term)
        }
    }
    struct Rule: ManifestPart {
        var label = ""
        var comparison: String?
        var values: [String] = []
        mutating func fill(_ coder: inout MappingCoder) {
            coder.requiredField("key", &label)
            coder.choice("operator", &comparison, ["In", "NotIn", "Gt", "Lt"])
            coder.many("values", &values)
        }
    }
    struct Neighbours: ManifestPart {
        var needed: [Neighbour] = []
        var preferred: [WeightedNeighbour] = []
        mutating func fill(_ coder: inout MappingCoder) {
            coder.parts("requiredDuringSchedulingIgnoredDuringExecution", &needed)
            coder.parts("preferredDuringSchedulingIgnoredDuringExecution", &preferred)
        }
    }
    struct WeightedNeighbour: ManifestPart {
        var weight: Int?
        var neighbour = Neighbour()
        mutating func fill(_ coder: inout MappingCoder) {
            coder.one("weight", &weight)
            coder.part("podAffinityTerm", &neighbour)
        }
    }
    struct Neighbour: ManifestPart {
        var selector = Selector()
        var topology = ""
        mutating func fill(_ coder: inout MappingCoder) {
            coder.part("labelSelector", &selector)
            coder.requiredField("topologyKey", &topology)
        }
    }
}

struct Selector: ManifestPart {
    var labels: [Pair] = []

    /// Of `matchExpressions` only those for one value are kept. A selector is used only to tell whether
    /// it means the workload's own Pods.
    mutating func fill(_ coder: inout MappingCoder) {
        coder.pairs("matchLabels", &labels)
        guard coder.isReading else { return }
        var rules: [YAML] = []
        coder.many("matchExpressions", &rules)
        for rule in rules where rule["operator"].flatMap({ String($0) }) == "In" {
            let values = (rule["values"]?.items ?? []).compactMap { String($0) }
            guard let key = rule["key"].flatMap({ String($0) }), values.count == 1,
                let pair = Pair("\(key)=\(values[0])"),
                !labels.contains(where: { $0.name == pair.name })
            else { continue }
            labels.append(pair)
        }
    }
}

struct Spread: ManifestPart {
    var skew: Int?
    var topology = ""
    var otherwise: String?
    var selector = Selector()
    mutating func fill(_ coder: inout MappingCoder) {
        coder.one("maxSkew", &skew)
        coder.requiredField("topologyKey", &topology)
        coder.choice("whenUnsatisfiable", &otherwise, ["ScheduleAnyway", "DoNotSchedule"])
        coder.part("labelSelector", &selector)
    }
}
