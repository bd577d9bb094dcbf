internal import UnitFiles

/// Applies Kubernetes' defaults to a decoded workload, and drops the preferences that have no equivalent.
extension Workload {
    mutating func applyDefaults(_ coder: inout MappingCoder) {
        let line = coder.line("spec")
        var template = template
        // Kubernetes ignores these too.
        (template.meta.name, template.meta.namespace, cron.template.meta.name) = (nil, nil, nil)
        template.pod.applyDefaults(labels: podMeta.labels) {
            coder.warn($0, line)
        }
        // A claim template takes precedence over a volume of the same name.
        let claims = stateful.claims.compactMap(\.meta.name)
        template.pod.volumes.removeAll { claims.contains($0.name) }
        template.pod.dropSubPaths(ofClaims: claims)
        self.template = template
        if selector.isEmpty {
            switch kind {
            case .deployment: deployment.selector.labels = template.meta.labels
            case .stateful: stateful.selector.labels = template.meta.labels
            case .daemon: daemon.selector.labels = template.meta.labels
            case .pod, .job, .cron: break
            }
        }
        if let overlap = cron.overlap, overlap != "Forbid" {
            coder.warn("'concurrencyPolicy: \(overlap)' is ignored: runs never overlap", line)
            cron.overlap = nil
        }
        let count = job.completions ?? job.parallel ?? 1
        if count != job.parallel ?? 1 {
            coder.warn("'parallelism' is ignored: all \(count) completions run at once", line)
        }
        if (job.parallel ?? 1) != (job.completions ?? 1) {
            (job.parallel, job.completions) = (count, count)
        }
    }
}

extension Pod {
    fileprivate mutating func applyDefaults(labels own: [Pair], warn: (String) -> Void) {
        for index in volumes.indices where volumes[index].sourceCount == 0 {
            volumes[index].scratch = Volume.Scratch()
        }
        // True of every machine, though none has the label.
        labels.removeAll { $0.name.hasSuffix("kubernetes.io/os") && $0.value == "linux" }
        let preferences = affinity.together.preferred.count + affinity.apart.preferred.count
        affinity.together.preferred = []
        affinity.apart.preferred.removeAll { !$0.neighbour.isOwn(own) }
        if affinity.apart.preferred.count < preferences {
            warn("a preference for or against other Pods is ignored")
        }
        if spread.count > 1
            || spread.contains(where: { $0.skew ?? 1 != 1 || $0.otherwise == "DoNotSchedule" })
        {
            warn("only the first of 'topologySpreadConstraints' applies, and as a preference")
            spread = [spread[0]]
            (spread[0].skew, spread[0].otherwise) = (1, "ScheduleAnyway")
        }
    }

    /// A claim of which only one directory is ever mounted needs no directory.
    fileprivate mutating func dropSubPaths(ofClaims templates: [String]) {
        for claim in templates + volumes.filter({ $0.claimed != nil }).map(\.name) {
            let mounts = (first + containers).flatMap(\.mounts).filter { $0.volume == claim }
            guard Set(mounts.map(\.inner)).count == 1 else { continue }
            updateContainers { container in
                for index in container.mounts.indices where container.mounts[index].volume == claim
                {
                    container.mounts[index].inner = nil
                }
            }
        }
    }

    mutating func updateContainers(_ change: (inout Container) -> Void) {
        for index in first.indices { change(&first[index]) }
        for index in containers.indices { change(&containers[index]) }
    }
}
