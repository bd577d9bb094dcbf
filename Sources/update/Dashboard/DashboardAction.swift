package import Base

/// Everything that the dashboard changes is a command of `martlet`, run as the signed-in user.
package enum DashboardAction {
    /// The name of an uploaded file.
    package static func isFileName(_ name: String) -> Bool {
        (1...128).contains(name.utf8.count) && name.first != "." && name.first != "-"
            && !name.hasSuffix(".new")
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-+".contains($0)) }
    }

    /// `files` are the uploaded ones, in `folder`. No text of the request can become an option.
    package static func arguments(
        _ action: String, _ request: JSON, files: [String], in folder: String
    )
        throws(Refusal) -> [String]
    {
        func text(_ name: String) throws(Refusal) -> String {
            guard let text = request[name]?.text, (1...256).contains(text.utf8.count),
                !text.utf8.contains(0)
            else { throw Refusal(400, "'\(name)' must be a string of 1 to 256 bytes") }
            return text
        }
        func options(_ names: String...) throws(Refusal) -> [String] {
            var words: [String] = []
            for name in names
            where request[name] != nil && request[name] != .string("")
                && request[name] != .bool(false)
            {
                words.append(
                    request[name] == .bool(true) ? "--\(name)" : "--\(name)=\(try text(name))")
            }
            return words
        }
        func paths(withDeltas: Bool) throws(Refusal) -> [String] {
            let file = try text("file")
            guard files.contains(file) else { throw Refusal(404, "no file '\(file)' was uploaded") }
            return ([file] + files.filter { withDeltas && $0.hasPrefix(file + ".from-") }).map {
                "\(folder)/\($0)"
            }
        }
        switch action {
        case "plan":
            return try ["update", "plan"] + options("now", "allow-downgrade") + ["--"]
                + paths(withDeltas: false)
        case "rollout":
            let flags = try options("now", "allow-downgrade")
            return try ["update", "rollout", "--yes", "--no-block"] + flags + ["--"]
                + paths(withDeltas: true)
        case "pause", "resume", "abort": return ["update", action]
        case "roll-back": return ["update", "abort", "--roll-back"]
        case "add-release":
            let flags = try options("app", "payload-version")
            return try ["update-server", action] + flags + ["--"] + paths(withDeltas: false)
        case "set-channel":
            return try ["update-server", action] + options("app") + [
                "--", text("channel"), text("version"),
            ]
        case "set-group":
            let flags = try options("app", "channel", "stages", "max-failures")
            return try ["update-server", action] + flags + ["--", text("group")]
        case "pause-group", "resume-group":
            let verb = String(action.prefix { $0 != "-" })
            return try ["update-server", verb] + options("app") + ["--", text("group")]
        default: throw Refusal(404, "there is no action '\(action)'")
        }
    }
}
