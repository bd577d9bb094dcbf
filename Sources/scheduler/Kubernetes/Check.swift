internal import UnitFiles

/// What each word of a manifest allows, and all of them together do not.
extension Workload {
    func check(_ form: inout Form) {
        let line = form.line("spec")
        let pod = template.pod
        if let namespace = meta.namespace, !Name.isSound(namespace) || namespace.contains(".") {
            form.refuse(
                "'metadata.namespace' is no name: small letters, digits and '-' are possible",
                form.line("metadata"))
        }
        if template.meta.name != nil || template.meta.namespace != nil
            || cron.template.meta.name != nil
        {
            form.refuse(
                "a template's Pods get their names here: leave 'name' and 'namespace' out of its 'metadata'",
                line)
        }
        checkKind(&form, line)
        checkPlace(&form, line)
        checkVolumes(&form, line)
        guard !pod.containers.isEmpty, pod.containers.count + pod.first.count <= Limits.containers
        else {
            return form.refuse("a Pod has 1 to \(Limits.containers) containers", line)
        }
        var names: Set<String> = []
        for container in pod.first + pod.containers {
            if !names.insert(container.name).inserted {
                form.refuse("two containers are called '\(container.name)'", container.place.line)
            }
            container.check(&form, pod)
        }
        for container in pod.first
        where container.liveness != nil || container.readiness != nil
            || container.startup != nil || container.lifecycle != Lifecycle()
        {
            form.refuse(
                "the init container '\(container.name)' ends: it has no probes and hooks",
                container.place.line)
        }
        checkSharing(&form, line)
    }

    private func checkKind(_ form: inout Form, _ line: Int) {
        let pod = template.pod
        let own = template.meta.labels
        if [.deployment, .stateful, .daemon].contains(kind) {
            if pod.restart != nil {
                form.refuse(
                    "Pods of a \(kind.rawValue) are always started again: 'restartPolicy' is 'Always'",
                    line)
            }
            if selector.isEmpty || !selector.allSatisfy(own.contains) {
                form.refuse("'selector.matchLabels' does not fit the labels of the template", line)
            }
        }
        guard endsByItself else { return }
        if pod.restart == nil {
            form.refuse(
                "Pods of a \(kind.rawValue) end: write 'restartPolicy: Never' or 'OnFailure'", line)
        }
        if !pod.isSingle {
            form.refuse("a \(kind.rawValue) has one container here, and no init containers", line)
        }
        let job = kind == .job ? job : cron.template.job
        if (job.parallel ?? 1) != (job.completions ?? 1) {
            form.refuse(
                "'parallelism' and 'completions' are the same here: all begin at once", line)
        }
        if kind == .cron, (job.completions ?? 1) > 1 {
            form.refuse("a CronJob has one Pod at a time here", line)
        }
        if kind == .cron, Schedule(cron: cron.schedule) == nil {
            form.refuse(
                "'spec.schedule' is '\(cron.schedule)': write cron's five fields, with days of the month or of "
                    + "the week", line)
        }
    }

    private func checkVolumes(_ form: inout Form, _ line: Int) {
        let pod = template.pod
        var sources: [String: String] = [:]
        var names = Set(stateful.claims.compactMap(\.meta.name))
        for claim in stateful.claims where !Name.isSound(claim.meta.name ?? "") {
            form.refuse("a claim of 'volumeClaimTemplates' has no name", line)
        }
        for volume in pod.volumes {
            let kinds = [volume.host != nil, volume.scratch != nil, volume.claimed != nil].count {
                $0
            }
            if kinds != 1 {
                form.refuse("the volume '\(volume.name)' is of no supported kind", line)
            }
            if !Name.isSound(volume.name) || !names.insert(volume.name).inserted {
                form.refuse("the volume '\(volume.name)' has no name of its own", line)
            }
            let source = volume.source(self.names, pod)
            if let other = sources.updateValue(volume.name, forKey: source) {
                form.refuse(
                    "the volumes '\(other)' and '\(volume.name)' are the same: mount one of them twice",
                    line)
            }
            if let path = volume.host?.path, !Workload.isPath(path) {
                form.refuse(
                    "'\(path)' cannot be mounted: a path begins with '/', and has no ':'", line)
            }
            if let claim = volume.claimed?.claim, !Name.isSound(claim) {
                form.refuse("'\(claim)' is no name of a claim", line)
            }
        }
        for container in pod.first + pod.containers {
            for mount in container.mounts where !names.contains(mount.volume) {
                form.refuse("there is no volume '\(mount.volume)'", container.place.line)
            }
            let claimed =
                pod.volumes.filter { $0.claimed != nil }.map(\.name)
                + stateful.claims.compactMap(\.meta.name)
            for mount in container.mounts where mount.inner != nil && claimed.contains(mount.volume)
            {
                form.refuse(
                    "'subPath' is not supported for the claim '\(mount.volume)'",
                    container.place.line)
            }
        }
    }

    private func checkSharing(_ form: inout Form, _ line: Int) {
        let pod = template.pod
        for name in [pod.hostname, pod.machine].compactMap({ $0 }) where !Name.isSound(name) {
            form.refuse("'\(name)' is no name of a host", line)
        }
        let ports = pod.containers.flatMap(\.ports)
        for address in ports.compactMap(\.address)
        where !address.utf8.allSatisfy({ "0123456789abcdefABCDEF.:[]".utf8.contains($0) }) {
            form.refuse("'\(address)' is no address of a machine", line)
        }
        if pod.hasHostNetwork == true,
            ports.contains(where: { ($0.outside ?? $0.number) != $0.number })
        {
            form.refuse(
                "with 'hostNetwork' a port is the machine's own: 'hostPort' is 'containerPort'",
                line)
        }
    }

    /// Podman separates by ':' and ','.
    static func isPath(_ path: String) -> Bool {
        path.hasPrefix("/")
            && !path.utf8.contains {
                $0 == UInt8(ascii: ":") || $0 == UInt8(ascii: ",") || $0 < 0x20
            }
    }
}

extension Container {
    fileprivate func check(_ form: inout Form, _ pod: Pod) {
        let complain = { (form: inout Form, message: String) in
            form.refuse("container '\(name)': \(message)", place.line)
        }
        if !Name.isSound(name) || name.contains(".") {
            complain(&form, "that is no name: small letters, digits and '-' are possible")
        }
        if image.isEmpty || image.hasPrefix("-")
            || !image.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        {
            complain(&form, "'\(image)' is no image")
        }
        let variables = environment.map(\.name)
        for variable in environment where !Container.isVariable(variable.name) {
            complain(&form, "'\(variable.name)' cannot be a variable")
        }
        let texts = command + arguments + environment.compactMap(\.value)
        for known in variables where texts.contains(where: { $0.contains("$(\(known))") }) {
            complain(&form, "'$(\(known))' is not replaced here: write its value")
        }
        for source in sources where !Name.isSound(source.secret?.name ?? "") {
            complain(&form, "'envFrom' names no secret")
        }
        for mount in mounts
        where !Workload.isPath(mount.path)
            || mount.inner.map({ !Workload.isPath("/" + $0) || $0.isEmpty || $0.contains("..") })
                == true
        {
            complain(
                &form,
                "'\(mount.path)' cannot be mounted there: a path begins with '/', and has no ':'")
        }
        for port in ports
        where !(1...65_535).contains(port.number ?? 0) || !(1...65_535).contains(port.outside ?? 1)
        {
            complain(&form, "a port is a number from 1 to 65535")
        }
        checkRights(&form, pod)
        checkProbes(&form, pod)
    }

    private static func isVariable(_ name: String) -> Bool {
        !name.isEmpty
            && name.utf8.allSatisfy { Quoting.isPlain($0) && !"=%$:,@+/".utf8.contains($0) }
    }

    private func checkRights(_ form: inout Form, _ pod: Pod) {
        let user = security.user ?? pod.security.user
        let mustNotBeRoot = security.isNotRoot ?? pod.security.isNotRoot ?? false
        if mustNotBeRoot, (user ?? 0) == 0 {
            form.refuse(
                "container '\(name)': with 'runAsNonRoot' say who it is, in 'runAsUser'", place.line
            )
        }
        if user == nil, (security.group ?? pod.security.group) != nil {
            form.refuse("container '\(name)': 'runAsGroup' needs 'runAsUser'", place.line)
        }
    }

    private func checkProbes(_ form: inout Form, _ pod: Pod) {
        let probes = [
            ("livenessProbe", liveness), ("readinessProbe", readiness), ("startupProbe", startup),
        ]
        for (kind, probe) in probes {
            guard let probe else { continue }
            if probe.action.command(self) == nil || probe.action.count != 1 {
                form.refuse(
                    "container '\(name)': '\(kind)' looks at nothing: it needs a command, or a port that is there",
                    place.line)
            }
            if let path = probe.action.request?.path,
                !path.hasPrefix("/")
                    || !path.utf8.allSatisfy({ Action.isPlain($0) && $0 != 0x27 })
            {
                form.refuse("container '\(name)': '\(path)' is no path of a request", place.line)
            }
        }
        if let startup, startup.action != liveness?.action {
            form.refuse(
                "container '\(name)': 'startupProbe' is supported where it does what 'livenessProbe' does",
                place.line)
        }
        let isAlone = liveness == nil || liveness?.action == readiness?.action
        if let readiness, !isAlone, readiness.action.words(self) == nil {
            form.refuse(
                "container '\(name)': 'readinessProbe' has words with blanks, and is not 'livenessProbe': put it in a script",
                place.line)
        }
        for hook in [lifecycle.begun, lifecycle.ending]
        where hook != nil && hook?.command?.words.isEmpty != false {
            form.refuse("container '\(name)': a hook is 'exec' with a command here", place.line)
        }
    }
}

extension Action {
    fileprivate var count: Int { [command != nil, request != nil, socket != nil].count { $0 } }
}

/// Where something stood; it is no part of what it says.
struct Place: Equatable, Sendable {
    var line = 0
    static func == (left: Place, right: Place) -> Bool { true }
}
