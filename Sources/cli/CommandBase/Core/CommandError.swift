/// Why a command ended without success: its exit code, and the message for standard error.
package struct CommandError: Error, Equatable {
    package enum Kind: Equatable, Sendable {
        /// The command was valid but failed: exit code 1.
        case failed
        /// A usage error: exit code 2.
        case usage
        /// The failure is already reported, or standard output is closed: exit code 1, no message.
        case silent
        /// A program that the command ran has exited: its exit code, no message.
        case exited(Int32)
    }
    package var kind: Kind
    package var message: String

    package init(_ kind: Kind, _ message: String) {
        self.kind = kind
        self.message = message
    }

    package static func failed(_ message: String) -> CommandError { CommandError(.failed, message) }
    package static func usage(_ message: String) -> CommandError { CommandError(.usage, message) }

    package var exitCode: Int32 {
        switch kind {
        case .failed, .silent: 1
        case .usage: 2
        case .exited(let code): code
        }
    }

    /// Whether `message` should be printed.
    package var hasMessage: Bool { kind == .failed || kind == .usage }
}
