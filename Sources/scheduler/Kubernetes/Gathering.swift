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
        var head = Paper(["run"])
        var kind: String? = self.kind.rawValue
        head.kept("Kind", &kind)
        own.exchangeHead(&head, names)
        let pod = own.template.pod
        guard pod.isSingle else { return own.severalFiles(head, names) }
        var container = pod.containers[0]
        own.exchangeSingle(&head, &container, names)
        return [(names.unit(), head.text)]
    }

    /// The Pod's unit is its container's, too.
    private mutating func exchangeSingle(
        _ paper: inout Paper, _ container: inout Container, _ names: Names
    ) {
        paper.exchangeService(names, nil, endsByItself: endsByItself)
        paper.derived("Service/Restart", [template.pod.systemdRestart])
        if !endsByItself { paper.plumbing("Service/TimeoutStartSec", "15min") }
        paper.derived("Service/TimeoutStopSec", ["\(template.pod.patience + 10)"])
        let isUsual = paper.isReading || container.name == names.name
        var called = isUsual ? nil : container.name
        paper.kept("Container", &called)
        if paper.isReading { container.name = called ?? names.name }
        let scene = scene(names, nil)
        container.exchange(&paper, scene)
        if paper.isReading { template.pod.containers = [container] }
        template.pod.exchangeTail(
            &paper, names, container.mounts.compactMap { $0.preparation(names, scene.pod) })
        deriveStay(&paper, names)
    }

    /// The Pod as its containers see it: with the volumes that a StatefulSet claims for each.
    private func scene(_ names: Names, _ part: String?) -> Container.Scene {
        var pod = template.pod
        for claim in kind == .stateful ? stateful.claims : [] {
            var volume = Volume()
            volume.name = claim.meta.name ?? ""
            volume.claimed = Volume.Claimed()
            volume.claimed?.claim = "\(volume.name)-\(names.name)-%i"
            pod.volumes.append(volume)
        }
        return Container.Scene(names: names, part: part, pod: pod)
    }

    // MARK: Several containers

    private func severalFiles(_ head: Paper, _ names: Names) -> [File] {
        var head = head
        exchangeHolder(&head, names)
        let pod = template.pod
        var files = [(names.unit(), head.text)]
        for (place, container) in (pod.first + pod.containers).enumerated() {
            var paper = Paper(["run"])
            var container = container
            exchangeMember(&paper, &container, place, names)
            files.append((names.unit(container.name), paper.text))
        }
        return files
    }

    /// It does nothing but be there: with this machine's own files, and its own network.
    private func exchangeHolder(_ paper: inout Paper, _ names: Names) {
        // It is killed, as it does not listen.
        paper.plumbing("Service/SuccessExitStatus", "137")
        paper.exchangeService(names, nil, endsByItself: false)
        paper.plumbing("--rootfs", "")
        paper.plumbing("--stop-signal", "KILL")
        paper.plumbing("Service/ExecStop", "\(Podman.path) rm --force --ignore \(names.podman())")
        paper.plumbing("Service/Restart", "always")
        paper.operands = ["/:O", "/usr/bin/sleep", "infinity"]
        template.pod.exchangeTail(&paper, names)
        deriveStay(&paper, names)
    }

    /// What a claimed volume holds is on one machine only.
    private func deriveStay(_ paper: inout Paper, _ names: Names) {
        let isBound = scene(names, nil).pod.volumes.contains { $0.claimed != nil }
        paper.derived("X-Martlet/Sticky", isBound ? ["yes"] : [])
    }

    private func exchangeMember(
        _ paper: inout Paper, _ container: inout Container, _ place: Int, _ names: Names
    ) {
        let pod = template.pod
        var order: Int? = place
        paper.kept("Place", &order)
        var isFirst: Bool? = !paper.isReading && place < pod.first.count ? true : nil
        paper.kept("Init", &isFirst)
        let before = pod.first.prefix(place).map { names.sibling($0.name) }
        deriveBonds(&paper, before, names)
        let ends = isFirst == true
        paper.exchangeService(names, container.name, endsByItself: ends)
        if ends || paper.isReading { paper.plumbing("Service/RemainAfterExit", "yes") }
        paper.derived("Service/Restart", [ends ? "on-failure" : pod.systemdRestart])
        paper.plumbing("Service/TimeoutStartSec", ends ? "infinity" : "15min")
        paper.derived("Service/TimeoutStopSec", ["\(pod.patience + 10)"])
        paper.derived("--stop-timeout", ["\(pod.patience)"])
        let scene = scene(names, container.name)
        container.exchange(&paper, scene)
        paper.derived(
            "Service/ExecStartPre", container.mounts.compactMap { $0.preparation(names, scene.pod) }
        )
    }

    /// What ties a container to its Pod: the machine, the network, and who begins first.
    private func deriveBonds(_ paper: inout Paper, _ before: [String], _ names: Names) {
        let pod = template.pod
        let holder = names.sibling()
        paper.derived("Unit/BindsTo", [holder])
        paper.derived("Unit/Requires", before.isEmpty ? [] : [before.joined(separator: " ")])
        paper.derived("Unit/After", [([holder] + before).joined(separator: " ")])
        for flag in ["--network", "--ipc", "--uts"] {
            paper.derived(flag, ["container:\(names.podman())"])
        }
        let isShared = pod.sharesProcesses == true
        paper.derived(
            "--pid",
            pod.hasHostProcesses == true
                ? ["host"] : isShared ? ["container:\(names.podman())"] : [])
        paper.derived("X-Martlet/Namespace", names.namespace.map { [$0] } ?? [])
        paper.derived("X-Martlet/Count", names.isSet ? ["\(replicas)"] : [])
        // What is everywhere follows nobody: it goes by the same labels.
        let isEverywhere = kind == .daemon
        paper.derived("X-Martlet/MachineOf", isEverywhere ? [] : [holder])
        paper.derived("X-Martlet/Global", isEverywhere ? ["yes"] : [])
        paper.derived("X-Martlet/MachineMetadata", isEverywhere ? pod.machines : [])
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
    fileprivate var patience: Int { grace ?? Pod.usualGrace }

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
        var names: Names
        var head: UnitFile
        var demand: Demand
        var members: [(container: String, file: UnitFile)] = []
    }

    /// Nil when its program is not podman; else with all that has no counterpart.
    static func read(_ group: Group) -> (workload: Workload, faults: [UnitFault])? {
        guard var head = Paper(group.head), head.verb == ["run"] else { return nil }
        var own = Workload()
        var kind: String?
        head.kept("Kind", &kind)
        own.meta.name = group.names.name
        own.meta.namespace = group.names.namespace
        let publications = head.values("--publish")
        if let kind {
            guard let found = Kind(rawValue: kind) else { return nil }
            own.kind = found
        } else {
            own.adopt(&head, group.demand, group.names)
            head.plumbing("--publish")
        }
        own.exchangeHead(&head, group.names)
        var faults: [UnitFault] = []
        if group.members.isEmpty {
            var container = Container()
            if kind == nil { container.adopt(publications, group.demand, own.template.pod) }
            own.exchangeSingle(&head, &container, group.names)
        } else {
            faults = own.readMembers(group)
            own.exchangeHolder(&head, group.names)
        }
        head.refuseTheRest()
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
            guard var paper = Paper(file) else {
                faults.append(UnitFault("container '\(name)' is not run by podman"))
                continue
            }
            var container = Container()
            container.name = name
            exchangeMember(&paper, &container, place, group.names)
            paper.refuseTheRest()
            faults += paper.faults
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
