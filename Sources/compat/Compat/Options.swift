/// The options and operands of a command line. A long option may have one dash or two.
package struct Options: Equatable, Sendable {
    package struct Option: Equatable, Sendable {
        package var name: String
        /// "true" or "false" for a switch.
        package var value: String
    }

    /// Lists are separated by spaces; an entry is a name, or `LETTER:name`.
    package struct Syntax: Sendable {
        var switches: Set<String> = []
        var valued: Set<String> = []
        var aliases: [String: String] = [:]
        /// An unknown long option is taken to have a value.
        var isOpen = false

        package init(switches: String, valued: String = "", isOpen: Bool = false) {
            self.isOpen = isOpen
            self.switches = Set(switches.split(separator: " ").map { add(String($0)) })
            self.valued = Set(valued.split(separator: " ").map { add(String($0)) })
        }

        private mutating func add(_ entry: String) -> String {
            let (alias, name) = entry.halves(at: ":")
            aliases[alias] = name
            return name ?? alias
        }

        fileprivate func knows(_ name: String) -> Bool {
            switches.contains(name) || valued.contains(name)
        }
    }

    package var all: [Option] = []
    package var operands: [String] = []

    /// Without `interspersed`, the first operand ends the options.
    package init(_ words: [String], _ syntax: Syntax, interspersed: Bool = false) throws(Failure) {
        var rest = words[...]
        while let word = rest.popFirst() {
            if word == "--" { break }
            if word.hasPrefix("-"), word != "-" {
                try read(word, &rest, syntax)
                continue
            }
            operands.append(word)
            if !interspersed { break }
        }
        operands += rest
    }

    private mutating func read(_ word: String, _ rest: inout ArraySlice<String>, _ syntax: Syntax)
        throws(Failure)
    {
        let isLong = word.hasPrefix("--")
        var (typed, value) = String(word.dropFirst(isLong ? 2 : 1)).halves(at: "=")
        if !isLong, !syntax.knows(syntax.aliases[typed] ?? typed) {
            // Letters in one word, as in -it and -p80:80.
            var letters = word.dropFirst()
            while letters.count > 1, let name = syntax.aliases[String(letters.prefix(1))],
                syntax.switches.contains(name)
            {
                all.append(Option(name: name, value: "true"))
                letters.removeFirst()
            }
            typed = String(letters.prefix(1))
            let attached = letters.dropFirst(letters.dropFirst().hasPrefix("=") ? 2 : 1)
            value = attached.isEmpty ? nil : String(attached)
        }
        let name = syntax.aliases[typed] ?? typed
        guard syntax.knows(name) || syntax.isOpen && isLong else {
            throw Failure("unknown option '\(word)'")
        }
        if syntax.switches.contains(name) {
            let isOff = ["false", "0", "f"].contains(value?.lowercased() ?? "")
            return all.append(Option(name: name, value: isOff ? "false" : "true"))
        }
        guard let value = value ?? rest.popFirst() else {
            throw Failure("the option '\(word)' needs a value")
        }
        all.append(Option(name: name, value: value))
    }

    package subscript(name: String) -> String? { all.last { $0.name == name }?.value }

    package func values(_ name: String) -> [String] { all.filter { $0.name == name }.map(\.value) }

    package func has(_ name: String) -> Bool { self[name] == "true" }

    package mutating func add(_ name: String, _ value: String) {
        all.append(Option(name: name, value: value))
    }

    /// Removes an option, and returns its values.
    @discardableResult
    package mutating func take(_ name: String) -> [String] {
        defer { all.removeAll { $0.name == name } }
        return values(name)
    }

    /// The options as `--name=value`.
    package var flags: [String] { all.map { "--\($0.name)=\($0.value)" } }
}
