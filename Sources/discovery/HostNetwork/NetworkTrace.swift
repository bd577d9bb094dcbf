internal import Base
package import Catalog
package import NetworkModel
internal import UnitFiles
internal import Wire

/// Follows a service's name from a machine or a container to each of its instances. It decides which
/// commands to run where, and what their results mean.
package struct NetworkTrace {
    package enum Kind: String, Sendable { case dns, network, address, tunnel, firewall, instance }

    package struct Step: Equatable, Sendable {
        package let kind: Kind
        package let isPassed: Bool
        package let text: String
    }

    /// Runs a command as root on a machine. `text` is its output, or its error. Nil if it cannot be run.
    package typealias Runner = (_ machine: String, [String]) -> (isSuccess: Bool, text: String)?

    package private(set) var steps: [Step] = []
    /// The connections to instances, each with its failure.
    package private(set) var attempts: [(address: String, failure: String?)] = []
    private let catalog: Catalog
    private let service: ServiceID
    private let machine: String
    private let run: Runner
    /// What a command begins with to run in the client's network.
    private var entrance: [String] = []
    private var tunnels: [String: Bool] = [:]

    /// Each failing instance costs seconds.
    private static let mostInstances = 8

    /// Prints a process of the unit that has a network of its own.
    private static let findContainer = """
        group=$(systemctl show --value -p ControlGroup -- "$0"); [ -n "$group" ] || exit 1
        for process in $(find "/sys/fs/cgroup$group" -name cgroup.procs -exec cat {} +); do
            [ "/proc/$process/ns/net" -ef /proc/self/ns/net ] || { echo "$process"; break; }
        done
        """

    /// `name` is what a container would look up, and `unit` the client's unit on the machine.
    package init(
        _ service: ServiceID, name: String, from machine: String, unit: String?, _ catalog: Catalog,
        run: @escaping Runner
    ) {
        (self.catalog, self.service, self.machine, self.run) = (catalog, service, machine, run)
        if let unit {
            guard let found = run(machine, ["sh", "-c", NetworkTrace.findContainer, unit]),
                found.isSuccess
            else {
                add(.dns, false, "'\(unit)' is not running on '\(machine)'")
                return
            }
            entrance = Int(found.text).map { ["nsenter", "--target=\($0)", "--net"] } ?? []
        }
        resolve(name, from: unit)
        if let unit, !entrance.isEmpty, !sharesNetwork(unit) { return }
        let routable = catalog[service].routable
        guard !routable.isEmpty else {
            let reason = catalog[service].instances.first { !$0.reason.isEmpty }?.reason
            add(
                .instance, false,
                "'\(service)' has no healthy instance" + (reason.map { ": \($0)" } ?? ""))
            return
        }
        checkRules()
        for instance in routable.prefix(NetworkTrace.mostInstances) { follow(instance) }
        if failure == nil { connectToService(routable) }
    }

    package var failure: Step? { steps.first { !$0.isPassed } }

    private var address: IPv4Address? {
        catalog.plan.hasTunnels(machine) ? catalog.plan.address(of: service) : nil
    }

    @discardableResult
    private mutating func add(_ kind: Kind, _ isPassed: Bool, _ text: String) -> Bool {
        steps.append(Step(kind: kind, isPassed: isPassed, text: text))
        return isPassed
    }

    private func ask(_ words: [String]) -> (isSuccess: Bool, text: String) {
        run(machine, words) ?? (false, "cannot run a command on '\(machine)'")
    }

    /// The second full name also works with another --dns-domain.
    private mutating func resolve(_ typed: String, from unit: String?) {
        let short = "\(service.name).\(service.namespace.isEmpty ? "default" : service.namespace)"
        let names =
            entrance.isEmpty || catalog.plan.range == nil
            ? ["\(short).svc.martlet", "\(short).svc.cluster.local"]
            : [typed.contains(":") ? short : typed]
        var reasons: [String] = []
        for name in names {
            let answer = ask(entrance + ["martlet", "dns", "resolve", "--", name])
            let found = answer.text.split(whereSeparator: \.isWhitespace).compactMap {
                IPv4Address($0)
            }
            if answer.isSuccess, let first = found.first {
                let other = address.flatMap { $0 == first ? nil : ", but the service has \($0)" }
                add(.dns, other == nil, "'\(name)' is \(first)\(other ?? "")")
                return
            }
            // The advice after the first sentence is about the options of that command.
            reasons.append(String(answer.text.split(separator: ". ").first ?? ""))
        }
        let isElsewhere = unit.map { ServiceID.namespace(of: $0) != service.namespace } == true
        let hint =
            isElsewhere && names == [service.name] ? "; from another namespace, use '\(short)'" : ""
        add(.dns, false, "'\(names[0])' does not resolve: \(reasons[0])\(hint)")
    }

    private mutating func sharesNetwork(_ unit: String) -> Bool {
        guard
            [ServiceID.namespace(of: unit), service.namespace].contains(
                where: catalog.plan.isolates), catalog.plan.hasTunnels(machine)
        else { return true }
        let file = "\(ContainerNetwork.networksFolder)/\(unit)"
        let answer = ask(["sh", "-c", #"[ ! -e "$0" ] || cat "$0""#, file])
        guard answer.isSuccess else { return add(.network, false, answer.text) }
        let own = UnitNetworks(
            lines: answer.text.split(whereSeparator: \.isWhitespace).map(String.init),
            namespace: ServiceID.namespace(of: unit))
        let other = catalog.plan.networks(of: service)
        if let shared = own.names.first(where: other.contains) {
            return add(.network, true, "both are in '\(shared)'")
        }
        let list = { (names: [String]) in names.map { "'\($0)'" }.joined(separator: ", ") }
        return add(
            .network, false,
            "they share no network: '\(unit)' is in \(list(own.names)), and '\(service)' in "
                + "\(list(other)); add one to the 'networks' of both")
    }

    private mutating func checkRules() {
        guard catalog.plan.range != nil else { return }
        guard let address else {
            let isOn = catalog.plan.hasTunnels(machine)
            add(
                .address, false,
                isOn
                    ? "'\(service)' has no address" : "'\(machine)' is not on the container network"
            )
            return
        }
        let hasRules = ask(["nft", "list chain \(ContainerNetwork.servicesTable) to-\(address)"])
            .isSuccess
        let text =
            hasRules
            ? "'\(machine)' forwards \(address) to the instances"
            : "'\(machine)' has no rule for \(address); see 'systemctl status \(ContainerNetwork.unit)' there"
        add(.address, hasRules, text)
    }

    private mutating func follow(_ instance: Instance) {
        let title = "'\(instance.unit)' on '\(instance.machine)'"
        guard let endpoint = catalog.plan.endpoint(of: instance, from: machine) else {
            add(
                .address, false,
                "\(title) has \(instance.address), which is not in its machine's subnet")
            return
        }
        let place = endpoint.place
        guard hasTunnel(to: instance.machine) else {
            return attempts.append((place, "the tunnel fails"))
        }
        guard instance.hasPort else {
            add(.instance, true, "\(title) is registered at \(place); it declares no port to try")
            return
        }
        guard instance.transport == .tcp else {
            add(.instance, true, "\(title) is registered at \(place); UDP is not tried")
            return
        }
        let error = connectionError(endpoint.address, endpoint.port)
        attempts.append((place, error))
        guard let error else {
            add(.firewall, true, "\(place) is open")
            add(.instance, true, "\(title) accepts the connection")
            return
        }
        // If its own machine reaches it, something in between is in the way.
        let own = catalog.plan.endpoint(of: instance, from: instance.machine) ?? endpoint
        if run(instance.machine, NetworkTrace.connect(own.address, own.port))?.isSuccess == true {
            let ends = Set([machine, instance.machine]).sorted().map { "'\($0)'" }.joined(
                separator: " and ")
            add(
                .firewall, false,
                "\(place) answers only its own machine (\(error)); see 'nft list ruleset' on \(ends)"
            )
        } else {
            add(.instance, false, "\(title) does not accept a connection at \(place): \(error)")
        }
    }

    private mutating func hasTunnel(to other: String) -> Bool {
        let plan = catalog.plan
        guard other != machine, plan.hasTunnels(machine), plan.hasTunnels(other),
            tunnels[other] == nil,
            let gateway = plan.subnet(of: other)?.gateway
        else { return tunnels[other] ?? true }
        let mtu = plan.mtu ?? NetworkLimits.defaultMTU
        let ping = { (size: UInt32) in
            ["ping", "-qc1", "-w3", "-Mdo", "-s\(size - 28)", "\(gateway)"]
        }
        if ask(ping(mtu)).isSuccess {
            tunnels[other] = add(.tunnel, true, "'\(other)' answers packets of \(mtu) bytes")
        } else if ask(ping(84)).isSuccess {
            tunnels[other] = add(
                .tunnel, false,
                "the path to '\(other)' drops packets of \(mtu) bytes, but not small ones")
        } else {
            let endpoint =
                "UDP port \(ContainerNetwork.port) of \(plan.peers[other]?.address ?? "")"
            tunnels[other] = add(
                .tunnel, false, "'\(other)' does not answer; \(endpoint) must be reachable")
        }
        return tunnels[other] == true
    }

    private mutating func connectToService(_ instances: [Instance]) {
        guard let address,
            let port = instances.filter({ $0.transport == .tcp }).flatMap(\.servicePorts).first
        else { return }
        let error = connectionError(address.description, port)
        let text =
            error.map { "fails although the instances answer: \($0)" } ?? "accepts the connection"
        add(.address, error == nil, "\(address):\(port) \(text)")
    }

    private func connectionError(_ host: String, _ port: UInt16) -> String? {
        let result = ask(entrance + NetworkTrace.connect(host, port))
        return result.isSuccess
            ? nil : result.text.split(separator: ": ").last?.lowercased() ?? "timed out"
    }

    /// bash is on every Debian system, unlike any tool that is made for this.
    private static func connect(_ host: String, _ port: UInt16) -> [String] {
        ["timeout", "3", "bash", "-c", #": >"/dev/tcp/$0/$1""#, host, "\(port)"]
    }
}
