internal import UnitFiles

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
    mutating func fill(_ coder: inout MappingCoder) { coder.pairs("matchLabels", &labels) }
}

struct Spread: ManifestPart {
    var skew: Int?
    var topology = ""
    var otherwise: String?
    var selector = Selector()
    mutating func fill(_ coder: inout MappingCoder) {
        coder.one("maxSkew", &skew)
        coder.requiredField("topologyKey", &topology)
        coder.choice("whenUnsatisfiable", &otherwise, ["ScheduleAnyway"])
        coder.part("labelSelector", &selector)
    }
}
