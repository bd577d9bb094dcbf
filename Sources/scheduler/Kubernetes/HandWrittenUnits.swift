internal import Base
internal import UnitFiles

/// A unit that somebody wrote by hand, and that runs podman: what its own lines say becomes what a manifest
/// would have said. Then it is read like those that came from one.
extension Workload {
    /// `demand` is what it asks of the cluster.
    mutating func adopt(_ unit: inout PodmanUnit, _ unitSpec: UnitSpec, _ names: WorkloadNames) {
        kind =
            unitSpec.isGlobal
            ? .daemon : unitSpec.schedule != nil ? .cron : unitSpec.isJob ? .job : .deployment
        let labels = [Pair("app", names.name)]
        var template = template
        template.meta.labels = labels
        template.pod.restart = endsByItself ? "OnFailure" : nil
        template.pod.priority = unitSpec.priority > 0 ? "martlet-\(unitSpec.priority)" : nil
        template.pod.volumes = Volume.adopted(unit.values("--volume"), names)
        self.template = template
        switch kind {
        case .deployment:
            deployment.selector.labels = labels
            let settled = Int(unitSpec.update.healthy.nanoseconds / 1_000_000_000)
            deployment.settled = settled > 0 ? settled : nil
            deployment.strategy = Strategy(unitSpec.update, count: unitSpec.count ?? 1)
        case .daemon: daemon.selector.labels = labels
        case .stateful, .pod, .job, .cron: break
        }
        if unitSpec.update.canary > 0 || unitSpec.update.reverts {
            unit.reject("'canary' and 'revert' in Update= have no equivalent in Kubernetes")
        }
        // Said already, or how podman and systemd get along.
        for key in [
            "X-Martlet/Priority", "X-Martlet/Update", "X-Martlet/Global", "X-Martlet/Job",
            "X-Martlet/Ports", "X-Martlet/Health",
            "X-Martlet/Sticky",
            "Service/Restart", "Service/RestartSec", "Service/TimeoutStopSec",
            "Service/TimeoutStartSec",
            "Install/WantedBy", "Unit/StartLimitIntervalSec", "--hostname",
        ] {
            unit.integration(key)
        }
        unit.ignore(
            ["Unit/After", "Unit/Wants", "Unit/Requires"],
            where: { $0 == "network-online.target" || $0 == "network.target" })
        unit.ignore(
            ["Service/ExecStartPre", "Service/ExecStop", "Service/ExecStopPost"],
            where: { text in
                ["rm ", "stop ", "kill ", "pull "].contains { text.contains("podman \($0)") }
            })
    }
}

extension Container {
    /// Ports that podman publishes or that the machine is to keep free, and the check of `Health=`.
    mutating func adopt(_ publications: [String], _ unitSpec: UnitSpec, _ pod: Pod) {
        ports = publications.compactMap(Port.init(publication:))
        if pod.hasHostNetwork == true {
            ports = unitSpec.ports.map { number in
                var port = Port()
                port.number = Int(number)
                return port
            }
        }
        readiness = unitSpec.health.flatMap { Probe($0, self, pod) }
    }
}

extension Port {
    /// "8080:80", "127.0.0.1:53:53/udp"
    fileprivate init?(publication: String) {
        let halves = publication.split(separator: "/").map(String.init)
        let parts = (halves.first ?? "").split(separator: ":").map(String.init)
        guard (2...3).contains(parts.count), let inner = Int(parts.last!),
            let outer = Int(parts[parts.count - 2])
        else { return nil }
        number = inner
        outside = outer
        address = parts.count == 3 ? parts[0] : nil
        transport = halves.count == 2 && halves[1] != "tcp" ? halves[1].uppercased() : nil
    }
}

extension Probe {
    /// "8080 http:/healthz"; the port is the machine's.
    fileprivate init?(_ health: HealthPolicy, _ container: Container, _ pod: Pod) {
        let number = Int(health.port)
        let isHost = pod.hasHostNetwork == true
        guard
            let port = isHost
                ? number : container.ports.first(where: { $0.outside == number })?.number
        else { return nil }
        if health.check == "tcp" {
            action.socket = Action.Socket()
            action.socket?.port = .number(port)
            return
        }
        let words = health.check.split(separator: ":", maxSplits: 1).map(String.init)
        guard words.count == 2, ["http", "https"].contains(words[0]), !words[1].contains(" ") else {
            return nil
        }
        action.request = Action.Request()
        action.request?.port = .number(port)
        action.request?.path = words[1]
        action.request?.scheme = words[0] == "https" ? "HTTPS" : nil
    }
}

extension Strategy {
    fileprivate init?(_ policy: UpdatePolicy, count: Int) {
        guard policy != UpdatePolicy() else { return nil }
        type = "RollingUpdate"
        rolling = Rolling()
        rolling?.unavailable = .number(policy.parallel)
        rolling?.surge = .number(policy.surge)
    }
}

extension Volume {
    /// One for each source, called by its place.
    fileprivate static func adopted(_ flags: [String], _ names: WorkloadNames) -> [Volume] {
        var volumes: [Volume] = []
        for flag in flags {
            guard
                let source = flag.split(separator: ":").first.flatMap({
                    Literal.unescape(String($0))
                })
            else { continue }
            var volume = Volume()
            if source.hasPrefix("/") {
                volume.host = Host()
                volume.host?.path = source
            } else {
                volume.claimed = Claimed()
                volume.claimed?.claim = source
            }
            guard
                !volumes.contains(where: { $0.host == volume.host && $0.claimed == volume.claimed })
            else { continue }
            volume.name = "volume-\(volumes.count + 1)"
            volumes.append(volume)
        }
        return volumes
    }
}
