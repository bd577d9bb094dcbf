internal import Daemon

/// One of the user's clusters, each of which has a config file below ~/.config/martlet.
package struct UserContext {
    /// Nil for the one that is used when none is named.
    package let name: String?
    private let base: String?

    private static let standard = "default"

    package init(_ session: CommandContext) throws(CommandError) {
        try self.init(session.globalOptions, session.environment)
    }

    init(_ options: GlobalOptions, _ environment: [String: String]) throws(CommandError) {
        let variable = { environment[$0].flatMap { $0.isEmpty ? nil : $0 } }
        let given = options.context ?? variable("MARTLET_CONTEXT")
        if let given,
            given.first.map({ $0.isLetter || $0.isNumber }) != true
                || !given.allSatisfy({ $0.isLetter || $0.isNumber || "-_.".contains($0) })
        {
            throw .usage(
                "invalid context '\(given.printable)': use letters, digits, '-', '_' and '.'")
        }
        name = given == UserContext.standard ? nil : given
        base = variable("HOME").map { "\($0)/.config/martlet" }
    }

    /// Of its config file; nil without a home directory.
    package var path: String? {
        base.map { $0 + (name.map { "/contexts/\($0)" } ?? "") + "/config" }
    }

    /// The config files of all contexts that exist.
    package var allPaths: [String] { all.map(\.path) }

    private var all: [(name: String, path: String)] {
        guard let base else { return [] }
        let named = ((try? SmallFile.names(in: "\(base)/contexts")) ?? []).sorted()
            .map { (name: $0, path: "\(base)/contexts/\($0)/config") }
        return ([(UserContext.standard, "\(base)/config")] + named).filter {
            Descriptor.exists($0.path)
        }
    }

    func existingPath() throws(CommandError) -> String {
        if let path, Descriptor.exists(path) { return path }
        let names = all.map(\.name)
        throw .usage(
            "there is no context '\(name ?? UserContext.standard)'. "
                + (names.isEmpty
                    ? "'martlet cluster create --context NAME' makes one"
                    : "The contexts are \(Formatting.names(names))"))
    }
}
