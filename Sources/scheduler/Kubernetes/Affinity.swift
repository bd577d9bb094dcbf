internal import UnitFiles

/// Where a Pod goes, and beside whom.
struct Affinity: Part {
    var machines = Machines()
    var together = Neighbours()
    var apart = Neighbours()

    mutating func fill(_ form: inout Form) {
        form.part("nodeAffinity", &machines)
        form.part("podAffinity", &together)
        form.part("podAntiAffinity", &apart)
    }

    struct Machines: Part {
        var needed = Terms()
        var preferred: [Preference] = []
        mutating func fill(_ form: inout Form) {
            form.part("requiredDuringSchedulingIgnoredDuringExecution", &needed)
            form.parts("preferredDuringSchedulingIgnoredDuringExecution", &preferred)
        }
    }
    struct Terms: Part {
        var terms: [Term] = []
        mutating func fill(_ form: inout Form) {
            let line = form.line("nodeSelectorTerms")
            form.parts("nodeSelectorTerms", &terms)
            if terms.count > 1 {
                form.refuse(
                    "multiple 'nodeSelectorTerms' are not supported: use a single term", line
                )
            }
        }
    }
    struct Term: Part {
        var rules: [Rule] = []
        mutating func fill(_ form: inout Form) { form.parts("matchExpressions", &rules) }
    }
    struct Preference: Part {
        var weight: Int?
        var term = Term()
        mutating func fill(_ form: inout Form) {
            form.one("weight", &weight)
            form.part("preference", &term)
        }
    }
    struct Rule: Part {
        var label = ""
        var comparison: String?
        var values: [String] = []
        mutating func fill(_ form: inout Form) {
            form.needed("key", &label)
            form.choice("operator", &comparison, ["In", "NotIn", "Gt", "Lt"])
            form.many("values", &values)
        }
    }
    struct Neighbours: Part {
        var needed: [Neighbour] = []
        var preferred: [Wish] = []
        mutating func fill(_ form: inout Form) {
            form.parts("requiredDuringSchedulingIgnoredDuringExecution", &needed)
            form.parts("preferredDuringSchedulingIgnoredDuringExecution", &preferred)
        }
    }
    struct Wish: Part {
        var weight: Int?
        var neighbour = Neighbour()
        mutating func fill(_ form: inout Form) {
            form.one("weight", &weight)
            form.part("podAffinityTerm", &neighbour)
        }
    }
    struct Neighbour: Part {
        var selector = Selector()
        var topology = ""
        mutating func fill(_ form: inout Form) {
            form.part("labelSelector", &selector)
            form.needed("topologyKey", &topology)
        }
    }
}

struct Selector: Part {
    var labels: [Pair] = []
    mutating func fill(_ form: inout Form) { form.pairs("matchLabels", &labels) }
}

struct Spread: Part {
    var skew: Int?
    var topology = ""
    var otherwise: String?
    var selector = Selector()
    mutating func fill(_ form: inout Form) {
        form.one("maxSkew", &skew)
        form.needed("topologyKey", &topology)
        form.choice("whenUnsatisfiable", &otherwise, ["ScheduleAnyway"])
        form.part("labelSelector", &selector)
    }
}
