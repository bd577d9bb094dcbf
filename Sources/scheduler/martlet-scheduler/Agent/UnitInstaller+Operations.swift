import Daemon
import Placement
import Records
import Scheduling
import SystemdBus
import UnitFiles
import Wire

/// The agent's file operations.
extension UnitInstaller {
    /// Reads what an earlier process left, and converts the files of earlier releases.
    func savedUnits(_ log: Log) throws -> [SavedUnit] {
        var units: [SavedUnit] = []
        for (name, assignment) in try savedAssignments() {
            guard let desired = assignment?.desiredUnit else {
                log.warning("ignoring the saved assignment of '\(name)': cannot read it")
                continue
            }
            var isUpgraded = try upgrade(name, desired, assignment?.confinement)
            do {
                if try containers.regenerate(name) { isUpgraded = true }
            } catch {
                log.warning("cannot generate the service '\(name)' again: \(error)")
            }
            var unit = SavedUnit(
                name, desired, installed: installed(name), wasStarted: wasStarted(name))
            unit.confinement = assignment?.confinement
            // The last process may have ended between saving the confinement and applying it.
            if unit.installed != nil, containers.isConfined(name) != (unit.confinement != nil) {
                unit.installed = ""
            }
            unit.wasTransient = wasTransient(name)
            unit.isUpgraded = isUpgraded
            units.append(unit)
        }
        return units
    }

    func perform(_ operation: FileOperation, _ options: Options) throws -> [String] {
        switch operation {
        case .install(let name, let text, let confinement):
            return try install(name, text, confinement)
        case .remove(let name): try remove(name)
        case .save(let name, let desired, let confinement):
            try saveAssignment(name, desired.map { Assignment($0, confinement) })
        case .markStarted(let name): try markStarted(name)
        case .findHostUnit(let name): return hostUnit(of: name).map { [$0] } ?? []
        case .writeSecret(let secret, let unit, let value): try writeSecret(secret, of: unit, value)
        case .findSecret(let secret, let unit):
            return try findSecret(secret, of: unit) ? [secret] : []
        case .findImage(let unit, let version):
            return containers.image(of: unit, version: version).map { [$0] } ?? []
        case .saveImage(let image, let unit, let version):
            try containers.save(image: image, of: unit, version: version)
        case .saveLedger(let new): try ledger.save(new)
        case .findVolumes(let volumes, _): return volumes.filter(ledger.exists).map(\.description)
        case .installFenceUnits: return try installFenceUnits(options)
        }
        return []
    }

    private func installFenceUnits(_ options: Options) throws(SmallFile.Fault) -> [String] {
        var changed: [String] = []
        for (name, text) in FenceUnits.templates(isUser: options.owner == .user)
        where installed(name) != text {
            try SmallFile.replace("\(options.units)/\(name)", Array(text.utf8))
            changed.append(name)
        }
        return changed
    }
}
