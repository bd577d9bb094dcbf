internal import Base

/// The fields of a query and of a form, in the order in which Go's net/http gives them: those of the
/// body first. Of several with one name the first counts.
package struct Form: Equatable, Sendable {
    /// The fields that somebody here asks for; others are read, and forgotten.
    enum Name: String, CaseIterable {
        case value, ttl, dir, prevExist, prevValue, prevIndex, refresh, noValueOnSuccess
        case recursive, sorted, quorum, wait, waitIndex, stream, size

        private static let spellings = allCases.map { (name: $0, text: Array($0.rawValue.utf8)) }

        fileprivate init?(_ text: ArraySlice<UInt8>) {
            guard
                let known = Name.spellings.first(where: {
                    $0.text.count == text.count && $0.text.elementsEqual(text)
                })
            else { return nil }
            self = known.name
        }
    }

    private struct Field: Equatable {
        var name: Name
        var value: [UInt8]
    }

    private var fields: [Field] = []
    /// Why a part could not be read; the others were.
    private(set) var fault: String?

    init() {}

    subscript(name: Name) -> [UInt8]? {
        for field in fields where field.name == name { return field.value }
        return nil
    }

    /// Adds what `text` says: `a=1&b=2`.
    mutating func read(_ text: ArraySlice<UInt8>) {
        var rest = text
        while !rest.isEmpty {
            let end = rest.firstIndex(of: UInt8(ascii: "&")) ?? rest.endIndex
            let part = rest[..<end]
            rest = rest[min(end + 1, rest.endIndex)...]
            if !part.isEmpty { add(part) }
        }
    }

    private mutating func add(_ part: ArraySlice<UInt8>) {
        guard !part.contains(UInt8(ascii: ";")) else {
            return complain("invalid semicolon separator in query")
        }
        let equals = part.firstIndex(of: UInt8(ascii: "=")) ?? part.endIndex
        do throws(Escape.Fault) {
            let name = try Escape.decode(part[..<equals], plusIsBlank: true)
            let value = try Escape.decode(part[equals...].dropFirst(), plusIsBlank: true)
            if let name = Name(name) { fields.append(Field(name: name, value: Array(value))) }
        } catch {
            complain(error.description)
        }
    }

    mutating func complain(_ words: String) { fault = fault ?? words }
}
