internal import UnitFiles

/// A workload as the units that it is.
///
/// One container is one unit. Several are one unit that holds their network, and one for each, which follow it
/// to its machine, start after it and end with it.
extension Workload {
    typealias File = (name: String, text: String)

    func files() -> [File] {
        var own = self
        let names = names
        var head = PodmanUnit(["run"])
        var kind: String? = self.kind.rawValue
        head.preserved("Kind", &kind)
        own.exchangeHead(&head, names)
        let pod = own.template.pod
        guard pod.isSingle else { return own.severalFiles(head, names) }
        var container = pod.containers[0]
        own.exchangeSingle(&head, &container, names)
        return [(names.unit(), head.text)]
    }

    /// The Pod's unit is its container's, too.
    private mutating func exchangeSingle(
        _ unit: inout PodmanUnit, _ container: inout Container, _ names: WorkloadNames
    ) {
        unit.exchangeService(names, nil, endsByItself: endsByItself)
        unit.derived("Service/Restart", [template.pod.systemdRestart])
        if !endsByItself { unit.integration("Service/TimeoutStartSec", "15min") }
        unit.derived("Service/TimeoutStopSec", ["\(template.pod.stopTimeout + 10)"])
        let isUsual = unit.isReading || container.name == names.name
        var called = isUsual ? nil : container.name
        unit.preserved("Container", &called)
        if unit.isReading { container.name = called ?? names.name }
        let context = podContext(names, nil)
        container.exchange(&unit, context)
        if unit.isReading { template.pod.containers = [container] }
        template.pod.derivePorts(&unit, names)
        context.pod.deriveFiles(&unit, names, container)
        deriveStay(&unit, names)
    }

    /// The Pod as its containers see it: with the volumes that a StatefulSet claims for each.
    private func podContext(_ names: WorkloadNames, _ part: String?) -> Container.PodContext {
        var pod = template.pod
        for claim in kind == .stateful ? stateful.claims : [] {
            var volume = Volume()
            volume.name = claim.meta.name ?? ""
            volume.claimed = Volume.Claimed()
            volume.claimed?.claim = "\(volume.name)-\(names.name)-%i"
            pod.volumes.append(volume)
        }
        return Container.PodContext(names: names, part: part, pod: pod)
    }

    // MARK: Several containers

    private func severalFiles(_ head: PodmanUnit, _ names: WorkloadNames) -> [File] {
        var head = head
        exchangeHolder(&head, names)
        let pod = template.pod
        var files = [(names.unit(), head.text)]
        for (place, container) in (pod.first + pod.containers).enumerated() {
            var unit = PodmanUnit(["run"])
            var container = container
            exchangeMember(&unit, &container, place, names)
            files.append((names.unit(container.name), unit.text))
        }
        return files
    }

    /// It does nothing but be there: with this machine's own files, and its own network.
    private func exchangeHolder(_ unit: inout PodmanUnit, _ names: WorkloadNames) {
        // It is killed, as it does not listen.
        unit.integration("Service/SuccessExitStatus", "137")
        unit.exchangeService(names, nil, endsByItself: false)
        unit.integration("--rootfs", "")
        unit.integration("--stop-signal", "KILL")
        unit.integration("Service/ExecStop", "\(Podman.path) rm --force --ignore \(names.podman())")
        unit.integration("Service/Restart", "always")
        unit.operands = ["/:O", "/usr/bin/sleep", "infinity"]
        template.pod.derivePorts(&unit, names)
        template.pod.deriveFiles(&unit, names, nil)
        deriveStay(&unit, names)
    }

    /// What a claimed volume holds is on one machine only.
    private func deriveStay(_ unit: inout PodmanUnit, _ names: WorkloadNames) {
        let isBound = podContext(names, nil).pod.volumes.contains { $0.claimed != nil }
        unit.derived("X-Martlet/Sticky", isBound ? ["yes"] : [])
    }

    private func exchangeMember(
        _ unit: inout PodmanUnit, _ container: inout Container, _ place: Int, _ names: WorkloadNames
    ) {
        let pod = template.pod
        var order: Int? = place
        unit.preserved("Place", &order)
        var isFirst: Bool? = !unit.isReading && place < pod.first.count ? true : nil
        unit.preserved("Init", &isFirst)
        let before = pod.first.prefix(place).map { names.sibling($0.name) }
        deriveBonds(&unit, before, names)
        let ends = isFirst == true
        unit.exchangeService(names, container.name, endsByItself: ends)
        if ends || unit.isReading { unit.integration("Service/RemainAfterExit", "yes") }
        unit.derived("Service/Restart", [ends ? "on-failure" : pod.systemdRestart])
        unit.integration("Service/TimeoutStartSec", ends ? "infinity" : "15min")
        unit.derived("Service/TimeoutStopSec", ["\(pod.stopTimeout + 10)"])
        unit.derived("--stop-timeout", ["\(pod.stopTimeout)"])
        let context = podContext(names, container.name)
        container.exchange(&unit, context)
        context.pod.deriveFiles(&unit, names, container, part: container.name)
    }

    /// What ties a container to its Pod: the machine, the network, and who begins first.
    private func deriveBonds(_ unit: inout PodmanUnit, _ before: [String], _ names: WorkloadNames) {
        let pod = template.pod
        let holder = names.sibling()
        unit.derived("Unit/BindsTo", [holder])
        unit.derived("Unit/Requires", before.isEmpty ? [] : [before.joined(separator: " ")])
        unit.derived("Unit/After", [([holder] + before).joined(separator: " ")])
        for flag in ["--network", "--ipc", "--uts"] {
            unit.derived(flag, ["container:\(names.podman())"])
        }
        let isShared = pod.sharesProcesses == true
        unit.derived(
            "--pid",
            pod.hasHostProcesses == true
                ? ["host"] : isShared ? ["container:\(names.podman())"] : [])
        unit.derived("X-Martlet/Namespace", names.namespace.map { [$0] } ?? [])
        unit.derived("X-Martlet/Count", names.isTemplate ? ["\(replicas)"] : [])
        // What is everywhere follows nobody: it goes by the same labels.
        let isEverywhere = kind == .daemon
        unit.derived("X-Martlet/MachineOf", isEverywhere ? [] : [holder])
        unit.derived("X-Martlet/Global", isEverywhere ? ["yes"] : [])
        unit.derived("X-Martlet/MachineMetadata", isEverywhere ? pod.machines : [])
    }

    private var replicas: Int {
        switch kind {
        case .deployment: deployment.replicas ?? 1
        case .stateful: stateful.replicas ?? 1
        case .pod, .daemon, .job, .cron: 1
        }
    }
}

extension Pod {
    fileprivate var stopTimeout: Int { grace ?? Pod.usualGrace }

    /// What systemd does when a container has ended.
    fileprivate var systemdRestart: String {
        switch restart {
        case "Never": "no"
        case "OnFailure": "on-failure"
        default: "always"
        }
    }
}

// MARK: Back

extension Workload {
    /// The unit of a Pod, and those of its containers.
    struct Group {
        var names: WorkloadNames
        var head: UnitFile
        var unitSpec: UnitSpec
        var members: [(container: String, file: UnitFile)] = []
    }

    /// Nil when its program is not podman; else with all that has no counterpart.
    static func read(_ group: Group) -> (workload: Workload, faults: [UnitFault])? {
        guard var head = PodmanUnit(group.head), head.verb == ["run"] else { return nil }
        var own = Workload()
        var kind: String?
        head.preserved("Kind", &kind)
        own.meta.name = group.names.name
        own.meta.namespace = group.names.namespace
        let publications = head.values("--publish")
        if let kind {
            guard let found = Kind(rawValue: kind) else { return nil }
            own.kind = found
        } else {
            own.adopt(&head, group.unitSpec, group.names)
            head.integration("--publish")
        }
        own.exchangeHead(&head, group.names)
        var faults: [UnitFault] = []
        if group.members.isEmpty {
            var container = Container()
            if kind == nil { container.adopt(publications, group.unitSpec, own.template.pod) }
            own.exchangeSingle(&head, &container, group.names)
        } else {
            faults = own.readMembers(group)
            own.exchangeHolder(&head, group.names)
        }
        head.rejectUnused()
        return (own, head.faults + faults)
    }

    private mutating func readMembers(_ group: Group) -> [UnitFault] {
        var faults: [UnitFault] = []
        let members = group.members.map { member in
            (
                member.container, member.file,
                Int(member.file.value("X-Kubernetes", "Place") ?? "") ?? 0
            )
        }.sorted { ($0.2, $0.0) < ($1.2, $1.0) }
        for (name, file, place) in members {
            guard var unit = PodmanUnit(file) else {
                faults.append(UnitFault("container '\(name)' is not run by podman"))
                continue
            }
            var container = Container()
            container.name = name
            exchangeMember(&unit, &container, place, group.names)
            unit.rejectUnused()
            faults += unit.faults
            var template = template
            if file.value("X-Kubernetes", "Init") == "true" {
                template.pod.first.append(container)
            } else {
                template.pod.containers.append(container)
            }
            self.template = template
        }
        return faults
    }
}
