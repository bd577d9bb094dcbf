internal import UnitFiles

/// Whether an update may run a second container of a service beside the first.
enum SecondContainer {
    case possible
    /// The two would use the same volumes, so the file must ask for it.
    case onRequest
    /// The two would need the same port, or the file keeps replicas apart.
    case needsOwnMachine
    case impossible

    /// `isWanted` applies if the file has no `order`.
    func isAllowed(by order: String?, isWanted: Bool) -> Bool {
        switch self {
        case .possible: order.map { $0 == "start-first" } ?? isWanted
        case .onRequest: order == "start-first"
        case .needsOwnMachine, .impossible: false
        }
    }

    /// The change to the file with which an update would leave a container running.
    func remedy(order: String?, replicas: Int) -> String? {
        guard replicas <= 1 else { return "lower 'deploy.update_config.parallelism'" }
        let startFirst = "set 'deploy.update_config.order: start-first'"
        switch self {
        case .possible: return order == "start-first" ? nil : startFirst
        case .onRequest where order != "start-first":
            return startFirst
                + ", if two containers may use its volumes at once (never for a database)"
        case .needsOwnMachine: return "set 'deploy.replicas: 2', which needs two machines"
        case .onRequest, .impossible: return nil
        }
    }
}

/// The unit's name and the places of its replicas. A template differs only in `Count=` for another
/// number of replicas, so that scaling restarts none.
extension ServiceConverter {
    private var startsFirst: Bool { deploy?["update_config"]?["order"]?.scalar == "start-first" }

    /// One replica of it is a plain unit whatever else the file says.
    private var isAlone: Bool {
        service.isJob || !service.joined.isEmpty
            || project.active.contains { $0.joined.values.contains(service.name) }
    }

    /// Whether its unit is a template even if it has data. It keeps the name with which it runs,
    /// unless it needs a second container.
    var isReplicated: Bool {
        guard !service.isGlobal else { return false }
        guard service.replicas == 1 else { return true }
        guard !isAlone else { return false }
        let publishes =
            node["ports"]?.list?.isEmpty == false && !service.options.usesIngress
            || node["network_mode"]?.scalar == "host"
        if startsFirst, !publishes, !service.options.isOn("Exclusive"), mayShareMounts {
            return true
        }
        let running = [false, true].first { isTemplate in
            (try? unitName(of: service.label, isTemplate: isTemplate))
                .map(context.inputs.unitsWithData.contains) == true
        }
        return running ?? (!publishes && (deploy?["replicas"] ?? node["scale"]) != nil)
    }

    private var mayShareMounts: Bool {
        (context.mounts[service.name] ?? []).contains { mount in
            switch mount.source {
            case .volume: true
            case .local, .host: !mount.isReadOnly
            case .anonymous, .tmpfs, .image: false
            }
        }
    }

    /// The options of the unit so far, with those of `x-martlet`.
    private func draftSpec() throws -> UnitSpec {
        var draft = unit
        addOptions(to: &draft)
        return UnitSpec(draft.text, of: try unitName(of: service.label, isTemplate: true))
    }

    /// It is known once the mounts are converted.
    func isTemplate() throws -> Bool {
        guard !isReplicated else { return true }
        let spec = try draftSpec()
        return !service.isGlobal && !isAlone && !spec.keepsData && spec.volumes.isEmpty
    }

    /// Chooses between a template and a plain unit, and returns its name.
    func convertInstances() throws -> UnitName {
        let (spec, isTemplate) = (try draftSpec(), try isTemplate())
        let name = try unitName(of: service.label, isTemplate: isTemplate)
        if service.isGlobal {
            if !service.options.isOn("Global") { add("X-Martlet", "Global", "yes", node) }
            ignore(["replicas"], of: deploy, "a global service runs once on each machine")
            if hasSharedData {
                note("each machine has its own copy of its volumes", deploy ?? node)
            }
        }
        if isTemplate {
            add("X-Martlet", "Count", "\(service.replicas)", deploy?["replicas"] ?? node)
            try placeReplicas(of: name, spec)
        }
        let second = try secondContainer(spec)
        if second == .onRequest, startsFirst, isTemplate { noteOverlap() }
        try convertUpdate(isTemplate: isTemplate, second)
        return name
    }

    /// One of its relative mounts has become a volume.
    private var hasWrittenMount: Bool {
        relativeMounts.contains { context.inputs.volumes.contains($0.volume) }
    }

    private func secondContainer(_ spec: UnitSpec) throws -> SecondContainer {
        guard !service.isGlobal, !isAlone || service.replicas > 1 && !service.isJob,
            !spec.isExclusive
        else { return .impossible }
        if try hasHostPort || !spec.publicPorts.isEmpty || isOnePerMachine() {
            return spec.keepsData || hasWrittenMount ? .impossible : .needsOwnMachine
        }
        guard spec.keepsData else {
            return spec.volumes.isEmpty ? .possible : .onRequest
        }
        return hasSharedData && spec.sticky != .forever ? .onRequest : .impossible
    }

    private func noteOverlap() {
        let own = unnamedVolumes.map { "'\($0)'" }
        note(
            "with 'start-first', an additional container uses its volumes during an update"
                + (own.isEmpty ? "" : ", but has its own \(own.joined(separator: ", "))"),
            deploy?["update_config"]?["order"] ?? node)
    }

    private func placeReplicas(of template: UnitName, _ spec: UnitSpec) throws {
        guard spec.machine == nil else { return }
        let (origin, isSeveral) = (deploy?["replicas"] ?? node, service.replicas > 1)
        let isApart = try isOnePerMachine() || hasHostPort
        let sharesData = hasSharedData && spec.keepsData
        guard !sharesData || !isApart || !isSeveral else {
            throw fail(
                "its replicas share data, which is on one machine, but need a machine each; "
                    + "remove the published port or 'max_replicas_per_node', or set "
                    + "'Ephemeral: true' in 'x-martlet'",
                at: origin.place)
        }
        if !isApart, sharesData || startsFirst && hasWrittenMount && !spec.isEphemeral {
            add("X-Martlet", "MachineOf", template.instance(1).description, origin)
            if isSeveral {
                note("its replicas run on one machine, because they share data", origin)
            }
        } else if isApart, isSeveral || !sharesData && spec.replaces.isEmpty {
            add("X-Martlet", "Conflicts", "\(service.label)@*.service", origin)
            if isSeveral { note("each of its replicas needs a machine of its own", origin) }
        }
    }
}
