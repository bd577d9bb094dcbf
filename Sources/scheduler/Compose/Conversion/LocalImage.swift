internal import UnitFiles

extension ComposeConversion {
    /// A path of the workstation that is only read, and is pushed as a `FileImage`.
    package struct LocalImage: Equatable, Sendable {
        package let path: String
        package let shownPath: String
        /// Two paths may share it, because the tag stands for the content.
        package let repository: String
        package let isFile: Bool
        package let skipsGit: Bool

        init(_ path: String, _ context: ConversionContext) {
            let project = context.project
            let name = Path.relative(path, to: project.directory).joined(separator: "/")
                .lowercased()
            let words = name.suffix(Limits.name).split {
                !$0.isASCII || !($0.isLetter || $0.isNumber)
            }
            self.path = path
            shownPath = context.bindMounts.shown(path)
            repository =
                FileImage.repositoryPrefix
                + (words.isEmpty ? "project" : words.joined(separator: "-"))
            isFile = project.workstation.isFile(path)
            skipsGit = Path.contains(path, project.directory)
        }
    }
}

extension ComposeConversion.Inputs {
    /// A comma would end the target in podman's `--mount`.
    func canMountImage(at target: String) -> Bool { mountsImages && !target.contains(",") }
}
