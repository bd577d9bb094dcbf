internal import UnitFiles

/// The settings of a unit that is being written, each with the place that it comes from.
struct UnitText {
    struct Line {
        var text: String
        var place: Place
        /// A warning about it is an error, as for what the user has written in `x-martlet`.
        var isStrict = false
        /// The key of the Compose file.
        var origin: String?
    }

    private var sections: [(title: String, lines: [Line])] = [
        "Unit", "Container", "Service", "X-Service",
    ]
    .map { ($0, []) }

    /// `value` is in the syntax of unit files.
    mutating func add(
        _ section: String, _ key: String, _ value: String, at place: Place, isStrict: Bool = false,
        from origin: String? = nil
    ) {
        let index = sections.firstIndex { $0.title == section } ?? sections.count
        if index == sections.count { sections.append((section, [])) }
        sections[index].lines.append(
            Line(text: "\(key)=\(value)", place: place, isStrict: isStrict, origin: origin))
    }

    /// Every line of the file, with `[X-Martlet]` last.
    var lines: [Line] {
        let ordered =
            sections.filter { $0.title != "X-Martlet" }
            + sections.filter { $0.title == "X-Martlet" }
        let all = ordered.filter { !$0.lines.isEmpty }.flatMap { title, lines in
            // A service that cannot be registered is reported at its header.
            let isStrict = title.hasPrefix("X-Service")
            return ["", "[\(title)]"].map {
                Line(text: $0, place: lines[0].place, isStrict: isStrict)
            } + lines
        }
        return Array(all.dropFirst())
    }

    var text: String { lines.map { $0.text + "\n" }.joined() }

    /// Text in a command line, where systemd would expand `%` and `$`.
    static func literal(_ text: String) -> String {
        text.unicodeScalars.flatMap { $0.isOne(of: "%$") ? [$0, $0] : [$0] }.string
    }

    /// Whether the text means the same without quotes, in every option.
    static func isPlain(_ text: String) -> Bool { text.isWord(with: "_./:=@,+-%$*") }

    /// One word of a list or a command, with nothing left to expand.
    static func word(_ text: String) -> String {
        isPlain(text) ? literal(text) : UnitWords.quote(literal(text))
    }

    static func duration(milliseconds: Int) -> String {
        milliseconds.isMultiple(of: 1_000) ? "\(milliseconds / 1_000)s" : "\(milliseconds)ms"
    }
}
