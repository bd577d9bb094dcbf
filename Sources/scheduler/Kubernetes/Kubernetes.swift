/// Converts Kubernetes manifests to units that run podman, and back.
///
/// - `Manifests` is the entry point: YAML to units, and units to YAML.
/// - `Workload`, `Pod`, `Container` and their parts are a decoded manifest.
/// - `MappingCoder` reads or writes a YAML mapping, and `PodmanUnit` a unit file that runs podman. Each part
///   lists its fields once, and the same function converts in both directions.
///
/// Invariants:
/// - Importing a manifest and exporting the units gives the same manifest. The same holds for the
///   round trip that starts with imported units.
/// - An unsupported field is rejected with its name and line. A field without effect is preserved,
///   with a warning.
/// - On export, a setting that is derived from others (such as a published port) is checked against
///   them.
///
/// Why podman rather than a directory with an unpacked image: Debian ships it, it pulls and
/// understands images, and with `--cgroups=split` and `--sdnotify=conmon` a container is an
/// ordinary service with systemd's limits, restarts and journal. An image store in Martlet itself
/// would be a reason to revisit this.
///
/// Imports: `YAML`, `UnitFiles`, `Base`. Never: the store, the file system, running podman.
internal import Base
package import UnitFiles
internal import YAML

package enum Manifests {
    package struct Unit: Equatable, Sendable {
        package var name: UnitName
        package var text: String

        package init(_ name: UnitName, _ text: String) {
            self.name = name
            self.text = text
        }
    }

    /// What became of a file of manifests.
    package struct Imported: Equatable, Sendable {
        package var units: [Unit] = []
        /// All that is wrong, by the file's lines; with one of them there are no units.
        package var faults: [UnitFault] = []
        /// What is kept for the way back, and does nothing here.
        package var remarks: [UnitFault] = []
    }

    package static func units(from manifests: [UInt8]) -> Imported {
        var imported = Imported()
        let text: [UInt8]
        do throws(TextFile.Fault) {
            text = try TextFile.decode(manifests)
        } catch {
            imported.faults = [UnitFault(error.description)]
            return imported
        }
        do throws(YAML.Fault) {
            let documents = try YAML.documents(text).flatMap(Manifests.items)
            if documents.isEmpty { imported.faults = [UnitFault("the file contains no manifests")] }
            if documents.count > Limits.manifests {
                imported.faults = [
                    UnitFault("the file contains more than \(Limits.manifests) manifests")
                ]
            }
            for document in documents.prefix(Limits.manifests) { imported.take(document) }
        } catch {
            imported.faults = [UnitFault(error.message, line: error.line)]
        }
        if !imported.faults.isEmpty { imported.units = [] }
        imported.faults = Array(imported.faults.prefix(Limits.faults))
        return imported
    }

    /// A list of manifests is as good as several documents.
    private static func items(_ document: YAML) -> [YAML] {
        guard document["kind"].flatMap({ String($0) }) == "List",
            case .list(let items)? = document["items"]?.content
        else { return [document] }
        return items
    }

    // MARK: Back

    package struct Exported: Equatable, Sendable {
        package var manifests: [UInt8] = []
        /// What Kubernetes has no word for, by unit. They are not in the manifests.
        package var refused: [Refusal] = []
    }

    package struct Refusal: Equatable, Sendable {
        package var unit: UnitName
        package var faults: [UnitFault]
    }

    /// `onHosts`: units that have no counterpart become Pods that run them by the systemd of their node.
    package static func manifests(of units: [Unit], onHosts: Bool = false) -> Exported {
        var exported = Exported()
        var documents: [YAML] = []
        for family in families(units) {
            let outcome = read(family)
            if let workload = outcome.workload {
                documents.append(MappingCoder.write(workload))
            } else if onHosts {
                documents += family.map { HostPod.manifest($0) }
            } else {
                exported.refused.append(Refusal(unit: family[0].name, faults: outcome.faults))
            }
        }
        exported.manifests = YAML.file(documents)
        return exported
    }

    /// Units of one Pod together, in the order of their names.
    private static func families(_ units: [Unit]) -> [[Unit]] {
        var families: [[Unit]] = []
        for unit in units.sorted(by: { ($0.name.prefix, $0.name) < ($1.name.prefix, $1.name) }) {
            let (names, container) = WorkloadNames.read(unit.name)
            let place = container == nil ? nil : families.firstIndex { isHead($0[0], names) }
            if let place { families[place].append(unit) } else { families.append([unit]) }
        }
        return families
    }

    private static func isHead(_ unit: Unit, _ names: WorkloadNames) -> Bool {
        let own = WorkloadNames.read(unit.name)
        return own.container == nil && own.names == names
    }

    private static func read(_ family: [Unit]) -> (workload: Workload?, faults: [UnitFault]) {
        let head = UnitFile(family[0].text)
        guard head.faults.isEmpty else { return (nil, head.faults) }
        if let template = family[0].name.template {
            return (
                nil,
                [UnitFault("the unit is an instance of a template: export '\(template)' instead")]
            )
        }
        let (names, part) = WorkloadNames.read(family[0].name)
        guard Name.isSound(names.name), part == nil else {
            return (
                nil,
                [
                    UnitFault(
                        "the name is not valid in Kubernetes: use lower-case letters, digits, '-' and '.'"
                    )
                ]
            )
        }
        var faults: [UnitFault] = []
        let unitSpec = UnitSpec(head, of: family[0].name, &faults)
        guard faults.isEmpty else { return (nil, faults) }
        var group = Workload.Group(names: names, head: head, unitSpec: unitSpec)
        group.members = family.dropFirst().map {
            (WorkloadNames.read($0.name).container!, UnitFile($0.text))
        }
        guard family[0].name.kind == "service", let found = Workload.read(group) else {
            return (nil, [UnitFault("the unit does not run a podman container")])
        }
        return found.faults.isEmpty ? (found.workload, []) : (nil, found.faults)
    }
}

extension Manifests.Imported {
    fileprivate mutating func take(_ document: YAML) {
        if let unit = HostPod.unit(of: document) { return add(unit, document.line) }
        let (workload, coder): (Workload, MappingCoder) = MappingCoder.read(document)
        remarks += coder.warnings
        faults += coder.faults
        guard coder.faults.isEmpty else { return }
        for (name, text) in workload.files() {
            do throws(UnitFault) {
                add(Manifests.Unit(try UnitName(name), text), document.line)
            } catch {
                faults.append(UnitFault(error.message, line: document.line))
            }
        }
    }

    private mutating func add(_ unit: Manifests.Unit, _ line: Int) {
        var found: [UnitFault] = []
        _ = UnitSpec(UnitFile(unit.text), of: unit.name, &found)
        faults += found.map {
            UnitFault("cannot create unit '\(unit.name)': \($0.message)", line: line)
        }
        if units.contains(where: { $0.name == unit.name }) {
            faults.append(UnitFault("duplicate unit '\(unit.name)'", line: line))
        }
        units.append(unit)
    }
}
