/// Reads Compose projects, and converts their services to Quadlet units.
///
/// - `ComposeProject` is the entry point. `ComposeRequest` says which project, and `Workstation`
///   supplies the files and the environment.
/// - `ProjectFiles` finds the files and the name. `Loader` reads them into `Node`s, with
///   `Interpolation`, `LongForm` and `Merge`, and follows `extends` and `include`.
/// - `Service` has what other services must know of one. `ServiceConverter` writes its unit, and
///   `BindMounts` decides whether a path of the workstation travels with the unit or is a volume.
/// - `ComposeRun` changes a service for `martlet compose run`, and `ComposeConfig` prints a project.
///
/// Invariants:
/// - A file means what it means to Docker Compose; Tests/Differential/compose_config.py compares
///   how they read it, and Tests/Cases/docker what it does.
/// - Every key is converted, warned about or refused, with its file and line.
/// - A unit's text depends only on the project's content, and not on its folder or its line
///   numbers.
/// - Every unit has passed `UnitSubmission`.
/// - Only `ComposeError` is thrown. The inner functions do not declare that, for their closures'
///   sake.
///
/// Imports: `YAML`, `UnitFiles`, `Containers`, `Fleet`, `NetworkModel`, `Wire`, `Base`. Never: the
/// store, the file system, the order in which services start.
internal import Base

/// A notice, a warning or an error, and where it applies.
package struct ComposeMessage: Hashable, Sendable, CustomStringConvertible {
    /// Relative to the working directory, if it is below that. Empty for the project as a whole.
    package var file: String
    /// From 1 on; 0 for the file as a whole.
    package var line: Int
    package var text: String
    /// The service that a notice is about, if it is about one.
    package var service: String?

    init(_ text: String, at place: Place) {
        let (scalars, half) = (text.unicodeScalars, Limits.message / 2)
        let isLong = !scalars.dropFirst(Limits.message).isEmpty
        file = place.file
        line = place.line
        self.text =
            isLong ? "\(Substring(scalars.prefix(half)))…\(Substring(scalars.suffix(half)))" : text
    }

    package var description: String {
        let place = file.isEmpty ? "" : line == 0 ? "\(file): " : "\(file):\(line): "
        return TerminalText.escape(place + text)
    }
}

/// Why a project cannot be read or converted: at least one message, and at most one for each
/// service.
package struct ComposeError: Error, Equatable, Sendable, CustomStringConvertible {
    package var messages: [ComposeMessage]

    package var description: String { messages.map(\.description).joined(separator: "\n") }

    static func catching<Value>(_ body: () throws -> Value) throws(ComposeError) -> Value {
        do {
            return try body()
        } catch {
            throw error as? ComposeError ?? Place().error("\(error)")
        }
    }
}

struct Place: Hashable, Sendable {
    var file = ""
    var line = 0

    func error(_ text: String) -> ComposeError {
        ComposeError(messages: [ComposeMessage(text, at: self)])
    }
}

/// Collects warnings and notices, each once.
final class Messages {
    private(set) var warnings: [ComposeMessage] = []
    private(set) var notices: [ComposeMessage] = []
    private var seen: Set<ComposeMessage> = []

    func warn(_ text: String, at place: Place) {
        let message = ComposeMessage(text, at: place)
        if seen.insert(message).inserted { warnings.append(message) }
    }

    func note(_ text: String, at place: Place, about service: String? = nil) {
        var message = ComposeMessage(text, at: place)
        message.service = service
        if seen.insert(message).inserted { notices.append(message) }
    }
}
