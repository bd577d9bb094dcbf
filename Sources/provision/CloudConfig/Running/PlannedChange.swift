/// What one run is going to do.
package struct PlannedChange: Sendable {
    package var config: CloudConfig
    package var machine: MachineFacts
    package var plan: Plan
    package var accounts: [AccountChange] = []
    /// The entries of the plan that differ from the disk.
    package var writes: [Plan.Entry] = []
    /// They undo what an earlier cloud-config wrote.
    package var removals: [Plan.Entry] = []
    package var unitsToEnable: [CloudConfig.Unit] = []
    package var unitsToDisable: [String] = []
    /// The host name, if the kernel has another one.
    package var newName: String?
    package var variables: [String: String]
    package var runsDaemons: Bool
    /// Only what a reboot undoes is written. No failure stops such a run, so that the mounts and units
    /// start even on a full disk.
    package var isRestoring = false
    /// The daemons were running, and this run has stopped them.
    package var hasStoppedDaemons = false
    package var diagnostics: [Diagnostic] = []

    package var hasErrors: Bool { diagnostics.contains { $0.kind == .error } }
    package var joinsCluster: Bool { config.cluster != nil || config.etcdCluster != nil }
    package var changedUnits: Set<String> { Set((writes + removals).compactMap(\.unit)) }

    /// The units whose files are deleted. A template stands for its instances.
    package var unitsToStop: [String] {
        removals.filter { $0.content == .absent && !$0.isNetworkFile }.compactMap { entry in
            entry.unit.flatMap {
                entry.path.hasSuffix("/system/" + $0) ? $0.replacing("@.", with: "@*.") : nil
            }
        }
    }

    /// Daemons that run under the old name, or outside the new cluster, must stop first.
    package var stopsDaemons: Bool {
        newName.map { Names.short($0) != Names.short(machine.hostName) } == true
            || joinsCluster && machine.clusterRole == nil && !machine.isInEtcdCluster
    }

    /// `isLinked` tells whether another unit already wants or requires a unit.
    package mutating func compareEnabledUnits(
        with inventory: Inventory, isLinked: (CloudConfig.Unit) -> Bool
    ) {
        let (wanted, changed) = (config.units.filter(\.isEnabled), changedUnits)
        unitsToEnable = wanted.filter { unit in
            (unit.isRuntime || !isRestoring) && (changed.contains(unit.name) || !isLinked(unit))
        }
        unitsToDisable = inventory.enabledUnits.keys.sorted().filter { name in
            !isRestoring && !wanted.contains { $0.name == name }
        }
    }
}
