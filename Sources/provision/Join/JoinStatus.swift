/// Why a step did not succeed.
package enum JoinFailure: Error, Equatable, Sendable, CustomStringConvertible {
    /// It may work next time.
    case transient(String)
    /// It will not work until somebody changes the configuration.
    case refused(String)

    package var description: String {
        switch self {
        case .transient(let message), .refused(let message): message
        }
    }
}

/// What the daemon reports in its status file, its log and `systemctl status`.
package struct JoinStatus: Equatable, Sendable {
    package enum State: String, Equatable, Sendable { case joining, joined, refused, removed }

    package let state: State
    package let message: String

    /// The message may come from another machine; it is made one short line.
    package init(_ state: State, _ message: String) {
        self.state = state
        var line = ""
        for scalar in message.unicodeScalars where line.utf8.count < Limits.message {
            line.unicodeScalars.append(scalar.properties.generalCategory == .control ? " " : scalar)
        }
        self.message = line
    }

    package var file: String {
        "state = \(state.rawValue)\nmessage = \(quoted(message))\nversion = 1\n"
    }

    /// The command that a member names in its message while it waits for a recovery.
    static let recoveryCommand = "martlet cluster recover"

    /// The released status file has no field for this, so it is read from the message.
    package static func awaitsRecovery(message: String) -> Bool {
        message.contains(recoveryCommand)
    }

    package static func isJoined(file: String) -> Bool { file.hasPrefix("state = joined\n") }
}

/// A value of a config file, quoted if it has to be.
func quoted(_ value: String) -> String {
    guard value.unicodeScalars.contains("#") || value.hasPrefix("\"") else { return value }
    var text = "\""
    for scalar in value.unicodeScalars {
        if scalar == "\"" || scalar == "\\" { text += "\\" }
        text.unicodeScalars.append(scalar)
    }
    return text + "\""
}
