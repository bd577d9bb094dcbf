/// Converts Kubernetes manifests to units that run podman, and back.
///
/// - `Manifests` is the entry point: YAML to units, and units to YAML.
/// - `Import` joins workloads with their `Service`s and `Configuration`s.
/// - `Workload`, `Pod`, `Container` and their parts are a decoded manifest.
/// - `MappingCoder` reads or writes a YAML mapping, and `PodmanUnit` a unit file that runs podman. Each part
///   lists its fields once, and the same function converts in both directions.
///
/// Invariants:
/// - Exporting imported units and importing the result gives the same units.
/// - A field without which the workload would run wrongly is rejected with its name and line. One
///   without effect gets a warning, unless it is a default; see `IgnoredFields`.
/// - On export, a setting that is derived from others (such as a published port) is checked against
///   them.
///
/// Why podman rather than a directory with an unpacked image: Debian ships it, it pulls and
/// understands images, and with `--cgroups=split` and `--sdnotify=conmon` a container is an
/// ordinary service with systemd's limits, restarts and journal. An image store in Martlet itself
/// would be a reason to revisit this.
///
/// Imports: `Containers`, `YAML`, `UnitFiles`, `Base`. Never: the store, the file system, running podman.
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
        package var secrets: [Secret] = []
        /// All that is wrong, by the file's lines; with one of them there are no units.
        package var faults: [UnitFault] = []
        /// Warnings about what has no effect here.
        package var remarks: [UnitFault] = []
    }

    /// A ConfigMap or a Secret, for `martlet secret put`.
    package struct Secret: Equatable, Sendable {
        package var name: String
        package var value: [UInt8]
    }

    package static func units(from manifests: [UInt8]) -> Imported {
        Import([manifests]).results[0]
    }

    /// Converts files together, with one result for each.
    package static func units(fromFiles files: [[UInt8]]) -> [Imported] { Import(files).results }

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
        var services: [Service] = []
        for family in families(units) {
            let outcome = read(family)
            if let workload = outcome.workload {
                documents.append(MappingCoder.write(workload))
                services += workload.template.pod.services.filter { !services.contains($0) }
            } else if onHosts {
                documents += family.map { HostPod.manifest($0) }
            } else {
                exported.refused.append(Refusal(unit: family[0].name, faults: outcome.faults))
            }
        }
        let type = [YAML.Entry("apiVersion", .text("v1")), YAML.Entry("kind", .text("Service"))]
        documents += services.map { .map(type + (MappingCoder.write($0).entries ?? [])) }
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
