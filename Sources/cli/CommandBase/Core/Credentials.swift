package import Client

/// Passwords that are read.
package enum Password {
    /// The first line of a file.
    package static func line(of path: String) throws(CommandError) -> String {
        let line = try Descriptor.readFirstLine(path: path)
        guard !line.isEmpty else { throw .failed("no password in the first line of '\(path)'") }
        return String(decoding: line, as: UTF8.self)
    }

    /// Splits `name:password` at the first colon.
    package static func split(_ text: String) -> (name: String, password: String?) {
        guard let colon = text.firstIndex(of: ":") else { return (text, nil) }
        return (String(text[..<colon]), String(text[text.index(after: colon)...]))
    }
}

extension CommandContext {
    /// Who is asking, if anybody is named: `--user`, else `MARTLET_USER`.
    func credentials() throws(CommandError) -> Credentials? {
        try credentials(
            user: globalOptions.user ?? variable("MARTLET_USER"),
            passwordFile: globalOptions.passwordFile ?? variable("MARTLET_PASSWORD_FILE"),
            flags: "--")
    }

    /// From the values of a pair of options, whose names start with `flags`.
    package func credentials(
        user text: String?, passwordFile: String?, flags: String
    ) throws(CommandError) -> Credentials? {
        guard let text, !text.isEmpty else { return nil }
        let (user, given) = Password.split(text)
        guard !user.isEmpty else {
            throw .usage("invalid \(flags)user: the name before the colon is empty")
        }
        if let given { return Credentials(user: user, password: given) }
        if let passwordFile {
            return Credentials(user: user, password: try Password.line(of: passwordFile))
        }
        guard terminal.canAsk else {
            throw .usage(
                "missing password for user '\(user)': use \(flags)password-file or \(flags)user "
                    + "\(user):PASSWORD, or run in a terminal"
            )
        }
        return Credentials(user: user, password: terminal.ask(secret: "password for '\(user)': "))
    }
}
