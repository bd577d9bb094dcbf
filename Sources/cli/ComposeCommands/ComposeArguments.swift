internal import CommandBase

/// Turns a command line as Docker Compose takes it into one for our parser.
///
/// The options of `ComposeOptions` may stand before the verb, as in `martlet compose -f shop.yaml up`.
/// The parser knows `-f` only as `--file`, because after `logs` it means `--follow`, and after
/// `rm` `--force`.
package enum ComposeArguments {
    private static let names = [
        "--file", "-p", "--project-name", "--env-file", "--profile", "--project-directory",
        "--progress",
    ]
    /// The options of `exec` and `run` that take a value.
    private static let commandOptions = [
        "--index", "-e", "--env", "-u", "-w", "--workdir", "-l", "--label", "--entrypoint",
        "--on-conflict", "--name", "--pull", "--progress", "-v", "--volume", "--publish",
    ]
    /// Docker's flags for output that martlet does not have, or has anyway.
    private static let cosmetic = [
        "--quiet-pull", "--quiet-build", "--no-color", "--no-ansi", "--timestamps", "--no-trunc",
    ]

    /// `start` is the index of the word "compose".
    /// `hasPassword` says that the environment names a password file.
    package static func movingOptionsAfterVerb(
        in arguments: [String], at start: Int, hasPassword: Bool = false
    ) -> [String] {
        var (kept, moved) = (Array(arguments[...start]), [String]())
        var rest = arguments[(start + 1)...]
        while let word = rest.first, word.hasPrefix("-"), word != "--" {
            let option = take(&rest)
            let isOurs = names.contains { option.first == $0 || option.firstHas(prefix: $0 + "=") }
            if isOurs { moved += option } else { kept += option }
        }
        guard let verb = rest.popFirst() else { return kept }
        switch verb {
        case "logs": moved += rest.filter { $0 == "--timestamps" || !cosmetic.contains($0) }
        case "rm", "remove": moved += rest
        case "exec", "run":
            moved += command(rest, of: verb, hasPassword: hasPassword || namesPassword(kept))
        default:
            while let word = rest.first, word != "--" { moved += timeout(take(&rest), of: verb) }
            moved += rest
        }
        return kept + [verb] + moved
    }

    /// Removes one argument, with its value if it is one of ours or a global option.
    private static func take(_ rest: inout ArraySlice<String>, also others: [String] = [])
        -> [String]
    {
        var word = rest.removeFirst()
        if word == "-f" { word = "--file" }
        for (short, long) in [("-f", "--file"), ("-p", "--project-name")]
        where word.hasPrefix(short) && word != short {
            word = "\(long)=\(word.dropFirst(short.count).trimmingPrefix("="))"
        }
        let valued = names + GlobalOptions.namesWithValue + ["--wait-timeout", "--ansi"] + others
        let option = [word] + (valued.contains(word) ? rest.popFirst().map { [$0] } ?? [] : [])
        return cosmetic.contains(word) || value(of: "--ansi", in: option) != nil ? [] : option
    }

    private static func value(of name: String, in option: [String]) -> String? {
        if option.count == 2, option[0] == name { return option[1] }
        return option.firstHas(prefix: name + "=")
            ? String(option[0].dropFirst(name.count + 1)) : nil
    }

    /// Docker's `--wait-timeout` is our `--timeout`, and its `--timeout` has no unit.
    private static func timeout(_ option: [String], of verb: String) -> [String] {
        if let seconds = value(of: "--wait-timeout", in: option) {
            return seconds == "0" ? [] : ["--timeout", seconds]
        }
        guard ["down", "stop", "restart"].contains(verb),
            let seconds = value(of: "--timeout", in: option), UInt32(seconds) != nil
        else { return option }
        return ["-t", seconds]
    }

    // MARK: exec and run

    /// The words after the service are a command for the container.
    private static func command(_ words: ArraySlice<String>, of verb: String, hasPassword: Bool)
        -> [String]
    {
        var (rest, options) = (words, [[String]]())
        while let word = rest.first, word.hasPrefix("-"), word != "--" {
            rest = separated(word, of: verb) + rest.dropFirst()
            options.append(take(&rest, also: commandOptions))
        }
        let hasPassword = hasPassword || namesPassword(Array(options.joined()))
        let own = options.flatMap { option -> [String] in
            guard let user = value(of: "--user", in: option),
                verb == "run" || !hasPassword && !isLogin(user)
            else { return option }
            return ["-u", user]
        }
        if rest.first == "--" { rest.removeFirst() }
        guard let service = rest.popFirst() else { return own }
        return own + [service] + (rest.first == "--" ? [] : ["--"]) + rest
    }

    private static func namesPassword(_ words: [String]) -> Bool {
        words.contains { $0.hasPrefix("--password-file") }
    }

    /// Gives each letter of `-itu` a word, and each joined value, which may be empty.
    private static func separated(_ word: String, of verb: String) -> [String] {
        guard !word.hasPrefix("--") else {
            let name = String(word.prefix { $0 != "=" })
            return name != word && commandOptions.contains(name)
                ? [name, String(word.dropFirst(name.count + 1))] : [word]
        }
        let (first, rest) = (String(word.prefix(2)), word.dropFirst(2))
        // As a project's name, a port would run the command on other volumes.
        let name = verb == "run" && first == "-p" ? "--publish" : first
        guard !rest.isEmpty else { return [name] }
        if commandOptions.contains(name) { return [name, String(rest.trimmingPrefix("="))] }
        return ["-i", "-t", "-T", "-q"].contains(name) && rest.first != "="
            ? [name, "-" + rest] : [word]
    }

    /// `--user` has always named the store's user here, so NAME:PASSWORD still does.
    private static func isLogin(_ user: String) -> Bool {
        let parts = user.split(separator: ":", maxSplits: 1)
        return parts.count == 2 && parts[0] != parts[1] && UInt32(parts[0]) == nil
    }
}

extension [String] {
    fileprivate func firstHas(prefix: String) -> Bool { first?.hasPrefix(prefix) == true }
}
