internal import Base
internal import UnitFiles

/// A Service. Each Pod that it selects registers a service for each of its ports, with a route that
/// takes the place of the cluster IP.
struct Service: ManifestPart {
    struct Port: ManifestPart {
        var name: String?
        var number: Int?
        var target: Reference?
        var transport: String?

        mutating func fill(_ coder: inout MappingCoder) {
            coder.one("name", &name)
            coder.one("port", &number)
            coder.one("targetPort", &target)
            coder.choice("protocol", &transport, ["TCP", "UDP"], usual: "TCP")
            if coder.isReading, !(1...65_535).contains(number ?? 0) {
                coder.reject("a Service's 'port' must be from 1 to 65535", coder.line("port"))
            }
        }
    }

    struct Spec: ManifestPart {
        var selector: [Pair] = []
        var ports: [Port] = []

        mutating func fill(_ coder: inout MappingCoder) {
            coder.pairs("selector", &selector)
            coder.parts("ports", &ports)
            guard coder.isReading else { return }
            var (type, address): (String?, String?)
            coder.choice(
                "type", &type, ["ClusterIP", "NodePort", "LoadBalancer"], usual: "ClusterIP")
            coder.one("clusterIP", &address)
            if let type {
                coder.warn(
                    "'type: \(type)' is ignored: the Service is reachable in the cluster only; use 'hostPort'",
                    coder.line("type"))
            }
            if address == "None" {
                coder.warn(
                    "a headless Service gets an address too; its Pods have names on the container network",
                    coder.line("clusterIP"))
            }
        }
    }

    var meta = Meta()
    var spec = Spec()

    mutating func fill(_ coder: inout MappingCoder) {
        coder.part("metadata", &meta)
        coder.part("spec", &spec)
        guard coder.isReading else { return }
        (meta.labels, meta.annotations) = ([], [])
        let names = [meta.name ?? "", meta.namespace ?? "default"]
        let ports = spec.ports.map { "\($0.number ?? 0)\($0.transport ?? "")" }
        if !names.allSatisfy({ Name.isSound($0) && !$0.contains(".") }) || name.utf8.count > 53 {
            coder.reject(
                "invalid name of a Service: use up to 53 lower-case letters, digits and '-', with the namespace",
                coder.line("metadata"))
        }
        if Set(ports).count < ports.count || ports.count > Limits.servicePorts {
            coder.reject(
                "a Service has at most \(Limits.servicePorts) ports, each once", coder.line("spec"))
        }
    }

    /// In the catalog. martlet-discovery resolves `NAME.NAMESPACE.svc.cluster.local` by the same rule.
    var name: String {
        let namespace = meta.namespace ?? "default"
        return (namespace == "default" ? "" : namespace + "_") + (meta.name ?? "")
    }

    /// In 127.128.0.0/10, and the same wherever the Service is imported.
    var address: String {
        let hash = Hash64.of(Array(name.utf8))
        return "127.\(128 + hash % 64).\((hash >> 8) % 256).\(1 + (hash >> 16) % 254)"
    }

    func selects(_ workload: Workload) -> Bool {
        let labels = workload.podMeta.labels
        return !workload.endsByItself && !spec.selector.isEmpty
            && spec.selector.allSatisfy(labels.contains)
            && meta.namespace ?? "default" == workload.meta.namespace ?? "default"
    }
}

extension Pod {
    /// The container port for a port of a Service; nil if it is named and the Pod does not have it.
    func target(of port: Service.Port) -> Int? {
        guard let target = port.target else { return port.number }
        return containers.lazy.compactMap { $0.number(of: target) }.first
    }

    /// Writes the `[X-Service]` sections, and returns the ports that podman must publish for them.
    func deriveServices(_ unit: inout PodmanUnit, _ names: WorkloadNames) -> [String] {
        let gated = containers.filter { $0.readiness != nil || $0.startup != nil }
            .map { "-e " + Probe.readyFile(names.podman(isSingle ? nil : $0.name)) }
        var publications: [String] = []
        for service in services {
            let ports = service.spec.ports.compactMap { port in target(of: port).map { (port, $0) }
            }
            for (index, (port, target)) in ports.enumerated() {
                let isUDP = port.transport != nil
                let title = "\(service.name)-\(port.number ?? 0)\(isUDP ? "-udp" : "")"
                let section = "X-Service " + title
                let declared = containers.flatMap(\.ports).first {
                    $0.number == target && $0.transport == port.transport && $0.address == nil
                }
                let host = hasHostNetwork == true ? target : declared?.outside
                if host == nil {
                    publications.append(
                        "${\(HostPorts.variable(of: section))}:\(target)\(isUDP ? "/udp" : "")")
                }
                var settings = [
                    ("Name", index == 0 ? service.name : title),
                    ("Port", host.map(String.init) ?? HostPorts.automatic),
                    (
                        "Meta.Route",
                        "\(service.address):\(port.number ?? 0)\(isUDP ? ",transport=udp" : "")"
                    ),
                    ("Drain", "2s"),
                ]
                if isUDP { settings.append(("Protocol", "udp")) }
                if !gated.isEmpty {
                    settings += [
                        ("Check", "exec:/usr/bin/test " + gated.joined(separator: " -a ")),
                        ("CheckInterval", "1s"), ("Rise", "1"), ("Fall", "1"),
                    ]
                }
                for (key, value) in settings { unit.derived("\(section)/\(key)", [value]) }
            }
        }
        return publications
    }
}
