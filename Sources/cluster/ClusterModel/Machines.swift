internal import UnitFiles
package import Wire

extension ClusterView {
    /// A machine that is offline is known by what it has left in the store.
    package var machineNames: [String] {
        var names = Set(machines.keys).union(marks.keys).union(updateRecords.keys)
        for location in locations.values.joined() { names.insert(location.machine) }
        return names.union(provisioning.keys).sorted()
    }

    /// Empty for a machine without the label.
    package func zone(of machine: String) -> String {
        machines[machine]?.labels(marked: marks[machine]).first { $0.name == "zone" }?.value ?? ""
    }

    package func units(on machine: String) -> [String] {
        locations.keys.filter { currentLocations($0).contains { $0.machine == machine } }.sorted()
    }

    /// The units that a drain must move: all on the machine except global ones, until they have stopped.
    package func toMove(from machine: String) -> [String] {
        var specs = SpecCache(self)
        let stopping = locations.filter { _, places in
            places.contains { $0.machine == machine && $0.report?.active == "deactivating" }
        }
        return Set(units(on: machine)).union(stopping.keys).sorted().filter {
            specs[$0]?.spec.isGlobal == false
        }
    }
}

extension [String: MachineRecord] {
    /// A store member belongs to the machine of its name, or else to the one that has its address.
    package func machine(ofMember name: String, at peerAddress: String) -> String {
        guard self[name] == nil else { return name }
        let hosts = filter {
            ["\($1.address):", "[\($1.address)]:"].contains(where: peerAddress.hasPrefix)
        }
        return hosts.keys.min() ?? name
    }
}

extension MachineRecord {
    /// The host at which other machines reach its daemons: that of its scheduler's port, if it has one.
    package var reachableHost: String {
        let host = listen[..<(listen.lastIndex(of: ":") ?? listen.startIndex)].filter {
            !"[]".contains($0)
        }
        return host.isEmpty || host.hasPrefix("127.") || host == "::1" || host == "localhost"
            ? address : String(host)
    }

    /// The machine's own labels, overridden by those of operators. An empty value removes a label.
    package func labels(marked mark: MachineMark?) -> [MachineLabel] {
        let marked = mark?.labels ?? []
        return labels.filter { own in !marked.contains { $0.name == own.name } }
            + marked.filter { !$0.value.isEmpty }
    }
}

extension MachineMark {
    /// Sets a label. An empty value hides the label that the machine reports itself. Returns false
    /// if the label is new and there are `Limits.labels` already.
    package mutating func setLabel(_ name: String, to value: String) -> Bool {
        let count = labels.count
        labels.removeAll { $0.name == name }
        // Removed labels are remembered, so the oldest of them makes room.
        if labels.count == count, count >= Limits.labels {
            guard let removed = labels.firstIndex(where: \.value.isEmpty) else { return false }
            labels.remove(at: removed)
        }
        labels.append(MachineLabel(name: name, value: value))
        return true
    }
}
