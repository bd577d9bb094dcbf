internal import Base
internal import CloudConfig
internal import CommandBase
internal import Templates

/// Prints the outcome of a run, which comes as JSON because it may come from another machine.
struct ProvisionOutput {
    /// The exit code for a cloud-config that has an error.
    static let invalidConfig: Int32 = 4

    private let session: CommandContext
    /// Starts each line.
    private let prefix: String

    init(_ session: CommandContext, machine: String? = nil) {
        self.session = session
        prefix = machine.map { "\($0): " } ?? ""
    }

    static func messages(of outcome: JSON) -> [Diagnostic] {
        outcome["messages"]?.items?.compactMap(Diagnostic.init) ?? []
    }

    /// For a run on this machine. Throws its exit code.
    func finish(_ outcome: JSON, isPlan: Bool = false) throws(CommandError) {
        let result = outcome["result"]?.text
        if session.isJSON { session.print(outcome) } else { print(outcome) }
        guard result == "invalid" || result == "failed" else { return }
        if !session.isJSON {
            let effect =
                outcome["changes"]?.items?.isEmpty == false
                ? "was applied only in part" : "was not applied"
            session.note("the cloud-config \(isPlan ? "cannot be applied" : effect)")
        }
        throw CommandError(.exited(result == "invalid" ? ProvisionOutput.invalidConfig : 1), "")
    }

    /// Without the messages in `omitting`, which were printed before.
    func print(_ outcome: JSON, omitting: [Diagnostic] = []) {
        for file in outcome["files"]?.items ?? [] { printDiff(file) }
        for change in outcome["changes"]?.items?.compactMap(\.text) ?? [] { line(change) }
        if outcome["result"]?.text == "unchanged" { line("nothing to change") }
        session.terminal.flush()
        for message in ProvisionOutput.messages(of: outcome) where !omitting.contains(message) {
            session.terminal.printError(prefix + message.description)
        }
    }

    private func line(_ text: String) { session.terminal.print(TerminalText.escape(prefix + text)) }

    private func printDiff(_ file: JSON) {
        let label = { (key: String) in
            TerminalText.escape("\(prefix)\(file["path"]?.text ?? "") (\(file[key]?.text ?? ""))")
        }
        let names = (old: label("old_attributes"), new: label("new_attributes"))
        let header = "--- \(names.old)\n+++ \(names.new)"
        guard let old = file["old"]?.text, let new = file["new"]?.text else {
            let reason =
                file["secret"]?.isTrue == true
                ? "not all users may read it" : "it is binary or large"
            return session.terminal.print("\(header)\n(the content is not shown: \(reason))")
        }
        let diff = Difference.unified(Array(old.utf8), Array(new.utf8), names: names)
        session.terminal.print(
            diff.isEmpty ? header : TerminalText.escape(Array(diff.dropLast()), keepingLayout: true)
        )
    }
}
