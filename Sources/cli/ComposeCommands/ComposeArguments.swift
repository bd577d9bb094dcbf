internal import CommandBase

/// Accepts the options of `ComposeOptions` before the verb, as in `martlet compose -f shop.yaml
/// up`.
///
/// The parser knows `-f` only as `--file`, because after `logs` it means `--follow`.
package enum ComposeArguments {
    private static let names = [
        "--file", "-p", "--project-name", "--env-file", "--profile", "--project-directory",
        "--progress",
    ]

    /// `start` is the index of the word "compose".
    package static func movingOptionsAfterVerb(in arguments: [String], at start: Int) -> [String] {
        var (kept, moved) = (Array(arguments[...start]), [String]())
        var rest = arguments[(start + 1)...]
        while let word = rest.first, word.hasPrefix("-"), word != "--" {
            let option = take(&rest)
            let isOurs = names.contains { option[0] == $0 || option[0].hasPrefix($0 + "=") }
            if isOurs { moved += option } else { kept += option }
        }
        guard let verb = rest.popFirst() else { return kept }
        // The words after the service of `exec` are a command for the container.
        while let word = rest.first, word != "--", verb != "logs",
            verb != "exec" || word.hasPrefix("-")
        {
            moved += take(&rest)
        }
        if verb == "exec", let service = rest.popFirst() {
            moved += [service] + (service == "--" || rest.first == "--" ? [] : ["--"])
        }
        return kept + [verb] + moved + rest
    }

    /// Removes one argument, with its value if it is one of ours or a global option.
    private static func take(_ rest: inout ArraySlice<String>) -> [String] {
        var word = rest.removeFirst()
        if word == "-f" { word = "--file" }
        for (short, long) in [("-f", "--file"), ("-p", "--project-name")]
        where word.hasPrefix(short) && word != short {
            word = "\(long)=\(word.dropFirst(short.count).trimmingPrefix("="))"
        }
        guard (names + GlobalOptions.namesWithValue + ["--index"]).contains(word),
            let value = rest.popFirst()
        else { return [word] }
        return [word, value]
    }
}
