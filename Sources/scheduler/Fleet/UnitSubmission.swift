internal import ClusterModel
internal import ServiceRegistration
package import UnitFiles
package import Wire

/// A unit file that is about to be stored.
///
/// It is checked more strictly than the scheduler checks stored files, so that a new rule never
/// affects a unit that already runs.
package struct UnitSubmission {
    /// Why the file cannot be stored; empty if it can.
    package private(set) var faults: [UnitFault] = []
    private let text: String
    private let name: UnitName
    private let file: UnitFile
    private let spec: UnitSpec

    package init(_ desired: DesiredUnitRecord, as name: UnitName) {
        self.name = name
        text = desired.text
        file = UnitFile(text)
        spec = UnitSpec(file, of: name, &faults)
        if let fault = Quadlet(file, of: name)?.fault { faults.append(fault) }
        guard faults.isEmpty else { return }
        let count = name.isTemplate ? desired.instanceCount(spec) ?? 0 : 0
        do throws(UnitFault) {
            try UnitCost.check(
                text, spec, of: name, instances: count > 0 ? count + spec.update.surge : 1)
            if !name.isTemplate || healthSetting?.value.contains("%") != true {
                try check(spec.health)
            }
            if spec.variesByInstance, count > 0 {
                for number in [1, count] { try check(instance: name.instance(number)) }
            }
        } catch {
            faults = [error]
        }
    }

    /// The first and the last instance stand for all: `%i` is a number between theirs.
    private func check(instance: UnitName) throws(UnitFault) {
        let (resolved, faults) = spec.resolving(for: instance)
        if let fault = faults.first {
            throw UnitFault("for '\(instance)': \(fault.message)", line: fault.line)
        }
        try check(resolved.health)
    }

    private func check(_ health: HealthPolicy?) throws(UnitFault) {
        guard let health, Check(health.check) == nil else { return }
        throw UnitFault(
            "invalid health check '\(health.check)': expected tcp, dns:NAME, or "
                + "http:/PATH [STATUS] [body~TEXT], which may also use https:",
            line: healthSetting?.line ?? 0)
    }

    private var healthSetting: UnitFile.Setting? {
        file.settings.last { $0.section == "X-Martlet" && $0.key == "Health" }
    }

    /// What is allowed but probably a mistake.
    package var warnings: [UnitFault] {
        UnitWarnings.all(in: file, spec, of: name) + serviceWarnings
    }

    private var serviceWarnings: [UnitFault] {
        let sections = file.serviceSections
        // The instances of a template without Count= have names that are not known yet.
        guard !sections.isEmpty, !name.isTemplate || spec.count != nil || !sections.contains("%")
        else { return [] }
        let unit = (name.isTemplate ? name.instance(1) : name).description
        let effect = spec.usesServiceChecks ? ", and an update to this file will fail" : ""
        return ServiceSections([(unit, Array(text.utf8))], unit: unit).faults
            .prefix(UnitFiles.Limits.faults).map {
                UnitFault(
                    "\($0.message). The service will not be registered\(effect)", line: $0.line)
            }
    }
}
