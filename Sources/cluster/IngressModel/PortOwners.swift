internal import Base
package import ClusterModel
internal import NetworkModel
internal import UnitFiles
package import Wire

/// The namespace of each public port. A domain leads to several machines, so a client cannot choose
/// between two namespaces that have one port on different machines.
package struct PortOwners {
    /// Two namespaces that have the same port, which an earlier release allowed.
    package struct Sharing: Equatable {
        /// It is never empty, but `other` may be.
        package let project: String
        package let other: String
        /// A sentence that follows the project's name.
        package let text: String
    }

    /// What the view must have, of all namespaces.
    package static let kinds: [RecordKind] = [.units, .rollingUpdates, .projects, .confinements]

    private let view: ClusterView
    /// Those of the stored units, of the files that a rollback would return to, and of the deployments
    /// that have been granted theirs.
    private var held: [PublicPort] = []

    package init(_ view: ClusterView) {
        self.view = view
        var files = view.desiredStates.map { unit, desired in
            var previous = desired
            previous.text = view.unfinishedUpdate(of: unit)?.before ?? ""
            return (unit: unit, versions: [desired, previous])
        }
        for (project, record) in view.projects
        where record.isChangingUnits {
            files += view.files(ofProject: project, \.before)
            guard record.phase == .deploying, record.hasWrittenUnits else { continue }
            files += view.files(ofProject: project, \.wanted)
        }
        held = PortOwners.ports(of: files, view)
    }

    /// A confined project has no claim to a port that root has not granted.
    static func ports(
        of files: [(unit: String, versions: [DesiredUnitRecord])], _ view: ClusterView
    )
        -> [PublicPort]
    {
        let all = files.sorted { $0.unit < $1.unit }.flatMap { unit, versions in
            versions.flatMap { PublicPort.all(of: unit, $0) }
        }
        return all.filter { port in
            guard view.confinements[port.namespace] != nil,
                let range = try? PortRange(port.text(sharedWith: port))
            else { return true }
            return ConfinedProjects(view).permits(port: range, in: port.namespace)
        }
    }

    mutating func grant(_ ports: [PublicPort]) { held += ports }

    /// Why a change cannot have these ports; nil if it can. It replaces the files of the units
    /// `changed`, and `services` are those of its deployment. A namespace that has a port already must
    /// stay able to change, even if another has it too.
    package func refusal(
        of ports: [PublicPort], changed: Set<String> = [], services: [ProjectService]
    ) -> String? {
        var wanted = ports
        for index in wanted.indices { wanted[index].isWanted = true }
        let clashes = PublicPort.clashes(among: held.filter { !changed.contains($0.unit) } + wanted)
        for (port, rival) in clashes.flatMap({ [$0, ($0.1, $0.0)] })
        where port.isWanted && !holds(port, sharedWith: rival) {
            let service = services.first { $0.unit == port.unit }?.name
            let subject = service.map { "service '\($0)'" } ?? "'\(port.unit)'"
            let key = service != nil ? "'ports'" : port.isOfIngress ? "IngressPort=" : "its file"
            return "\(subject) cannot have the port \(port.text(sharedWith: rival)): it belongs to "
                + "\(title(of: rival)), and a public port leads to one project in the whole cluster. "
                + "Choose another in \(key), or remove it there first"
        }
        return nil
    }

    private func holds(_ port: PublicPort, sharedWith rival: PublicPort) -> Bool {
        let own = held.filter {
            $0.namespace == port.namespace && $0.isUDP == port.isUDP
                && [nil, port.address].contains($0.address)
        }
        let shared = port.numbers.clamped(to: rival.numbers)
        var missing = Int(shared.lowerBound)
        for numbers in own.map(\.numbers).sorted(by: { $0.lowerBound < $1.lowerBound })
        where Int(numbers.lowerBound) <= missing {
            missing = max(missing, Int(numbers.upperBound) + 1)
        }
        return missing > Int(shared.upperBound)
    }

    private func title(of port: PublicPort) -> String {
        let service = view.projects[port.namespace]?.services.first { $0.unit == port.unit }
        return service.map { "service '\($0.name)' of project '\(port.namespace)'" }
            ?? "the unit '\(port.unit)'"
    }

    /// The lowest port of each pair of namespaces. Of two ports of the ingress, one is refused instead.
    package static func sharings(in view: ClusterView) -> [Sharing] {
        guard Set(view.desiredStates.keys.map { ServiceID.namespace(of: $0) }).count > 1 else {
            return []
        }
        let owners = PortOwners(view)
        var pairs: Set<[String]> = []
        return PublicPort.clashes(among: owners.held).compactMap { one, two in
            let (port, other) = one.namespace > two.namespace ? (one, two) : (two, one)
            guard !port.isOfIngress || !other.isOfIngress,
                pairs.insert([port.namespace, other.namespace]).inserted
            else { return nil }
            return Sharing(
                project: port.namespace, other: other.namespace,
                text: "shares the public port \(port.text(sharedWith: other)) with "
                    + "\(owners.title(of: other)), so a client may reach either. "
                    + "Give one of them another port")
        }
    }
}
