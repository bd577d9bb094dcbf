internal import Base
internal import Client
internal import CloudConfig
internal import ClusterCommands
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import Join
internal import Membership
internal import NetworkModel
internal import Problems
internal import Provisioner
internal import Takeover
internal import UserOperations
internal import Wire

/// Adds machines to a running cluster.
final class Growth {
    let hosts: [CheckedHost]
    /// Those that an earlier run has begun come first.
    private(set) var machines: [PlannedMachine] = []
    private let folder: OperatorFolder
    private let survey: HostSurvey
    private let session: CommandContext
    private var run: InstallationRun?

    /// Checks the machines. `session` is a nested one.
    init(
        _ destinations: [String], _ folder: OperatorFolder, _ survey: HostSurvey,
        _ session: CommandContext
    )
        throws(CommandError)
    {
        (self.folder, self.survey, self.session) = (folder, survey, session)
        hosts = try survey.check(
            destinations, authorities: folder.authorities, known: KnownMachines(in: folder.path))
    }

    /// Chooses the machines' parts. `old` is a machine that they replace, and `more` names that change.
    func plan(replacing old: Retirement? = nil, isAgreed: Bool, more: [String] = [])
        throws(CommandError)
    {
        try finishEarlierRun(replacing: old?.machine)
        let fresh = hosts.filter { !$0.state.isAssigned }
        let health = try ClusterWait(session).working()
        let membership = Membership(
            health.view, members: try session.members().members, leaving: old?.machine)
        var layout: Layout?
        if !fresh.isEmpty {
            try checkCloudConfigs(membership.members.compactMap(ClusterMember.init))
            layout = try makeLayout(
                fresh, health, without: old?.isDead == true ? old?.machine : nil)
        }
        let changes = membership.changes(adding: layout?.reachable ?? 0)
        layout?.makeMembers(changes.members)
        let new = (layout?.machines ?? []).replacing(old?.machine)
        machines += new
        let run = InstallationRun(fresh, as: new, survey, authorities: folder.authorities, session)
        try run.confirm(isAgreed, more: changes.promotions.map { "make '\($0)' a member" } + more)
        run.onToken = { [session] (token, machine) throws(CommandError) in
            // Members of the last release know a token only by its record.
            let record = TokenRecord(token, note: "for \(machine.name)", created: Validity.now)
            let _: TxnResponse = try session.call("create a token") {
                $0.transact(record.creation, session.retryPolicy, then: $1)
            }
        }
        self.run = fresh.isEmpty ? nil : run
    }

    /// Returns when the machines work. `earlier` are the problems that the cluster may keep; nil for any.
    func install(earlier: [Problem]?) throws(CommandError) {
        let members = try listedMembers() + machines.members
        try run?.run(in: folder.path, members: members.withoutRepeatedAddresses) { folder }
        try ClusterWait(session).settle(
            machines, earlier: earlier, done: "all machines have joined")
        try MemberFollowing(session, folder).follow()
        ClusterWait(session).awaitRelease(on: machines)
    }

    private func listedMembers() throws(CommandError) -> [ClusterMember] {
        try session.members().members.compactMap(ClusterMember.init)
    }

    /// These machines count among the cluster's before the others get their roles.
    private func finishEarlierRun(replacing old: String?) throws(CommandError) {
        let (begun, known) = (hosts.filter(\.state.isAssigned), try KnownMachines(in: folder.path))
        guard !begun.isEmpty else { return }
        machines = begun.map {
            known[host: $0.remote.host] ?? PlannedMachine(host: $0.remote.host, as: $0.report)
        }.replacing(old)
        try InstallationRun(begun, as: machines, survey, authorities: folder.authorities, session)
            .run(in: folder.path, members: listedMembers()) { folder }
        try ClusterWait(session).settle(machines, earlier: nil, done: "all machines have joined")
    }

    private func makeLayout(_ fresh: [CheckedHost], _ health: ClusterHealth, without dead: String?)
        throws(CommandError) -> Layout
    {
        let (view, members) = (health.view, health.store.members.filter { $0.status != nil })
        let addresses = members.compactMap { Join.host(of: $0.peerAddress) }
        guard let address = members.lazy.compactMap({ try? view.agentAddress(of: $0.name) }).first
        else {
            throw .failed(
                "no member's scheduler is online to try the new machines. See 'martlet health'")
        }
        let agent = try session.client().machine(at: address)
        defer { agent.close() }
        let surveyed = try survey.probe(fresh, members: addresses, agent: agent)
        let names = view.machineNames + view.updateRecords.keys + health.store.members.map(\.name)
        let cluster = Layout.Cluster(
            names: names.filter { $0 != dead }, memberAddresses: addresses,
            range: view.network.range)
        return try CommandError.checked { () throws(Refusal) in
            try Layout(surveyed, joining: cluster)
        }
    }

    /// The members would refuse the machine only after its disk is erased.
    private func checkCloudConfigs(_ members: [ClusterMember]) throws(CommandError) {
        for role in [MachineRole.member, .worker] {
            let file = "'\(folder.path)/\(role.rawValue).yaml'"
            let listed = try members.isEmpty ? listedMembers() : members
            let reading = Validation.read(try folder.cloudConfig(of: role, listing: listed))
            guard reading.config?.cluster.flatMap({ JoinToken($0.token) }) != nil else {
                throw .failed(
                    "\(file) is invalid; see 'martlet provision validate'. Nothing was changed")
            }
        }
    }
}

extension [PlannedMachine] {
    fileprivate func replacing(_ old: String?) -> [PlannedMachine] {
        map {
            var machine = $0
            machine.replaces = old ?? machine.replaces
            return machine
        }
    }
}

extension [ClusterMember] {
    fileprivate var withoutRepeatedAddresses: [ClusterMember] {
        enumerated().filter { index, member in
            !self[..<index].contains { $0.address == member.address }
        }.map(\.element)
    }
}
