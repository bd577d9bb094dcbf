internal import Containers
internal import UnitFiles

/// What each word of a manifest allows, and all of them together do not.
extension Workload {
    func check(_ coder: inout MappingCoder) {
        let line = coder.line("spec")
        let pod = template.pod
        if let namespace = meta.namespace, !Name.isSound(namespace) || namespace.contains(".") {
            coder.reject(
                "invalid 'metadata.namespace': use lower-case letters, digits and '-'",
                coder.line("metadata"))
        }
        checkKind(&coder, line)
        checkPlace(&coder, line)
        checkVolumes(&coder, line)
        guard !pod.containers.isEmpty, pod.containers.count + pod.first.count <= Limits.containers
        else {
            return coder.reject("a Pod must have 1 to \(Limits.containers) containers", line)
        }
        var names: Set<String> = []
        for container in pod.first + pod.containers {
            if !names.insert(container.name).inserted {
                coder.reject("duplicate container name '\(container.name)'", container.source.line)
            }
            container.check(&coder, pod)
        }
        for container in pod.first
        where container.liveness != nil || container.readiness != nil
            || container.startup != nil || container.lifecycle != Lifecycle()
        {
            coder.reject(
                "init container '\(container.name)' cannot have probes or lifecycle hooks",
                container.source.line)
        }
        checkSharing(&coder, line)
    }

    private func checkKind(_ coder: inout MappingCoder, _ line: Int) {
        let pod = template.pod
        let own = template.meta.labels
        if [.deployment, .stateful, .daemon].contains(kind) {
            if pod.restart != nil {
                coder.reject(
                    "'restartPolicy' must be 'Always' in a \(kind.rawValue)",
                    line)
            }
            if !selector.allSatisfy(own.contains) {
                coder.reject(
                    "'selector.matchLabels' must match the template's labels", line)
            }
        }
        guard endsByItself else { return }
        if pod.restart == nil {
            coder.reject(
                "'restartPolicy' must be 'Never' or 'OnFailure' in a \(kind.rawValue)", line)
        }
        if !pod.isSingle {
            coder.reject(
                "a \(kind.rawValue) must have exactly one container and no init containers", line)
        }
        let job = kind == .job ? job : cron.template.job
        if (job.parallel ?? 1) != (job.completions ?? 1) {
            coder.reject(
                "'parallelism' must be equal to 'completions'", line)
        }
        if kind == .cron, (job.completions ?? 1) > 1 {
            coder.reject("'completions' above 1 is not supported in a CronJob", line)
        }
        if kind == .cron, CronSchedule(cron: cron.schedule) == nil {
            coder.reject(
                "unsupported 'spec.schedule' '\(cron.schedule)': expected five cron fields "
                    + "that do not restrict both the day of the month and the day of the week", line
            )
        }
    }

    private func checkVolumes(_ coder: inout MappingCoder, _ line: Int) {
        let pod = template.pod
        var sources: [String: String] = [:]
        var names = Set(stateful.claims.compactMap(\.meta.name))
        for claim in stateful.claims where !Name.isSound(claim.meta.name ?? "") {
            coder.reject("a claim in 'volumeClaimTemplates' has a missing or invalid name", line)
        }
        for volume in pod.volumes {
            if volume.sourceCount != 1 {
                coder.reject("volume '\(volume.name)' must have exactly one source", line)
            }
            if let files = volume.files,
                !Name.isSound(files.name)
                    || !files.items.allSatisfy({
                        KeyedSecret.isKey($0.key) && Workload.isSubPath($0.path)
                    })
            {
                coder.reject("volume '\(volume.name)' has an invalid name, key or path", line)
            }
            if !Name.isSound(volume.name) || !names.insert(volume.name).inserted {
                coder.reject("invalid or duplicate volume name '\(volume.name)'", line)
            }
            let source = volume.source(self.names, pod)
            if let other = sources.updateValue(volume.name, forKey: source) {
                coder.reject(
                    "volumes '\(other)' and '\(volume.name)' have the same source: define "
                        + "one and mount it twice",
                    line)
            }
            if let path = volume.host?.path, !Workload.isPath(path) {
                coder.reject(
                    "invalid 'hostPath' '\(path)': expected an absolute path without ':' or ','",
                    line)
            }
            if let claim = volume.claimed?.claim, !Name.isSound(claim) {
                coder.reject("invalid claim name '\(claim)'", line)
            }
        }
        for container in pod.first + pod.containers {
            for mount in container.mounts where !names.contains(mount.volume) {
                coder.reject("volume '\(mount.volume)' not found", container.source.line)
            }
            let claimed =
                pod.volumes.filter { $0.claimed != nil }.map(\.name)
                + stateful.claims.compactMap(\.meta.name)
            for mount in container.mounts where mount.inner != nil && claimed.contains(mount.volume)
            {
                coder.reject(
                    "'subPath' is not supported for the claim '\(mount.volume)'",
                    container.source.line)
            }
        }
    }

    private func checkSharing(_ coder: inout MappingCoder, _ line: Int) {
        let pod = template.pod
        for name in [pod.hostname, pod.machine].compactMap({ $0 }) where !Name.isSound(name) {
            coder.reject("invalid host name '\(name)'", line)
        }
        let ports = pod.containers.flatMap(\.ports)
        for address in ports.compactMap(\.address)
        where !address.utf8.allSatisfy({ "0123456789abcdefABCDEF.:[]".utf8.contains($0) }) {
            coder.reject("invalid 'hostIP' '\(address)'", line)
        }
        if pod.hasHostNetwork == true,
            ports.contains(where: { ($0.outside ?? $0.number) != $0.number })
        {
            coder.reject(
                "'hostPort' must be equal to 'containerPort' with 'hostNetwork'",
                line)
        }
    }

    static func isSubPath(_ path: String) -> Bool {
        isPath("/" + path) && !path.isEmpty && !path.contains("..")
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
    fileprivate func check(_ coder: inout MappingCoder, _ pod: Pod) {
        let complain = { (coder: inout MappingCoder, message: String) in
            coder.reject("container '\(name)': \(message)", source.line)
        }
        if !Name.isSound(name) || name.contains(".") {
            complain(&coder, "invalid name: use lower-case letters, digits and '-'")
        }
        if image.isEmpty || image.hasPrefix("-")
            || !image.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
        {
            complain(&coder, "invalid image '\(image)'")
        }
        for variable in environment where !Container.isVariable(variable.name) {
            complain(&coder, "invalid environment variable name '\(variable.name)'")
        }
        for variable in environment {
            guard let reference = variable.source?.keyReference else { continue }
            if !Variable.isShellName(variable.name) || !Name.isSound(reference.name)
                || !KeyedSecret.isKey(reference.key)
            {
                complain(
                    &coder, "the variable '\(variable.name)' or its source has an invalid name")
            }
        }
        for source in sources
        where !Name.isSound((source.secret ?? source.configMap)?.name ?? "")
            || source.prefix.map(Container.isVariable) == false
        {
            complain(&coder, "'envFrom' needs a 'secretRef' or a 'configMapRef' with a valid name")
        }
        for mount in mounts
        where !Workload.isPath(mount.path)
            || mount.inner.map(Workload.isSubPath) == false
        {
            complain(
                &coder,
                "invalid mount at '\(mount.path)': 'mountPath' must be absolute, 'subPath' "
                    + "must not be empty or contain '..', and neither may contain ':' or ','")
        }
        for port in ports
        where !(1...65_535).contains(port.number ?? 0) || !(1...65_535).contains(port.outside ?? 1)
        {
            complain(&coder, "invalid port: expected a number from 1 to 65535")
        }
        checkRights(&coder, pod)
        checkProbes(&coder, pod)
    }

    private static func isVariable(_ name: String) -> Bool {
        !name.isEmpty
            && name.utf8.allSatisfy { Quoting.isPlain($0) && !"=%$:,@+/".utf8.contains($0) }
    }

    private func checkRights(_ coder: inout MappingCoder, _ pod: Pod) {
        let user = security.user ?? pod.security.user
        let mustNotBeRoot = security.isNotRoot ?? pod.security.isNotRoot ?? false
        if mustNotBeRoot, user == nil {
            coder.warn(
                "container '\(name)': 'runAsNonRoot' is not checked without 'runAsUser'",
                source.line)
        }
        if mustNotBeRoot, user == 0 {
            coder.reject(
                "container '\(name)': 'runAsNonRoot' requires a non-zero 'runAsUser'", source.line
            )
        }
        if user == nil, (security.group ?? pod.security.group) != nil {
            coder.reject("container '\(name)': 'runAsGroup' needs 'runAsUser'", source.line)
        }
    }

    private func checkProbes(_ coder: inout MappingCoder, _ pod: Pod) {
        for (kind, probe) in probes {
            if probe.converted(kind, self) == nil {
                coder.reject(
                    "container '\(name)': '\(kind.rawValue)Probe' needs exactly one handler, with a "
                        + "command or a known port",
                    source.line)
            }
            let request = probe.action.request
            let url = (request?.host ?? "") + (request?.path ?? "")
            if !url.utf8.allSatisfy({ (0x21...0x7E).contains($0) })
                || request?.headers.allSatisfy({ Container.isVariable($0.name) }) == false
            {
                coder.reject("container '\(name)': invalid 'httpGet' path or header", source.line)
            }
        }
        for hook in [lifecycle.begun, lifecycle.ending]
        where hook != nil && hook?.command?.words.isEmpty != false {
            coder.reject(
                "container '\(name)': a lifecycle hook must be 'exec' with a command", source.line)
        }
    }
}

/// A line number in a manifest. It is ignored when values are compared.
struct SourceLine: Equatable, Sendable {
    var line = 0
    static func == (left: SourceLine, right: SourceLine) -> Bool { true }
}
