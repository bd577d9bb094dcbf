package import Base
package import EventLoop

/// Requests to systemd through systemctl(1), for where `SystemdBus` cannot be used: on a directory
/// tree, before D-Bus is up, and in a release that may have broken it.
package struct Systemctl {
    /// systemctl could not run or could not answer.
    package struct Failure: Error, Equatable, Sendable, CustomStringConvertible {
        package var description: String
    }

    /// systemctl's exit status for a unit that does not exist.
    package static let notInstalled: Int32 = 5

    package let loop: Loop
    private let root: String?

    /// - Parameter root: the directory tree to work on; nil for the running system.
    package init(root: String? = nil, loop: Loop) {
        self.root = root
        self.loop = loop
    }

    /// Runs systemctl, and the loop until it has ended.
    package func run(
        _ arguments: [String], _ units: [String] = [], timeout: Instant.Span = Limits.command
    ) -> Subprocess {
        Subprocess(words(arguments, units), timeout: timeout, on: loop)
    }

    /// Starts systemctl; `then` is called in a later turn.
    package func start(
        _ arguments: [String], _ units: [String] = [], then: @escaping (Subprocess) -> Void
    ) {
        Subprocess.start(words(arguments, units), on: loop, then: then)
    }

    package func isActive(_ unit: String) throws(Failure) -> Bool {
        let done = run(["is-active"], [unit])
        // It prints the state, also of a unit that does not exist.
        guard done.status != nil, !done.output.isEmpty else {
            throw Failure(description: "cannot read the state of '\(unit)': \(done.errors)")
        }
        return done.status == 0
    }

    /// The wanted properties of each unit, in the order of `units`.
    package func show(_ properties: [String], of units: [String]) throws(Failure) -> [String] {
        let done = run(["show", "--property", properties.joined(separator: ",")], units)
        let blocks = done.output.split(separator: "\n\n").map(String.init)
        guard done.status == 0, blocks.count == units.count else {
            throw Failure(description: "cannot read the state of the units: \(done.errors)")
        }
        return blocks
    }

    private func words(_ arguments: [String], _ units: [String]) -> [String] {
        ["systemctl", "--no-ask-password"] + (root.map { ["--root", $0] } ?? []) + arguments
            + (units.isEmpty ? [] : ["--"] + units)
    }
}
