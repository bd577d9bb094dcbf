internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Compose
internal import Projects
internal import UnitFiles
internal import VolumeControl
internal import VolumeFiles
internal import Volumes
internal import Wire

/// Brings the workstation's files into the volumes of a project's relative mounts.
///
/// It first compares and asks, and changes nothing until `send`.
struct MountDelivery {
    typealias Mount = ComposeConversion.LocalVolume

    private struct Update {
        let mount: Mount
        let local: [MountEntry]
        let calls: MountCalls
        var sent: [MountEntry] = []
        var edits: [MountMerge.Edit] = []
        /// It has edits, also ones that an interrupted command has sent.
        var restarts = false
    }

    /// Those that may still have their old files after the deployment. The first write to a mount may
    /// come after the comparison, and an old unit that starts once more brings back what it carries.
    private(set) var uncertain: [Mount] = []
    private var creations: [(mount: Mount, local: [MountEntry])] = []
    private var updates: [Update] = []
    private let client: ProjectClient
    private let question: MountQuestion
    /// Nil unless the user has the project's own role, which has no shell.
    private var relay: ProjectRelay?

    private var session: CommandContext { client.session }

    /// The services that get new files.
    var editedServices: Set<String> {
        Set(updates.filter(\.restarts).flatMap(\.mount.services))
    }

    /// An empty or missing path says nothing about the volume: most checkouts lack the data.
    init(_ mounts: [Mount], _ client: ProjectClient, _ question: MountQuestion) throws(CommandError)
    {
        (self.client, self.question) = (client, question)
        guard mounts.contains(where: { !$0.isEmpty }) else { return }
        relay = ProjectRelay(session).flatMap { $0.projects.contains(client.name) ? $0 : nil }
        let view = try client.read()
        let carried = Set(view.latentVolumes(ofProject: client.name))
        for mount in mounts where !mount.isEmpty {
            if !mount.isAttached, carried.contains(mount.volume) { uncertain.append(mount) }
            let machines = view.machines(with: mount.volume, ofProject: client.name)
            if !machines.isEmpty {
                for machine in machines { try compare(mount, on: machine, view) }
            } else if mount.isAttached {
                uncertain.append(mount)
            } else if view.volumes == nil,
                view.volumes(ofProject: client.name).contains(mount.volume)
            {
                skip(mount, "your role does not show the volumes")
            } else {
                creations.append((mount, try content(ofNew: mount)))
            }
        }
    }

    private func calls(for mount: Mount, on machine: String, _ view: ClusterView) -> MountCalls {
        MountCalls(
            mount.name, on: MachineShell(machine, view, session),
            as: relay == nil ? nil : client.name)
    }

    private func list(_ mount: Mount) throws(CommandError) -> [MountEntry] {
        try BlockingCalls(session).run { () throws(CommandError) in
            try CommandError.describing(mount.tree.list)
        }
    }

    private func content(ofNew mount: Mount) throws(CommandError) -> [MountEntry] {
        let start = "cannot copy '\(mount.shownPath.printable)' into its new volume"
        let local: [MountEntry]
        do { local = try list(mount) } catch {
            let pipe =
                "'sudo tar -C \(mount.shownPath.printable) -c . | martlet volume import "
                + "\(mount.volume.fullName(in: client.name))'"
            throw .failed(
                "\(start): \(error.message). Make it readable"
                    + (mount.name.isStateDirectory ? "" : ", or first run \(pipe)"))
        }
        guard let open = local.first(where: \.isOpen) else { return local }
        throw .failed(
            "\(start): a program is writing to '\(mount.shown(open.path))'. Stop it first, as with "
                + "'docker compose stop'")
    }

    /// The volume keeps its own record of what it has got, so a later deployment makes up for this.
    private func skip(_ mount: Mount, _ reason: String) {
        session.note("warning: edits of '\(mount.shownPath.printable)' are not sent: \(reason)")
    }

    private mutating func compare(_ mount: Mount, on machine: String, _ view: ClusterView)
        throws(CommandError)
    {
        guard view.machines[machine]?.keepsMounts == true else {
            return skip(mount, "'\(machine)' is offline, or runs an earlier release")
        }
        let calls = calls(for: mount, on: machine, view)
        let sent: [MountEntry]?
        let local: [MountEntry]
        do { (sent, local) = (try calls.sent(), try list(mount)) } catch {
            return skip(mount, error.message)
        }
        guard let sent else {
            if !mount.isAttached { skip(mount, "'\(machine)' does not have its volume yet") }
            return
        }
        var merge = MountMerge(local: local, sent: sent)
        guard !merge.edits.isEmpty else { return }
        if sent.isEmpty, question.given != .replace,
            !view.isRelativeMount(mount.volume, ofProject: client.name)
        {
            session.note(
                "the volume of '\(mount.shownPath.printable)' has data of its own, so it gets only "
                    + "what you change here from now on")
            return updates.append(Update(mount: mount, local: local, calls: calls))
        }
        let edited = merge.edits.count
        merge.compare(with: try calls.inspect(merge.inquiries))
        let edits = merge.accepted(try question.choice(for: merge, of: mount))
        if edits.count < merge.edits.count {
            session.note(
                "the volume stays without \(Formatting.count(merge.edits.count - edits.count, "local change")) "
                    + "of '\(mount.shownPath.printable)'")
        }
        updates.append(
            Update(
                mount: mount, local: local, calls: calls, sent: sent, edits: edits,
                restarts: !edits.isEmpty || merge.edits.count < edited))
    }

    // MARK: Sending

    /// What `send` does.
    var summary: [String] {
        creations.map { "copy '\($0.mount.shownPath.printable)' into a new volume" }
            + updates.filter { !$0.edits.isEmpty }.map {
                "send \(Formatting.count($0.edits.count, "change")) of "
                    + "'\($0.mount.shownPath.printable)' to its volume on '\($0.calls.machine)'"
            }
    }

    func send(for plan: DeploymentPlan) throws(CommandError) {
        for (mount, local) in creations { try create(mount, local, for: plan) }
        for update in updates where !update.edits.isEmpty {
            try update.calls.send(update.edits, from: update.mount.tree, local: update.sent)
        }
    }

    /// Comes after the deployment is stored, so that the next command restarts the services otherwise.
    func markAsSent() throws(CommandError) {
        for update in updates {
            try update.calls.send([], from: update.mount.tree, local: update.local)
        }
    }

    /// A deployed service may have run on several machines without the folder.
    func confirmCreations(in plan: DeploymentPlan, isAgreed: Bool) throws(CommandError) {
        let deployed = Set(plan.entries.filter { $0.stored != nil }.map(\.service.name))
        for (mount, _) in creations where !deployed.isDisjoint(with: mount.services) {
            try session.confirm(
                isAgreed,
                "copy '\(mount.shownPath.printable)' into a volume, which keeps "
                    + "\(Formatting.names(mount.services)) on one machine")
        }
    }

    private func create(_ mount: Mount, _ local: [MountEntry], for plan: DeploymentPlan)
        throws(CommandError)
    {
        let volumes = try VolumeClient(session, for: mount.volume.fullName(in: client.name))
        let creation = try CommandError.mapping(
            VolumeCreation(
                [mount.name], namespace: client.name, machine: nil,
                units: plan.units(tiedTo: mount.volume), in: volumes.view))
        let (next, blocking) = (
            try CommandError.describing(mount.tree.archive), BlockingCalls(session)
        )
        let read = { () throws(CommandError) in
            try blocking.run { () throws(CommandError) in try CommandError.describing(next) }
        }
        if let relay {
            guard !mount.name.isStateDirectory else {
                throw .failed(
                    "the role of a project cannot make a volume of the single file "
                        + "'\(mount.shownPath.printable)'. Mount its folder, or add ':ro'")
            }
            try relay.createVolume(
                mount.name.name, of: client.name, on: creation.machine, next: read)
        } else {
            try volumes.create(creation, isTrusted: true) { _ throws(CommandError) in try read() }
        }
        try calls(for: mount, on: creation.machine, volumes.view)
            .send([], from: mount.tree, local: local)
    }
}

extension ComposeConversion.LocalVolume {
    fileprivate var name: VolumeName {
        VolumeName(name: volume.name, isStateDirectory: volume.kind == .stateDirectory)
    }

    /// Attached files have the content of what their links lead to.
    fileprivate var tree: MountTree {
        MountTree(path, isFile: name.isStateDirectory, followsLinks: isAttached, skipsGit: skipsGit)
    }

    /// One of its entries, as the workstation has it.
    func shown(_ entry: String) -> String {
        (name.isStateDirectory ? shownPath : "\(shownPath)/\(entry)").printable
    }
}
