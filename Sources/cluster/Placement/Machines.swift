internal import Base
internal import UnitFiles

/// All machines that were ever heard of, and which of them have what.
struct Machines: Equatable, Sendable {
    /// Machines that are open and have these labels, kept until a machine changes.
    private struct Filter: Equatable {
        let labels: [Int]
        var hosts: [Int32] = []
        var changes = -1
    }

    private struct Label: Equatable {
        let requirement: Requirement
        var hosts = HostSet()
    }

    var hosts: [Host] = []
    var capacities: [Capacity] = []
    private(set) var hereCount = 0
    /// Those that take new units.
    private(set) var open = HostSet()
    private(set) var zonings: [Zoning] = []
    private var places: [String: Int] = [:]
    private var calls: [String: [Int32]] = [:]
    private var labels: [Label] = []
    private var labelNumbers: [Requirement: Int] = [:]
    private var filters = [Filter(labels: [])]
    private var filterNumbers: [[Int]: Int] = [[]: 0]
    private var changes = 0

    func known(_ name: String) -> Int? { places[name] }

    mutating func place(of name: String) -> Int {
        if let known = places[name] { return known }
        hosts.append(Host(name: name))
        capacities.append(Capacity())
        places[name] = hosts.count - 1
        for place in zonings.indices { zonings[place].set(hosts.count - 1, []) }
        return hosts.count - 1
    }

    mutating func set(_ host: Int, _ machine: Machine?, at now: Instant) {
        let old = hosts[host].machine
        hosts[host].machine = machine
        if let machine { hosts[host].hasNetwork = machine.hasNetwork }
        hosts[host].lost = machine == nil ? now : nil
        hereCount += (machine == nil ? 0 : 1) - (old == nil ? 0 : 1)
        changes += 1
        open.set(host, machine.map { $0.closed == nil } ?? false)
        if let machine { capacities[host].measure(machine) }
        if machine?.labels != old?.labels
            || machine?.takesSecretVariables != old?.takesSecretVariables
            || machine?.takesSecretFiles != old?.takesSecretFiles
        {
            label(host)
        }
        if machine?.calls != old?.calls {
            for word in old?.calls ?? [] { calls[word]?.removeAll { $0 == host } }
            for word in machine?.calls ?? [] { calls[word, default: []].append(Int32(host)) }
        }
    }

    private mutating func label(_ host: Int) {
        let machine = hosts[host].machine
        for place in labels.indices {
            labels[place].hosts.set(host, machine?.meets(labels[place].requirement) ?? false)
        }
        for place in zonings.indices {
            zonings[place].set(host, machine?.values(of: zonings[place].label) ?? [])
        }
    }

    mutating func called(_ word: String) -> [Int32] { calls[word] ?? [] }

    // MARK: What is asked of them

    mutating func number(of requirement: Requirement) -> Int {
        if let known = labelNumbers[requirement] { return known }
        var label = Label(requirement: requirement)
        for host in hosts.indices {
            label.hosts.set(host, hosts[host].machine?.meets(requirement) ?? false)
        }
        labels.append(label)
        labelNumbers[requirement] = labels.count - 1
        return labels.count - 1
    }

    mutating func filter(_ requirements: [Requirement]) -> Int {
        let numbers = requirements.map { number(of: $0) }.sorted()
        if let known = filterNumbers[numbers] { return known }
        filters.append(Filter(labels: numbers))
        filterNumbers[numbers] = filters.count - 1
        return filters.count - 1
    }

    mutating func zoning(_ label: String) -> Int {
        if let known = zonings.firstIndex(where: { $0.label == label }) { return known }
        var zoning = Zoning(label: label)
        for host in hosts.indices {
            zoning.set(host, hosts[host].machine?.values(of: label) ?? [])
        }
        zonings.append(zoning)
        return zonings.count - 1
    }

    mutating func has(_ label: Int, _ host: Int) -> Bool { labels[label].hosts.contains(host) }

    mutating func meets(_ filter: Int, _ host: Int) -> Bool {
        for label in filters[filter].labels where !has(label, host) { return false }
        return true
    }

    /// Those that take new units and pass the filter.
    mutating func candidates(_ filter: Int) -> [Int32] {
        if filters[filter].changes != changes {
            let sets = filters[filter].labels.map { labels[$0].hosts }
            filters[filter].hosts = open.members(alsoIn: sets)
            filters[filter].changes = changes
        }
        return filters[filter].hosts
    }
}
