internal import ArgumentParser
internal import Base
internal import CommandBase
internal import Compose
internal import UnitFiles
package import Volumes

extension MountMerge.Choice: ExpressibleByArgument {}

/// Asks what to do about the disputed files of a relative mount.
struct MountQuestion {
    let client: ProjectClient
    /// The answer on the command line.
    let given: MountMerge.Choice?
    let isDryRun: Bool

    /// The paths that one message names.
    private static let shown = 20

    private var session: CommandContext { client.session }

    func choice(for merge: MountMerge, of mount: MountDelivery.Mount) throws(CommandError)
        -> MountMerge.Choice
    {
        for (paths, state) in [
            (merge.conflicts, "changed both here and by the service"),
            (merge.deletions, "deleted here, but still in the volume"),
        ] where !paths.isEmpty {
            let (first, rest) = (
                paths.prefix(MountQuestion.shown), paths.count - MountQuestion.shown
            )
            session.note(
                "\(state): \(Formatting.names(first.map(mount.shown)))"
                    + (rest > 0 ? " and \(rest) more" : ""))
        }
        let path = mount.shownPath.printable
        if !merge.mayReplace {
            session.note(
                "the service's files in '\(path)' may be a database, so they are never replaced one by "
                    + "one. To replace them all, use 'martlet volume import "
                    + "\(mount.volume.fullName(in: client.name))'")
            guard given != .replace else { throw .failed("cannot replace the files of '\(path)'") }
        }
        if let choice = given ?? merge.obviousChoice ?? (isDryRun ? .keep : nil) { return choice }
        guard session.terminal.canAsk else {
            throw .usage(
                "refusing to choose between the versions of '\(path)': there is no terminal to ask on. "
                    + "Add '--on-conflict keep' for the volume's"
                    + (merge.mayReplace ? ", or '--on-conflict replace' for yours" : ""))
        }
        if merge.mayReplace,
            session.terminal.confirm(
                "apply your changes to these files, and lose the volume's versions?")
        {
            return .replace
        }
        try session.confirm(false, "keep the volume's versions, and deploy")
        return .keep
    }
}
