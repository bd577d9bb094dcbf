internal import CommandBase
internal import Join
internal import Membership
internal import Takeover

/// The first machines of a cluster, which form it among themselves.
struct Founding {
    let machines: [PlannedMachine]
    /// Nil if an earlier run has chosen it.
    let layout: Layout?

    /// With `earlier`, the machines are what that run has planned.
    init(_ hosts: [CheckedHost], _ survey: HostSurvey, earlier: KnownMachines?) throws(CommandError)
    {
        if let earlier {
            (machines, layout) = (hosts.compactMap { earlier[host: $0.remote.host] }, nil)
            return
        }
        let surveyed = try survey.probe(hosts)
        let layout = try CommandError.checked { () throws(Refusal) in
            var layout = try Layout(surveyed, joining: nil)
            layout.makeMembers(Membership.wanted(among: layout.reachable))
            try layout.requireWayIn()
            return layout
        }
        (machines, self.layout) = (layout.machines, layout)
    }
}

extension [PlannedMachine] {
    var members: [ClusterMember] { compactMap(\.member) }

    /// The hosts for `store` in the operator's config file.
    var outsideHosts: [String] { filter { $0.role == .member }.compactMap(\.outside) }
}
