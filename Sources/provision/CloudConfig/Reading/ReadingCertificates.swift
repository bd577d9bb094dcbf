internal import Base
internal import YAML

/// Reads `ca_certs`, and certificates in other keys.
extension Reader {
    mutating func readCertificates(_ value: YAML) {
        let values = section(value, "ca_certs", keys: ["trusted"], unsupported: ["remove_defaults"])
        guard let trusted = values["trusted"] else { return }
        let items = trusted.items == nil ? [trusted] : limitedList(trusted, "trusted")
        // update-ca-certificates wants one certificate in each file.
        let all = items.flatMap { item in certificates(item, "trusted").map { ($0, item.line) } }
        for (index, (certificate, line)) in all.enumerated() {
            generate(
                "\(Paths.trustedCertificates)/cloud-config-\(index + 1).crt", [certificate],
                line: line)
        }
    }

    /// The PEM blocks of a value. With one damaged block in its bundle, OpenSSL would trust no CA at all.
    mutating func certificates(_ value: YAML, _ name: String) -> [String] {
        guard let text = text(value, name) else { return [] }
        let (begin, end) = ("-----BEGIN CERTIFICATE-----", "-----END CERTIFICATE-----")
        var blocks: [String?] = []
        var rest = text[...]
        while let first = rest.firstRange(of: begin),
            let last = rest[first.upperBound...].firstRange(of: end)
        {
            let digits = rest[first.upperBound..<last.lowerBound].split(
                whereSeparator: \.isWhitespace)
            guard let der = Base64.decode(digits.joined()), der.first == 0x30,
                blocks.count < Limits.items
            else {
                blocks = []
                break
            }
            let lines = [begin] + digits.map(String.init) + [end]
            blocks.append(Reader.isWhole(der) ? lines.joined(separator: "\n") : nil)
            rest = rest[last.upperBound...]
        }
        if blocks.isEmpty { error(value.line, "'\(name)' must hold certificates in PEM form") }
        for index in blocks.indices where blocks[index] == nil {
            warning(
                value.line,
                "certificate \(index + 1) in '\(name)' is damaged, and is ignored; check that no line is missing"
            )
        }
        return blocks.compactMap(\.self)
    }

    /// Whether the lengths of DER values add up, as they do not after a line was lost or repeated.
    private static func isWhole(_ der: [UInt8]) -> Bool {
        var open = [der[...]]
        while var rest = open.popLast() {
            guard let tag = rest.popFirst() else { continue }
            guard let first = rest.popFirst(), first < 0x84 else { return false }
            let digits = first < 0x80 ? 0 : Int(first - 0x80)
            let size =
                digits == 0 ? Int(first) : rest.prefix(digits).reduce(0) { $0 << 8 | Int($1) }
            guard digits + size <= rest.count else { return false }
            open.append(rest.dropFirst(digits + size))
            if tag & 0x20 != 0 { open.append(rest.dropFirst(digits).prefix(size)) }
        }
        return true
    }
}
