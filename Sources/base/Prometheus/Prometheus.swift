/// Writes metrics in the text format of Prometheus, without floating point numbers.
///
/// Imports: `Base`. Never: IO, what a metric means.
package import Base

/// Metrics as text, in the Prometheus format 0.0.4: for each family a line of help, one of its type,
/// and a line for each sample.
package struct Exposition {
    package private(set) var bytes: [UInt8] = []
    private var name = ""

    package init() {}

    package enum Kind: String { case counter, gauge, histogram }

    /// A number without a floating point: `digits` shifted right by `places` decimals.
    package struct Number {
        var digits: UInt64
        var places = 0
        var isNegative = false

        package init(_ whole: UInt64) { digits = whole }
        package init(_ whole: Int) { self.init(Int64(whole)) }

        package init(_ whole: Int64) {
            digits = whole.magnitude
            isNegative = whole < 0
        }

        package init(_ flag: Bool) { digits = flag ? 1 : 0 }

        package init(seconds span: Instant.Span) {
            digits = span.nanoseconds
            places = 9
        }

        init(digits: UInt64, places: Int) {
            self.digits = digits
            self.places = places
        }

        package var text: String {
            precondition(places >= 0, "decimals are counted from the point")
            var text = String(digits)
            guard places > 0 else { return isNegative ? "-" + text : text }
            text = String(repeating: "0", count: max(0, places + 1 - text.utf8.count)) + text
            var fraction = text.suffix(places)
            while fraction.last == "0" { fraction.removeLast() }
            let whole = text.dropLast(places)
            return (isNegative ? "-" : "") + whole + (fraction.isEmpty ? "" : "." + fraction)
        }
    }

    package typealias Label = (name: String, value: String)

    /// Begins a family; the samples that follow are its own.
    package mutating func family(_ name: String, _ kind: Kind, _ help: String) {
        precondition(!name.isEmpty && !help.isEmpty, "a family has a name and says what it is")
        self.name = name
        bytes += "# HELP \(name) \(Exposition.escaped(help, quotes: false))\n".utf8
        bytes += "# TYPE \(name) \(kind.rawValue)\n".utf8
        precondition(bytes.last == UInt8(ascii: "\n"), "every line ends")
    }

    package mutating func sample(_ number: Number, _ labels: Label...) {
        sample(number, labels)
    }

    private mutating func sample(_ number: Number, _ labels: [Label], suffix: String = "") {
        precondition(!name.isEmpty, "a sample belongs to a family")
        bytes += name.utf8
        bytes += suffix.utf8
        if !labels.isEmpty {
            let pairs = labels.map {
                "\($0.name)=\"\(Exposition.escaped($0.value, quotes: true))\""
            }
            bytes += "{\(pairs.joined(separator: ","))}".utf8
        }
        bytes += " \(number.text)\n".utf8
        precondition(bytes.last == UInt8(ascii: "\n"), "every line ends")
    }

    /// A family of one sample.
    package mutating func counter(_ name: String, _ number: Number, _ help: String) {
        family(name, .counter, help)
        sample(number)
        precondition(self.name == name, "a sample follows its family")
    }

    package mutating func gauge(_ name: String, _ number: Number, _ help: String) {
        family(name, .gauge, help)
        sample(number)
        precondition(self.name == name, "a sample follows its family")
    }

    /// A family of one histogram of durations.
    package mutating func histogram(_ name: String, _ values: Histogram, _ help: String) {
        family(name, .histogram, help)
        samples(values)
        precondition(self.name == name, "samples follow their family")
    }

    /// Buckets by powers of two, sum and count of a histogram of durations.
    package mutating func samples(_ values: Histogram, _ labels: Label...) {
        precondition(!name.isEmpty, "samples belong to a family")
        samples(values, labels, bound: { Number(digits: 9_765_625 << UInt64($0), places: 13) })
        sample(Number(digits: values.sum, places: 9), labels, suffix: "_sum")
        sample(Number(values.count), labels, suffix: "_count")
    }

    /// The same with other buckets. `counts` has one for each bound, and a last one for the rest.
    package mutating func samples(
        counts: [Int64], upTo bounds: [Instant.Span], sum: Instant.Span, _ labels: Label...
    ) {
        precondition(counts.count == bounds.count + 1, "each bucket has a count")
        var total: Int64 = 0
        for (count, bound) in zip(counts, bounds.map { Number(seconds: $0).text } + ["+Inf"]) {
            total += count
            sample(Number(total), labels + [("le", bound)], suffix: "_bucket")
        }
        sample(Number(seconds: sum), labels, suffix: "_sum")
        sample(Number(total), labels, suffix: "_count")
    }

    /// The same of amounts that are no durations.
    package mutating func samples(ticks values: Histogram, _ labels: Label...) {
        precondition(!name.isEmpty, "samples belong to a family")
        samples(values, labels, bound: { Number(1 << UInt64($0)) })
        sample(Number(values.sum), labels, suffix: "_sum")
        sample(Number(values.count), labels, suffix: "_count")
    }

    private mutating func samples(
        _ values: Histogram, _ labels: [Label], bound: (Int) -> Number
    ) {
        precondition(
            values.count(through: Histogram.powers) <= values.count, "buckets hold no more than all"
        )
        for power in 0...Histogram.powers {
            sample(
                Number(values.count(through: power)), labels + [("le", bound(power).text)],
                suffix: "_bucket")
        }
        sample(Number(values.count), labels + [("le", "+Inf")], suffix: "_bucket")
    }

    private static func escaped(_ text: String, quotes: Bool) -> String {
        var escaped = ""
        for scalar in text.unicodeScalars {
            switch scalar {
            case "\\": escaped += "\\\\"
            case "\n": escaped += "\\n"
            case "\"" where quotes: escaped += "\\\""
            default: escaped.unicodeScalars.append(scalar)
            }
        }
        precondition(escaped.utf8.count >= text.utf8.count, "nothing is left out")
        return escaped
    }
}
