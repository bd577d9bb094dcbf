package import ArgumentParser
internal import ClusterQueries
internal import CommandBase

package struct FolderOption: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The directory with the cluster's keys. Default: the one that your credentials came from.",
            valueName: "directory"))
    package var dir: String?

    package init() {}

    func find(_ session: CommandContext) throws(CommandError) -> OperatorFolder? {
        guard let dir else {
            let local = try? OperatorFolder(OperatorFolder.standardName)
            return OperatorFolder.find(session)
                ?? (local?.belongs(to: session) == true ? local : nil)
        }
        let folder = try OperatorFolder(dir)
        guard folder.belongs(to: session) else {
            throw .failed(
                "'\(dir)' has the keys of another cluster than your credentials. Add --config \(folder.config)"
            )
        }
        return folder
    }

    func require(_ session: CommandContext) throws(CommandError) -> OperatorFolder {
        guard let folder = try find(session) else {
            throw .failed(
                "a new machine needs the cluster's keys. Name the directory of 'martlet cluster create' or "
                    + "'init' with --dir")
        }
        return folder
    }
}
