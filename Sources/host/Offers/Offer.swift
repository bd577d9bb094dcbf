package import Base
package import Wire

/// One service as a unit declares it.
package struct Offer: Equatable, Sendable {
    package var name: String
    package var port: UInt16 = 0
    package var transport = ServiceTransport.tcp
    /// Empty is the machine's.
    package var address = ""
    package var tags: [String] = []
    package var weight: UInt32 = 100
    package var priority: UInt32 = 0
    package var zone = ""
    package var labels: [ServiceLabel] = []
    package var check = Check.tcp
    package var rhythm = Rhythm()
    package var drain = Limits.drain

    package init(name: String) { self.name = name }

    /// Every setting of an `[X-Service]` section, for people.
    static let settings: [(name: String, meaning: String)] = [
        ("Name", "What callers ask for. Default: the unit's name without instance and suffix."),
        ("Port", "Where it listens. Without it nothing is offered."),
        ("Protocol", "Default: tcp."),
        ("Address", "Where it is reached, if not at the machine's own address."),
        ("Tags", "Words by which callers choose among instances, with blanks between."),
        ("Weight", "Its share of new callers, beside those of the others. Default: 100."),
        ("Priority", "The lowest with somebody who is well takes all callers. Default: 0."),
        ("Zone", "Where it stands, if not where the machine does."),
        ("Check", "How it is found out whether it is well. Default: tcp; none for udp."),
        ("CheckInterval", "How often it is looked at. Default: 5s."),
        ("Timeout", "How long one look may take. Default: 2s."),
        ("Rise", "Good looks in a row until one that was failing is well again. Default: 2."),
        ("Fall", "Bad looks in a row until one that was well is failing. Default: 3."),
        (
            "Drain",
            "How long those who are connected may take to leave before the unit is told to stop; it is "
                + "told sooner when nobody is left, which cannot be seen of one in a network of its own. "
                + "Default: 10s."
        ),
        ("Meta.*", "A label of any name, as in 'Meta.Route=127.7.7.7:80'."),
    ]

    /// The same with what each takes.
    package static let manual = settings.map { setting in
        (term: "\(setting.name)=", text: "\(setting.meaning) Takes \(wanted(setting.name)).")
    }

    /// Takes one setting; what is wrong with it otherwise.
    mutating func set(_ key: String, _ value: String) -> String? {
        guard value.utf8.count <= Limits.value else {
            return "the value has more than \(Limits.value) bytes"
        }
        if key.hasPrefix("Meta.") { return setLabel(String(key.dropFirst(5)), value) }
        let isTaken: Bool
        switch key {
        case "Name": isTaken = take(Offer.isName(value) ? value : nil, \.name)
        case "Port": isTaken = take(UInt16(value).flatMap { $0 > 0 ? $0 : nil }, \.port)
        case "Protocol":
            isTaken = take(["tcp": .tcp, "udp": .udp][value.lowercased()], \.transport)
        case "Address": isTaken = take(Offer.isAddress(value) ? value : nil, \.address)
        case "Weight": isTaken = take(number(value, 1...65_535), \.weight)
        case "Priority": isTaken = take(number(value, 0...65_535), \.priority)
        case "Zone": isTaken = take(Offer.isName(value) ? value : nil, \.zone)
        case "Tags": isTaken = addTags(value)
        case "Check": isTaken = take(Check(value), \.check)
        case "CheckInterval":
            isTaken = take(span(value, Limits.shortestInterval), \.rhythm.interval)
        case "Timeout": isTaken = take(span(value, .milliseconds(1)), \.rhythm.timeout)
        case "Rise": isTaken = take(number(value, 1...100).map { Int($0) }, \.rhythm.rise)
        case "Fall": isTaken = take(number(value, 1...100).map { Int($0) }, \.rhythm.fall)
        case "Drain": isTaken = take(span(value, .milliseconds(0)), \.drain)
        default:
            return
                "'\(key)' is not known; there are \(Offer.settings.map(\.name).joined(separator: ", "))"
        }
        return isTaken ? nil : "\(key)= is '\(value)', and must be \(Offer.wanted(key))"
    }

    private mutating func take<Value>(
        _ value: Value?, _ place: WritableKeyPath<Offer, Value>
    ) -> Bool {
        guard let value else { return false }
        self[keyPath: place] = value
        return true
    }

    private static func wanted(_ key: String) -> String {
        switch key {
        case "Port": "a port from 1 to 65535"
        case "Protocol": "tcp or udp"
        case "Address": "an IP address"
        case "Weight": "a number from 1 to 65535"
        case "Priority": "a number from 0 to 65535"
        case "Rise", "Fall": "a number from 1 to 100"
        case "Check": Check.forms
        case "Tags": "a list of words of letters, digits and '-', at most \(Limits.tags)"
        case "Meta.*": "any text of at most \(Limits.value) bytes"
        case "CheckInterval": "a time from 100ms to a day, as in '5s'"
        case "Timeout", "Drain": "a time, as in '500ms', '5s' or '2min'"
        default: "letters, digits and '-', at most \(Limits.name)"
        }
    }

    private mutating func setLabel(_ name: String, _ value: String) -> String? {
        labels.removeAll { $0.name == name }
        guard !name.isEmpty, labels.count < Limits.labels else {
            return "a service has at most \(Limits.labels) labels, and each has a name"
        }
        labels.append(ServiceLabel(name: name, value: value))
        return nil
    }

    private mutating func addTags(_ value: String) -> Bool {
        // As in systemd's own lists, nothing forgets what was there before.
        guard !value.isEmpty else { return take([], \.tags) }
        let more = value.split { $0 == " " || $0 == "," }.map(String.init)
        tags += more.filter { !tags.contains($0) }
        return more.allSatisfy(Offer.isName) && tags.count <= Limits.tags
    }

    private func number(_ text: String, _ range: ClosedRange<UInt32>) -> UInt32? {
        UInt32(text).flatMap { range.contains($0) ? $0 : nil }
    }

    /// As systemd has it: a bare number is seconds.
    private func span(_ text: String, _ least: Instant.Span) -> Instant.Span? {
        let digits = text.prefix { $0.isASCII && $0.isNumber }
        let units: [Substring: UInt64] = [
            "ms": 1, "": 1_000, "s": 1_000, "sec": 1_000, "m": 60_000, "min": 60_000,
            "h": 3_600_000,
        ]
        guard let count = UInt32(digits), let unit = units[text.dropFirst(digits.count)] else {
            return nil
        }
        let span = Instant.Span.milliseconds(UInt64(count) * unit)
        return span >= least && span <= Limits.longestTime ? span : nil
    }

    /// A label of DNS, in which tags and names end up.
    package static func isName(_ text: String) -> Bool {
        let bytes = Array(text.utf8)
        guard let first = bytes.first, let last = bytes.last, bytes.count <= Limits.name else {
            return false
        }
        let dash = UInt8(ascii: "-")
        return first != dash && last != dash
            && bytes.allSatisfy { byte in
                switch byte {
                case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, dash, UInt8(ascii: "_"): true
                default: false
                }
            }
    }

    static func isAddress(_ text: String) -> Bool {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        if parts.count == 4, parts.allSatisfy({ UInt8($0) != nil }) { return true }
        return text.contains(":")
            && text.utf8.allSatisfy {
                Hex.value($0) != nil || $0 == UInt8(ascii: ":") || $0 == 0x2E
            }
    }
}
