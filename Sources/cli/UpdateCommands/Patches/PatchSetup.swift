internal import Base
package import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
package import CommandBase
internal import Daemon
internal import EventLoop
internal import ImageCatalog
package import Patches
internal import Records
internal import Wire

/// Pushes builders, and changes the settings of patches.
package struct PatchSetup {
    private static let suffix = ".builder.tar"
    private let session: CommandContext

    package init(_ session: CommandContext) { self.session = session }

    package static func notice(_ patches: PatchState) -> String {
        "The cluster installs Debian's updates by itself, in the window \(patches.windowText)."
    }

    /// The builder that this program's kit has beside its release.
    private static var kitBuilder: String? {
        let folder = ProcessFacts.programDirectory + "../release"
        return (try? SmallFile.names(in: folder))?.first { $0.hasSuffix(suffix) }.map {
            "\(folder)/\($0)"
        }
    }

    /// Without a `path`, the kit's builder is pushed unless the cluster can do without it.
    package func turnOn(_ change: PatchChange, builder path: String?) throws(CommandError)
        -> ClusterView
    {
        let reader = ClusterReader(RecordKind.updating + [.pushedImages])
        let view = try session.read(reader, "read the state of updates").view
        let kit = try Self.kitBuilder.map(Self.describe).flatMap {
            PatchChange.needs($0, in: view) ? Self.kitBuilder : nil
        }
        let file = path ?? kit
        let builders = try file.map(Self.describe).map { [$0] } ?? view.patches.settings.builders
        if let obstacle = PatchChange.obstacle(to: builders, in: view) {
            let what = path.map { "use '\($0)', which is for version \(builders[0].version)" }
            throw .failed(
                "cannot \(what ?? "turn patches on"): \(obstacle.printable). "
                    + (view.machines(where: \.buildsPatches).isEmpty
                        ? "See 'martlet update status --all'"
                        : "Run 'martlet update patches on' with the CLI of that release's kit, or name its martlet-VERSION\(Self.suffix) with --builder")
            )
        }
        var change = change
        change.builder = try file.map(push)
        return try commit(change, "turn patches on")
    }

    /// What the job does on `PatchPlan.startingMachine`. False on any other.
    func start() throws(CommandError) -> Bool {
        let view = try session.updateCluster()
        guard let name = PatchPlan(view).startingMachine, view.machines[name]?.id == ThisMachine.id,
            let own = view.updateRecords[name]
        else { return false }
        var change = PatchChange()
        (change.isOn, change.isDefault) = (true, true)
        if !view.patches.settings.builders.contains(where: { $0.isFor(own) }) {
            change.builder = try push(
                ReleaseBuilder.pathOnDisk(of: own.version, genericKernel: own.genericKernel))
        }
        _ = try commit(change, "turn patches on")
        return true
    }

    /// Before the rollout of a bundle. Returns a warning if patches would end with that release.
    func pushBuilder(beside bundle: String, of version: String) throws(CommandError) -> String? {
        let settings = try session.updateCluster().patches.settings
        guard settings.isWanted else { return nil }
        let (path, base) = (
            String(bundle.dropLast(".update".count)) + Self.suffix, PatchVersion(version).base
        )
        guard Descriptor.exists(path), (try? Self.describe(path))?.version == version else {
            return !settings.on || settings.builders.contains { $0.version == base }
                ? nil
                : "there is no martlet-\(base)\(Self.suffix) beside the bundle, so that release gets no "
                    + "patches until you run 'martlet update patches on --builder FILE'"
        }
        var change = PatchChange()
        change.builder = try push(path)
        let patches = try commit(change, "add the builder of version \(version)").patches
        if !patches.settings.on {
            session.note(
                "after this rollout, the cluster installs Debian's updates by itself, in the window "
                    + "\(patches.windowText); 'martlet update patches off' prevents that")
        }
        return nil
    }

    /// A builder that is dropped loses its tag, and the cluster then deletes its image.
    package func commit(_ change: PatchChange, _ what: String) throws(CommandError) -> ClusterView {
        var view = ClusterView()
        try session.commit(what) { () throws(CommandError) in
            let revision = try session.readKey(SystemKeys.patchSettings, what)?.modRevision ?? 0
            view = try session.updateCluster()
            let now = Loop.wallClock.nanoseconds / 1_000_000_000
            let next = try CommandError.mapping(change.applied(in: view, at: now))
            let kept = next.builders.map(Self.name)
            let tags = exchange(&view.patches.settings, with: next).builders.map(Self.name)
                .filter { !kept.contains($0) }.map { ImageName($0).tagKey(in: "").key }
            let key = SystemKeys.patchSettings
            return [GuardedWrite(key: key, revision: revision, operation: .put(key, next.encoded))]
                + tags.map { GuardedWrite(key: $0, operation: .delete($0)) }
        }
        return view
    }

    /// Without its image.
    private static func describe(_ path: String) throws(CommandError) -> ReleaseBuilder {
        let name = path.split(separator: "/").last ?? ""
        guard name.hasPrefix("martlet-"), name.hasSuffix(suffix) else {
            throw .usage("'\(path)' is not named like a builder: martlet-VERSION\(suffix)")
        }
        let version = name.trimmingPrefix("martlet-").dropLast(suffix.count)
        let isGeneric = version.hasSuffix("-generic")
        return ReleaseBuilder(
            version: String(version.dropLast(isGeneric ? "-generic".count : 0)),
            genericKernel: isGeneric)
    }

    private static func name(of builder: ReleaseBuilder) -> String {
        "localhost/\(ReleaseBuilder.repository):\(String(builder.version.map { "~+".contains($0) ? "_" : $0 }))"
    }

    private func push(_ path: String) throws(CommandError) -> ReleaseBuilder {
        var builder = try Self.describe(path)
        session.note("sending the builder of version \(builder.version.printable)")
        builder.image = try ImagePush(session, in: nil, collectsWhenUnused: false)
            .push(archive: path, as: Self.name(of: builder))[0].reference
        return builder
    }
}
