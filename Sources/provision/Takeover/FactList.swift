/// Lines of the form `@NAME VALUE`. Other lines are skipped, and a name may be repeated.
struct FactList: Equatable, Sendable {
    private var values: [String: [String]] = [:]

    init(_ text: String) {
        for line in text.split(whereSeparator: \.isNewline) where line.first == "@" {
            let name = line.dropFirst().prefix { $0 != " " }
            let value = line.dropFirst(name.count + 1).drop { $0 == " " }
            values[String(name), default: []].append(String(value))
        }
    }

    subscript(name: String) -> String? { values[name]?.first }

    func has(_ name: String) -> Bool { values[name] != nil }

    func all(_ name: String) -> [String] { values[name] ?? [] }

    /// The words of each line.
    func rows(_ name: String) -> [[String]] {
        all(name).map { $0.split(whereSeparator: \.isWhitespace).map(String.init) }
    }

    func number(_ name: String) -> Int? { self[name].flatMap { Int32($0) }.map(Int.init) }
}
