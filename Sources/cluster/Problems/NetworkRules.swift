internal import Base
internal import ClusterModel
internal import NetworkModel
internal import Wire

/// A machine that cannot set up its network or firewall has a failing daemon, and needs no rule here.
extension ClusterView {
    func networkFindings(_ reboots: PlannedReboots) -> [Finding] {
        let online = networkStatuses.filter { $0.value.wantsNetwork && machines[$0.key] != nil }
        let connected = online.filter { network.hasTunnels($0.key) }
        let silent = pairs(connected, \.unreachable).map { name, others in
            let cause =
                "has no working tunnel to \(listing(others)); UDP port \(ContainerNetwork.port) "
                + "must be open between machines"
            return finding("tunnel", .tunnelDown, .error, name, cause)
                .excused(if: !reboots.machines.isDisjoint(with: others + [name]))
        }
        let narrow = pairs(connected, \.dropsLargePackets).map { name, others in
            let cause =
                "loses large packets on the path to \(listing(others)); lower the MTU of its "
                + "network card to that of the path"
            return finding("mtu", .largePacketsDropped, .error, name, cause)
        }
        return silent + narrow + machines.keys.compactMap(absence) + servicesWithoutAddress
    }

    /// Each broken pair is listed once, under the machine that is in more of them.
    private func pairs(
        _ statuses: [String: NetworkStatus], _ list: KeyPath<NetworkStatus, [String]>
    )
        -> [(String, [String])]
    {
        var others: [String: Set<String>] = [:]
        for (name, status) in statuses {
            for other in status[keyPath: list] where statuses[other] != nil && other != name {
                others[name, default: []].insert(other)
                others[other, default: []].insert(name)
            }
        }
        return others.compactMap { name, all in
            let own = all.filter { (others[$0]?.count ?? 0, name) < (all.count, $0) }
            return own.isEmpty ? nil : (name, own.sorted())
        }
    }

    private func listing(_ names: [String]) -> String {
        names.prefix(3).map { "'\($0)'" }.joined(separator: ", ")
            + (names.count > 3 ? " and \(counted(names.count - 3, "other machine"))" : "")
    }

    /// While a cloud-config is rolled out, the machines' settings differ for a time.
    private func absence(of name: String) -> Finding? {
        let status = networkStatuses[name] ?? NetworkStatus()
        guard let range = network.range, status.failure.isEmpty else { return nil }
        let cause: String
        if !network.hasTunnels(name) {
            cause =
                "is not on the container network, so its containers cannot use service names, and "
                + "its traffic is not encrypted"
        } else if !["", range.description].contains(status.range) {
            cause = "asks for the range \(status.range), but \(range) stays until all machines do"
        } else if network.isIsolated, !status.isolates {
            cause =
                "does not isolate its containers, so they reach every network; that needs the image "
                + "of a release with 'martlet isolation'"
        } else {
            return nil
        }
        return finding("network", .networkIncomplete, .warning, name, cause)
            .excused(if: active(.config) != nil)
    }

    private var servicesWithoutAddress: [Finding] {
        guard let range = network.range else { return [] }
        return network.services.filter(\.value.address.isEmpty).keys.map { id in
            let problem = Problem(
                "address/\(id)", .serviceWithoutAddress, .error, .init(.service, id.description),
                "has no address, because all of \(range.serviceRange) are in use",
                run: "martlet service list")
            return Finding(problem, after: Limits.tunnelDown)
        }
    }

    private func finding(
        _ id: String, _ kind: Problem.Kind, _ severity: Problem.Severity, _ machine: String,
        _ cause: String
    ) -> Finding {
        let command =
            "martlet machine shell \(machine.shellWord) -- "
            + (severity == .error ? "wg show" : "systemctl status \(ContainerNetwork.unit)")
        return Finding(
            Problem(
                "\(id)/\(machine)", kind, severity, .init(.machine, machine), cause, run: command),
            after: Limits.tunnelDown)
    }
}
