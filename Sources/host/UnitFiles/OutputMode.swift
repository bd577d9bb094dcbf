/// How a container's output reaches the journal. The agent marks each entry of the unit with it, so that a
/// reader can tell the container's lines from podman's.
package enum OutputMode: String, Sendable {
    /// podman stays attached, and copies the output to its own.
    case attached
    /// conmon writes it, with the container's ID.
    case detached

    package static let field = "MARTLET_OUTPUT"

    /// Nil for a Quadlet file that decides itself where its output goes, or detaches podman.
    package init?(_ file: UnitFile) {
        let arguments = file.settings.filter { $0.key == "PodmanArgs" }
            .flatMap { UnitWords($0.value).all.compactMap(\.text) }
        let hasOwnFlag = arguments.contains { word in
            ["--log-", "--detach", "--attach"].contains(where: word.hasPrefix)
                || word.hasPrefix("-") && !word.hasPrefix("--")
                    && word.contains { "ad".contains($0) }
        }
        let keys = ["LogDriver", "LogOpt", "StandardOutput", "StandardError"]
        guard !hasOwnFlag, !file.settings.contains(where: { keys.contains($0.key) }) else {
            return nil
        }
        self = file.value("Service", "Type") == "oneshot" ? .attached : .detached
    }

    /// The lines that the Quadlet file gets. With an attached podman, the log driver would write each
    /// line a second time. podman 4.4 has no `LogDriver=`.
    package var settings: String {
        "[Service]\nLogExtraFields=\(OutputMode.field)=\(rawValue)\n"
            + (self == .attached ? "[Container]\nPodmanArgs=--log-driver=none\n" : "")
    }
}
