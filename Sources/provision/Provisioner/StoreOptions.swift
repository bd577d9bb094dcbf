internal import CloudConfig
internal import Join

/// The options of a member's store. They outlast a cloud-config without `martlet.cluster`, so the
/// history records which were in force with each generation, as it does for the network's settings.
extension Provisioner {
    private static let optionPrefix = "store-option = "

    package static func storeUnit(of machine: String) -> String {
        "martlet-store@\(machine).service"
    }

    /// Before the current generation is left. A run that did not finish has recorded them already.
    func recordLastingSettings() throws(Diagnostic) {
        guard !inventory.isIncomplete else { return }
        history.storeOptions[history.current] = try tree.text(Paths.joinSettings)
            .split(separator: "\n").filter { $0.hasPrefix(Provisioner.optionPrefix) }
            .map { String($0.dropFirst(Provisioner.optionPrefix.count)) }
        let network = try networkSettings()
        history.networkSettings[history.current] = network.isEmpty ? nil : network
        try records.save(history)
    }

    /// Without a record, they are those of the last text that had a cluster. Nil if that is gone,
    /// and if they are in force already.
    func storeOptions(ofGeneration number: Int) throws(Diagnostic) -> [String]? {
        guard number != history.current || inventory.isIncomplete else { return nil }
        if let recorded = history.storeOptions[number] { return recorded }
        for earlier in stride(from: number, to: 0, by: -1) {
            guard let generation = history.generations.first(where: { $0.number == earlier }),
                let text = try records.text(ofGeneration: earlier)
            else { return nil }
            guard generation.revertReason == nil else { continue }
            if let cluster = Validation.read(text).draft.cluster { return cluster.storeOptions }
        }
        return []
    }

    /// Adds the writes that give the store its options. Only a trial and its revert restart the store,
    /// because applies by hand may run on all members at once.
    func compareStoreOptions(_ change: inout PlannedChange, _ mode: Mode) throws(Diagnostic) {
        guard mode != .laterBoot, change.machine.clusterRole == .member,
            let wanted = change.config.cluster?.storeOptions ?? restoredStoreOptions,
            let options = try? StoreOption.list(wanted)
        else { return }
        if !change.joinsCluster,
            let settings = try edit(Paths.joinSettings, { Provisioner.settings($0, with: wanted) })
        {
            change.writes.append(settings)
        }
        let name = Names.short(change.machine.hostName)
        guard Names.isHostName(name),
            var config = try edit(
                "/etc/martlet/store/\(name).conf",
                { StoreConfig(file: $0) == nil ? $0 : StoreConfig.file($0, with: options) })
        else { return }
        if isTrial, change.machine.hasJoined {
            config.daemon = Provisioner.storeUnit(of: name)
        } else if isLive, mode == .manual {
            change.diagnostics.append(
                Diagnostic(.note, "the store's options have changed; they apply when it restarts"))
        }
        change.writes.append(config)
    }

    private static func settings(_ text: String, with options: [String]) -> String {
        let kept = text.split(separator: "\n").filter { !$0.hasPrefix(optionPrefix) }
        return (kept.map(String.init) + options.map { optionPrefix + $0 }).map { $0 + "\n" }
            .joined()
    }

    /// The file with another text, and with its present owner and mode. Nil if nothing changes.
    private func edit(_ path: String, _ change: (String) -> String) throws(Diagnostic)
        -> Plan.Entry?
    {
        guard var entry = try tree.entry(at: path), case .file(let old, let mode) = entry.content
        else { return nil }
        let new = Array(change(String(decoding: old, as: UTF8.self)).utf8)
        (entry.content, entry.isPermanent) = (.file(new, mode: mode), true)
        return new == old ? nil : entry
    }
}
