internal import UnitFiles
internal import YAML

/// A value that is one word of a manifest.
protocol Scalar: Equatable, Sendable {
    /// Nil when it is something else.
    init?(_ yaml: YAML)
    var yaml: YAML { get }
    /// The expected type in an error message: "must be a string".
    static var kind: String { get }
}

extension String: Scalar {
    static let kind = "a string: put it in quotes"
    init?(_ yaml: YAML) {
        guard yaml.plain == .text, case .scalar(let text, _) = yaml.content else { return nil }
        self = text
    }
    var yaml: YAML { .text(self) }
}

extension Int: Scalar {
    static let kind = "a non-negative integer"
    init?(_ yaml: YAML) {
        guard case .integer(let number)? = yaml.plain, (0...Limits.number).contains(number) else {
            return nil
        }
        self = number
    }

    /// From a line of a unit.
    init?(line: String) {
        guard let number = Int(line), (0...Limits.number).contains(number) else { return nil }
        self = number
    }
    var yaml: YAML { .word(String(self)) }
}

extension Bool: Scalar {
    static let kind = "true or false"
    init?(_ yaml: YAML) {
        guard case .truth(let truth)? = yaml.plain else { return nil }
        self = truth
    }
    var yaml: YAML { .word(self ? "true" : "false") }
}

/// A quantity such as "1.5Gi", "129e6" or "250m", times `scale` and rounded up.
private func quantity(_ yaml: YAML, scale: Double, atMost limit: Int) -> Int? {
    guard case .scalar(let text, _) = yaml.content else { return nil }
    let suffixes = ByteCount.units.map { ($0.0, Double($0.1)) } + [("m", 0.001), ("", 1)]
    let (suffix, factor) = suffixes.first { text.hasSuffix($0.0) }!
    let digits = text.dropLast(suffix.count)
    guard digits.allSatisfy("0123456789.eE+-".contains), let number = Double(digits), number >= 0
    else { return nil }
    // A decimal fraction may be slightly above its value as a Double.
    let amount = (number * factor * scale - 1e-6).rounded(.up)
    return amount <= Double(limit) ? max(0, Int(amount)) : nil
}

/// Thousandths of a core.
struct Cores: Scalar {
    static let kind = "a CPU amount, such as '2' or '250m'"
    var thousandths: Int

    init(_ thousandths: Int) { self.thousandths = thousandths }

    init?(_ yaml: YAML) {
        guard let amount = quantity(yaml, scale: 1_000, atMost: UnitFiles.Limits.cpu) else {
            return nil
        }
        thousandths = amount
    }

    /// "250m", "2"
    var word: String { thousandths % 1_000 == 0 ? "\(thousandths / 1_000)" : "\(thousandths)m" }
    var yaml: YAML { .text(word) }

    /// As `CPUQuota=` has it: "25%", "12.5%".
    var percent: String {
        let rest = thousandths % 10
        return rest == 0 ? "\(thousandths / 10)%" : "\(thousandths / 10).\(rest)%"
    }

    init?(percent: String) {
        guard percent.hasSuffix("%") else { return nil }
        let halves = percent.dropLast().split(separator: ".", omittingEmptySubsequences: false)
        guard let whole = halves.first.flatMap({ Int($0) }), halves.count <= 2,
            (0...UnitFiles.Limits.cpu / 10).contains(whole)
        else { return nil }
        let part = halves.count == 2 ? halves[1].utf8.count == 1 ? Int(halves[1]) : nil : 0
        guard let part, part >= 0 else { return nil }
        thousandths = whole * 10 + part
    }
}

struct ByteCount: Scalar {
    static let kind = "a memory size, such as '512Mi' or '2G'"
    var bytes: Int

    init?(_ yaml: YAML) {
        guard let amount = quantity(yaml, scale: 1, atMost: UnitFiles.Limits.memory) else {
            return nil
        }
        bytes = amount
    }

    fileprivate static let units = [
        ("Ti", 1 << 40), ("Gi", 1 << 30), ("Mi", 1 << 20), ("Ki", 1 << 10),
        ("T", 1_000_000_000_000), ("G", 1_000_000_000), ("M", 1_000_000), ("k", 1_000),
    ]

    /// As short as it can be.
    var yaml: YAML {
        let ways = ByteCount.units.filter { bytes > 0 && bytes % $0.1 == 0 }.map {
            "\(bytes / $0.1)\($0.0)"
        }
        return .text((ways + [String(bytes)]).min { $0.utf8.count < $1.utf8.count }!)
    }

    /// As systemd and `Memory=` have it: "512M", by 1024.
    var word: String {
        let unit = [("T", 40), ("G", 30), ("M", 20), ("K", 10)].first {
            bytes > 0 && bytes % (1 << $0.1) == 0
        }
        return unit.map { "\(bytes >> $0.1)\($0.0)" } ?? String(bytes)
    }

    init?(word: String) {
        guard let bytes = try? UnitSpec.parseMemory(word) else { return nil }
        self.bytes = bytes
    }
}

/// A number, or a word that stands for one: "25%" of the replicas, the name of a port.
enum Reference: Scalar {
    static let kind = "an integer or a string"
    case number(Int)
    case word(String)

    init?(_ yaml: YAML) {
        if let number = Int(yaml) {
            self = .number(number)
        } else if let word = String(yaml) {
            self = .word(word)
        } else {
            return nil
        }
    }

    var yaml: YAML {
        switch self {
        case .number(let number): number.yaml
        case .word(let word): word.yaml
        }
    }

    /// Of so many; nil when it is no share.
    func share(of count: Int, roundingUp: Bool) -> Int? {
        switch self {
        case .number(let number): return number
        case .word(let word):
            guard word.hasSuffix("%"), let percent = Int(word.dropLast()),
                (0...100).contains(percent)
            else { return nil }
            return (count * percent + (roundingUp ? 99 : 0)) / 100
        }
    }
}

struct Pair: Equatable, Sendable {
    var name: String
    var value: String

    init(_ name: String, _ value: String) {
        self.name = name
        self.value = value
    }

    /// "name=value"
    init?(_ text: String) {
        guard let equals = text.utf8.firstIndex(of: UInt8(ascii: "=")), equals != text.startIndex
        else { return nil }
        self.init(String(text[..<equals]), String(text[text.utf8.index(after: equals)...]))
    }

    var word: String { "\(name)=\(value)" }
}
