/// A command that a member runs for the deployer of one project, whose role has neither the records
/// nor the shell that it needs.
///
/// The member runs the ordinary CLI with its own rights, so the words come from the table below and
/// from a small alphabet. None can name a file, another cluster or another namespace. The variable
/// `projectVariable` makes the CLI show and change only what belongs to the project.
///
/// `mounts` is the exception: any machine runs its helper for one of the project's relative mounts.
package struct ProjectCall: Equatable, Sendable {
    package static let projectVariable = "MARTLET_CALL_PROJECT"
    /// Who has presented the ticket, for the timeline.
    package static let callerVariable = "MARTLET_CALL_USER"

    private struct Form {
        let operands: ClosedRange<Int>
        /// One that ends in "=" takes a value.
        let options: [String]

        init(_ operands: ClosedRange<Int>, _ options: String...) {
            (self.operands, self.options) = (operands, options + ["--json", "--timeout="])
        }
    }

    private static let forms = [
        "health": Form(0...0, "--wait", "--watch"),
        "events": Form(0...0, "--machine=", "--unit=", "--steps", "--follow", "--lines="),
        "ingress list": Form(0...0), "service list": Form(0...0), "service show": Form(1...1),
        "service check": Form(1...1), "trace": Form(1...1, "--from="),
        "compose down": Form(0...0, "--volumes", "--yes"), "mounts": Form(3...3),
        "volume export": Form(1...1, "--machine=", "--copy="),
        "volume import": Form(1...1, "--machine=", "--owner=", "--yes"),
        "volume move": Form(2...2, "--machine=", "--rate=", "--no-block"),
        "volume promote": Form(1...1, "--machine=", "--from=", "--yes", "--no-block"),
        "volume cancel": Form(1...1, "--machine="),
        "volume prune": Form(1...1, "--machine=", "--yes"),
        "volume remove": Form(1...1, "--machine=", "--yes"),
        "volume backup": Form(1...1, "--machine="),
        "volume restore": Form(1...2, "--machine=", "--all", "--yes", "--output=-"),
    ]

    private let project: String
    private let verb: String
    private let words: [String]

    /// `arguments` are the ticket's: a verb such as "volume move", and then its words.
    package init(_ arguments: [String], for project: String) throws(Fault) {
        (self.project, verb, words) = (project, arguments.first ?? "", Array(arguments.dropFirst()))
        guard let form = ProjectCall.forms[verb] else {
            throw Fault(description: "the role of a project has no such command")
        }
        for word in words where !isAllowed(word, form) {
            throw Fault(
                description:
                    "the role of '\(project)' cannot use '\(word.prefix(100))' in '\(verb)'")
        }
        guard form.operands.contains(words.count { !$0.hasPrefix("-") }),
            verb != "mounts" || isOwnMount
        else {
            throw Fault(
                description: "with the role of '\(project)', '\(verb)' needs other arguments")
        }
    }

    package struct Fault: Error, Equatable, CustomStringConvertible {
        package let description: String
    }

    private var isOwnMount: Bool {
        words.count == 3 && ["sent", "inspect", "edit"].contains(words[0])
            && ["file", "folder"].contains(words[1]) && words[2].hasPrefix(project + ".")
    }

    private func isAllowed(_ word: String, _ form: Form) -> Bool {
        guard word.hasPrefix("-") else { return ProjectCall.isPlain(word[...]) }
        return form.options.contains { option in
            option.hasSuffix("=")
                ? word.hasPrefix(option) && ProjectCall.isPlain(word.dropFirst(option.count))
                : word == option
        }
    }

    private static func isPlain(_ word: Substring) -> Bool {
        let isAlphanumeric = { (sign: Character) in sign.isASCII && (sign.isLetter || sign.isNumber)
        }
        return word.first.map(isAlphanumeric) == true && word.utf8.count <= Limits.key
            && word.allSatisfy { isAlphanumeric($0) || "._-:@".contains($0) }
    }

    /// Without HOME, the CLI reads the machine's config file and not one of root's own.
    package func command(by caller: String) -> [String] {
        guard verb != "mounts" else { return ["martlet-scheduler", verb] + words }
        return [
            "env", "-u", "HOME", "\(ProjectCall.projectVariable)=\(project)",
            "\(ProjectCall.callerVariable)=\(caller)", "martlet",
        ] + verb.split(separator: " ").map(String.init)
            + [(verb == "compose down" ? "--project-name=" : "--namespace=") + project] + words
    }
}
