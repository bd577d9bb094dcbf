package import UnitFiles

/// Finds out whether a command for a unit, such as `podman exec box ls`, is meant for the host of
/// the unit's container.
///
/// That is so if the command is a container tool, the unit starts its container with a command line
/// of its own, and the container does not have the tool. No other command may leave the container
/// unasked: an `rm` that an image lacks would delete the host's files.
package struct ContainerToolProbe: Equatable, Sendable {
    private static let tools: Set<Substring> = ["podman", "docker", "rkt", "crun", "runc"]
    /// The exit code of crun and runc when they cannot start a command.
    private static let runtimeFailure: UInt32 = 255

    /// A harmless command to run in the unit first.
    package let arguments: [String]

    /// Nil if the command runs in the unit in any case.
    package init?(_ command: [String], in unit: UnitName, _ file: UnitFile) {
        guard let program = command.first, let name = program.split(separator: "/").last,
            ContainerToolProbe.tools.contains(name), Quadlet(file, of: unit) == nil
        else { return nil }
        arguments = [program, "--version"]
    }

    /// Whether the result of `arguments` says that the container does not have the tool.
    /// A machine with an older release leaves that answer to the runtime.
    package func isMissing(code: UInt32, errors: String) -> Bool {
        if code == ContainerProcess.MissingProgram.exitCode {
            return errors.contains(ContainerProcess.MissingProgram.message(arguments[0]))
        }
        let text = errors.lowercased()
        return code == ContainerToolProbe.runtimeFailure
            && (text.contains("not found") || text.contains("no such file"))
    }
}
