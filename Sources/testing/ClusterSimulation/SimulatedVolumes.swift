import Base
import ClusterModel
import Records
import Simulation
import UnitFiles
import Volumes
import Wire

/// Gives some units data, abandons volumes as an operator would, and installs machines again. It checks
/// on the machines that no unit ever starts away from its data.
final class SimulatedVolumes {
    /// The data of a volume. Each instance of a template has its own.
    private struct Data: Hashable {
        var volume: UnitVolume
        var instance: UnitName?

        init(_ volume: UnitVolume, of unit: UnitName) {
            self.volume = volume
            instance = unit.template == nil ? nil : unit
        }
    }

    private unowned let world: World
    private var generator: SeededGenerator
    private let isEnabled: Bool
    /// The ID of the machine on which a unit first ran with the data.
    private var homes: [Data: String] = [:]
    /// The IDs of machines whose copy was abandoned. They may start the unit until they learn of it.
    private var abandoned: [Data: Set<String>] = [:]
    /// The volumes whose records a restore has lost or brought back.
    private var forgotten: Set<UnitVolume> = []

    init(_ world: World, _ generator: SeededGenerator) {
        self.world = world
        self.generator = generator
        isEnabled = self.generator.coin() && world.scenario.hasUsers
    }

    // MARK: Unit files

    private enum Role { case own, shared, sticky, cache }

    /// What a unit does with data depends on its name alone, so that it lasts over new files.
    private func role(of unit: String) -> Role? {
        guard isEnabled else { return nil }
        let roles: [Role?] = [nil, .own, nil, .shared, .own, nil, .sticky, nil, .cache, nil, nil]
        return roles[Int(unit.dropFirst().prefix(while: \.isNumber))! % roles.count]
    }

    /// Adds the unit's volumes to a new file. A few files leave them out.
    func decorate(_ text: String, of unit: String) -> String {
        guard let role = role(of: unit), !text.contains("# data") else { return text }
        let stem = unit.prefix { $0 != "@" && $0 != "." }
        let isTemplate = unit.contains("@")
        let lines =
            switch role {
            case .sticky: "Sticky=yes"
            case .cache: "Ephemeral=yes\n[Service]\nStateDirectory=cache"
            case _ where generator.once(in: 8) || text.contains("Global=yes"): ""
            case .shared where !isTemplate: "[Service]\nStateDirectory=shared"
            case .own, .shared: "[Service]\nStateDirectory=\(stem)\(role == .own ? "" : "-%i")"
            }
        return text + "# data\n" + lines + "\n"
    }

    /// Whether data may hold the unit: its own, or that of a unit that `MachineOf=` ties to it.
    func mayHold(_ unit: UnitName, _ texts: [String?]) -> Bool {
        guard isEnabled else { return false }
        let role = role(of: unit.description)
        return (role != nil && role != .cache) || unit.description == "u1.service"
            || texts.contains { $0?.contains("MachineOf=") == true }
    }

    // MARK: The invariant

    /// Called when systemd starts a unit's process.
    func willRun(_ unit: String, _ text: String, on node: Node) {
        if world.transfer != nil { world.database.open(on: node) }
        guard isEnabled, let name = try? UnitName(unit), let spec = world.unitSpec(text, of: name)
        else { return }
        let volumes = spec.volumes.map { $0.resolved(for: name) }
        node.create(volumes)
        guard spec.keepsData else { return }
        for volume in volumes.isEmpty ? [UnitVolume(.sticky, unit)] : volumes
        where !forgotten.contains(volume) {
            let data = Data(volume, of: name)
            guard abandoned[data]?.contains(node.record.id) != true else { continue }
            world.count(\.startsWithData)
            if let home = homes[data], home != node.record.id {
                return world.fail(
                    "'\(unit)' starts on \(node.name), but its \(volume) is on \(home)")
            }
            homes[data] = node.record.id
        }
    }

    /// A sticky unit that was made global has no machine of its own, and may get another.
    func willSubmit(_ text: String, of unit: String) {
        guard role(of: unit) == .sticky, text.contains("Global=yes") else { return }
        let name = try! UnitName(unit)
        for member in name.isTemplate ? (1...8).map(name.instance) : [name] {
            forgotten.insert(UnitVolume(.sticky, member.description))
        }
    }

    func willRestore(_ backup: SimulatedStore) {
        let (now, then) = (world.store.volumeRecords, backup.volumeRecords)
        let differing = now.filter { !then.contains($0) } + then.filter { !now.contains($0) }
        forgotten.formUnion(differing.compactMap(\.volume))
    }

    // MARK: Operators

    func begin() {
        guard isEnabled else { return }
        world.after(generator.around(.seconds(15))) { [unowned self] in
            guard !world.isHealed else { return }
            if generator.once(in: 4) {
                generator.pick(world.nodes).reinstall(after: generator.around(.seconds(10)))
            } else if world.store.unavailableSince == nil {
                abandon()
            }
            begin()
        }
    }

    private func values<Message: WireMessage>(under prefix: [UInt8]) -> [String: Message] {
        Dictionary(
            uniqueKeysWithValues: world.store.range(prefix).map {
                (
                    String(decoding: $0.key.dropFirst(prefix.count), as: UTF8.self),
                    LeaderView.read($0.value)!
                )
            })
    }

    private func abandon() {
        let records = world.store.volumeRecords
        let current = records.filter { !$0.abandoned }
        guard !current.isEmpty else { return }
        let record = generator.pick(current)
        let replacement = generator.once(in: 3) ? generator.pick(world.nodes).name : nil
        let desiredUnits: [String: DesiredUnitRecord] = values(under: SystemKeys.units)
        guard
            let change = try? Abandonment(
                .init(record.name, machine: record.machine, replacement: replacement),
                records: records, machines: values(under: SystemKeys.machines),
                files: desiredUnits.mapValues(\.text))
        else { return }
        world.note(
            "user: abandon \(change.lost.map { "\($0.name) of \($0.unit)" }) on \(record.machine), "
                + "use \(replacement ?? "none")")
        world.count(\.abandonments)
        for new in change.puts {
            let data = Data(new.volume!, of: try! UnitName(new.unit))
            if new.abandoned { abandoned[data, default: []].insert(new.machineID) }
            homes[data] = new.abandoned ? nil : new.machineID
        }
        _ = world.store.commit(
            change.puts.map { .put($0.key, $0.encoded) } + change.deletions.map { .delete($0.key) })
        world.storeChanged()
    }
}
