internal import UnitFiles

/// Placement, restarts and updates.
extension ServiceConverter {
    var deploy: Node? { node["deploy"] }

    func convertPlacement() throws {
        try deploy?.allow([
            "mode", "replicas", "labels", "endpoint_mode", "resources", "placement",
            "restart_policy", "update_config",
            "rollback_config",
        ])
        ignore(["labels"], of: deploy, "the labels of 'deploy' are for Swarm")
        if deploy?["endpoint_mode"]?.scalar != "vip" {
            ignore(["endpoint_mode"], of: deploy, "a service's name has one address")
        }
        ignore(["rollback_config"], of: deploy, "a rollback proceeds like an update")
        guard let placement = deploy?["placement"] else { return }
        try placement.allow(["constraints", "preferences", "max_replicas_per_node"])
        for constraint in try placement.items("constraints") { try convert(constraint: constraint) }
        for (index, preference) in try placement.items("preferences").enumerated() {
            try preference.allow(["spread"])
            guard let label = try preference.text("spread").after("node.labels."),
                label.isWord(with: "._-/"), index == 0
            else {
                warn(
                    "this preference has no effect: replicas are spread over one label of the "
                        + "machines",
                    preference)
                continue
            }
            add("X-Martlet", "Spread", label, preference)
        }
        if try !isOnePerMachine() {
            ignore(["max_replicas_per_node"], of: placement, "only 1 is supported")
        }
    }

    func isOnePerMachine() throws -> Bool {
        try deploy?["placement"]?["max_replicas_per_node"]?.integer() == 1
    }

    private func convert(constraint: Node) throws {
        var rest = try constraint.text().unicodeScalars[...]
        let subject = rest.take { !$0.isOne(of: "!=") }.trimmed
        let sign = ["==": "=", "!=": "!="][rest.take { $0.isOne(of: "!=") }]
        let value = rest.string.trimmed
        guard let sign, subject.isWord(with: "._-/"), value.isWord(with: "._-/:") else {
            throw constraint.invalid(expected: "a constraint such as 'node.labels.disk == ssd'")
        }
        if let label = subject.after("node.labels.") ?? subject.after("engine.labels.") {
            add("X-Martlet", "MachineMetadata", label + sign + value, constraint)
        } else if ["node.hostname", "node.id"].contains(subject), sign == "=" {
            add("X-Martlet", "MachineID", value, constraint)
        } else if subject == "node.role" || subject.hasPrefix("node.platform.") {
            warn(
                "the constraint on '\(subject)' has no effect: label the machines, and use "
                    + "node.labels",
                constraint)
        } else {
            throw fail(
                "the constraint '\(try constraint.text())' is not supported; label the machines, "
                    + "and use node.labels",
                at: constraint.place)
        }
    }

    // MARK: Restarts

    /// "no", "on-failure" or "always"; nil if the file does not say.
    private func restartCondition() throws -> String? {
        if let condition = try deploy?["restart_policy"]?["condition"]?.choice([
            "none", "on-failure", "any", "always", "unless-stopped",
        ]) {
            return condition == "none" ? "no" : condition == "on-failure" ? condition : "always"
        }
        guard let restart = node["restart"] else { return nil }
        switch try restart.text().fields(":")[0] {
        case "": return nil
        case "no", "false", "none": return "no"
        case "on-failure": return "on-failure"
        case "always", "unless-stopped", "any": return "always"
        default: throw restart.invalid(expected: "no, always, on-failure or unless-stopped")
        }
    }

    func convertRestart(hasPorts: Bool) throws {
        let (policy, condition) = (deploy?["restart_policy"], try restartCondition())
        try policy?.allow(["condition", "delay", "max_attempts", "window"])
        ignore(["window"], of: policy, "a service that fails is restarted for ever")
        let limit =
            try policy?["max_attempts"]
            ?? node["restart"].flatMap { restart in
                try restart.text().after("on-failure:").map(restart.with(text:))
            }
        if service.isJob {
            let attempts =
                try limit?.integer(0...UnitFiles.Limits.attempts)
                ?? (condition == nil || condition == "no" ? 0 : 2)
            let pause = try policy?["delay"].map {
                " pause=\(UnitText.duration(milliseconds: try $0.milliseconds()))"
            }
            if !service.options.isOn("Job"), !service.options.isScheduled {
                add("X-Martlet", "Job", "yes", node)
            }
            add("X-Martlet", "Retry", "attempts=\(attempts)\(pause ?? "")", node)
            return add("Service", "TimeoutStartSec", "infinity", node)
        }
        if let limit {
            warn(
                "the limit on restarts has no effect: a service that fails is restarted for ever",
                limit)
        }
        if let delay = policy?["delay"] {
            add(
                "Service", "RestartSec", UnitText.duration(milliseconds: try delay.milliseconds()),
                delay)
        }
        // Nothing tells a command that is meant to end from a worker, so it ends as in Docker.
        let hasOwnCommand = ["command", "entrypoint", "build"].contains { node[$0] != nil }
        let isServer = hasPorts || node["healthcheck"] != nil || service.options.usesIngress
        mayFinish =
            !isServer
            && (condition == nil ? hasOwnCommand || isOnlyAnAnchor : condition != "always")
        if isServer, let condition, condition != "always" {
            warn(
                "'restart: \(condition)' has no effect: a service with a port, a domain or a "
                    + "healthcheck is restarted after every exit", node["restart"] ?? policy ?? node
            )
        }
        guard mayFinish else { return }
        if !service.isGlobal { ending = condition == "on-failure" ? .onSuccess : .onExit }
        // These lines also serve a global service, and a machine of an earlier release.
        add("Service", "Restart", "on-failure", node)
        add("Service", "RemainAfterExit", "yes", node)
        // This is how it ends when it is stopped. 137 stays a failure, because it may have run out
        // of memory.
        add("Service", "SuccessExitStatus", "143", node)
    }

    private var isAwaited: Bool { context.awaited[service.name] != nil }

    /// Some files have a service that only holds what the others share, and whose image exits at once.
    private var isOnlyAnAnchor: Bool {
        !isAwaited
            && project.active.contains {
                $0.node["command"] != nil && $0.node["image"]?.scalar == node["image"]?.scalar
            }
    }

    // MARK: Updates

    /// A job needs no such options: it ends, and it never overlaps.
    private func convertLifecycle(order: String?, isServing: Bool) {
        guard !service.isJob, !service.isGlobal else { return }
        let overlap: LifecycleOptions.Overlap =
            if let order {
                order == "start-first" ? .yes : .no
            } else if service.options.usesIngress {
                .yes
            } else {
                isServing && ending != .onExit ? .replicas : .no
            }
        add(LifecycleOptions.section, "Overlap", overlap.rawValue, node)
        if ending != .never { add(LifecycleOptions.section, "Ends", ending.rawValue, node) }
    }

    func convertUpdate(isTemplate: Bool, _ second: SecondContainer) throws {
        let isWanted = !mayFinish || isAwaited
        let config = deploy?["update_config"]
        try config?.allow([
            "parallelism", "delay", "monitor", "failure_action", "max_failure_ratio", "order",
        ])
        ignore(
            ["max_failure_ratio"]
                + (config?["failure_action"]?.scalar == "rollback" ? [] : ["failure_action"]),
            of: config, "a failed update reverts the project")
        let given =
            try config?["parallelism"]?.integer(0...UnitFiles.Limits.count)
            ?? (service.isJob ? 0 : 1)
        let parallel = given == 0 ? max(service.replicas, 1) : given
        let order = try config?["order"]?.choice(["start-first", "stop-first"])
        convertLifecycle(order: order, isServing: isWanted)
        var words = parallel > 1 ? ["parallel=\(parallel)"] : []
        if isTemplate, second.isAllowed(by: order, isWanted: isWanted) {
            words.append("surge=\(parallel)")
        } else if order == "start-first" {
            ignore(["order"], of: config, "a second container cannot have its data or its port")
        }
        remedy = second.remedy(order: order, replicas: service.replicas)
        let watch = try ["delay", "monitor"].compactMap { try config?[$0]?.milliseconds() }.max()
        if isTemplate, !service.isJob, watch == nil,
            service.options.value("Update") == nil
        {
            add(
                LifecycleOptions.updateSection, "Pace",
                order == "start-first" ? "quick-surge" : "quick", node)
        }
        // A check has proved more than a second of running would.
        let isChecked = unit.lines.contains { ["Check=tcp", "Check=container"].contains($0.text) }
        if let span = watch ?? (isChecked ? 1_000 : nil) {
            words.append("healthy=\(UnitText.duration(milliseconds: span))")
        }
        let allowance =
            try (watch ?? 0) + (healthCheck["start_period"]?.milliseconds() ?? 0)
        if allowance > 120_000 {
            words.append("deadline=\(UnitText.duration(milliseconds: allowance + 300_000))")
        }
        if let own = service.options.value("Update") {
            words.append(own.first?.isNumber == true ? "parallel=\(own)" : own)
        }
        if !words.isEmpty {
            add(
                "X-Martlet", "Update", words.joined(separator: " "),
                config ?? node["x-martlet"] ?? node)
        }
    }
}
