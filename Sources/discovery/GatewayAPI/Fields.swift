internal import Base

/// The fields of a message as JSON has them. What is absent or null is zero; what is unknown is passed
/// over, as etcd does.
struct Fields {
    private let members: [JSON.Member]

    /// All zero.
    init() { members = [] }

    init(_ json: JSON) throws(GatewayFault) {
        switch json {
        case .object(let members): self.members = members
        case .null: members = []
        default: throw .malformed("expected a JSON object")
        }
    }

    /// `name` in the spelling of the proto file; the same in camelCase will do.
    subscript(name: String) -> JSON? {
        let found =
            members.first { $0.name == name } ?? members.first { Fields.isCamel($0.name, name) }
        return found?.value == .null ? nil : found?.value
    }

    private static func isCamel(_ word: String, _ name: String) -> Bool {
        var letters = word.utf8.makeIterator()
        var isCapital = false
        for letter in name.utf8 {
            if letter == UInt8(ascii: "_") {
                isCapital = true
                continue
            }
            guard letters.next() == (isCapital ? letter & ~0x20 : letter) else { return false }
            isCapital = false
        }
        return letters.next() == nil
    }

    // MARK: Kinds

    func bytes(_ name: String) throws(GatewayFault) -> [UInt8] {
        guard let value = self[name] else { return [] }
        guard let bytes = value.text.flatMap(Fields.decode) else {
            throw .malformed("\"\(name)\" is not base64")
        }
        return bytes
    }

    /// In either alphabet.
    private static func decode(_ text: String) -> [UInt8]? {
        let plain = text.utf8.map {
            $0 == UInt8(ascii: "-")
                ? UInt8(ascii: "+") : $0 == UInt8(ascii: "_") ? UInt8(ascii: "/") : $0
        }
        return Base64.decode(String(decoding: plain, as: UTF8.self))
    }

    func text(_ name: String) throws(GatewayFault) -> String {
        guard let value = self[name] else { return "" }
        guard let text = value.text else { throw .malformed("\"\(name)\" is not a string") }
        return text
    }

    func number<Number: FixedWidthInteger>(_ name: String) throws(GatewayFault) -> Number {
        guard let value = self[name] else { return 0 }
        let number: Number? =
            switch value {
            case .integer(let number): Number(exactly: number)
            case .string(let text), .number(let text): Number(text)
            default: nil
            }
        guard let number else { throw .malformed("\"\(name)\" is not an integer in range") }
        return number
    }

    func flag(_ name: String) throws(GatewayFault) -> Bool {
        guard let value = self[name] else { return false }
        guard case .bool(let flag) = value else {
            throw .malformed("\"\(name)\" is not a boolean")
        }
        return flag
    }

    /// A word of `words`, or its number.
    func choice<Choice: RawRepresentable<Int32>>(
        _ name: String, _ words: [String], as type: Choice.Type = Choice.self
    ) throws(GatewayFault) -> Choice {
        try Fields.choice(self[name] ?? .integer(0), name, words)
    }

    func choices<Choice: RawRepresentable<Int32>>(
        _ name: String, _ words: [String], as type: Choice.Type = Choice.self
    ) throws(GatewayFault) -> [Choice] {
        var choices: [Choice] = []
        for item in try items(name) { choices.append(try Fields.choice(item, name, words)) }
        return choices
    }

    private static func choice<Choice: RawRepresentable<Int32>>(
        _ value: JSON, _ name: String, _ words: [String]
    ) throws(GatewayFault) -> Choice {
        let number: Int? =
            switch value {
            case .integer(let number): Int(exactly: number)
            case .string(let word): words.firstIndex(of: word)
            default: nil
            }
        guard let number, words.indices.contains(number),
            let choice = Choice(rawValue: Int32(number))
        else { throw .malformed("\"\(name)\" must be one of \(words.joined(separator: ", "))") }
        return choice
    }

    func items(_ name: String) throws(GatewayFault) -> [JSON] {
        guard let value = self[name] else { return [] }
        guard let items = value.items else { throw .malformed("\"\(name)\" is not an array") }
        return items
    }

    func texts(_ name: String) throws(GatewayFault) -> [String] {
        let texts = try items(name).map(\.text)
        guard !texts.contains(nil) else { throw .malformed("\"\(name)\" is not a string array") }
        return texts.compactMap(\.self)
    }

    func messages(_ name: String) throws(GatewayFault) -> [Fields] {
        var messages: [Fields] = []
        for item in try items(name) { messages.append(try Fields(item)) }
        return messages
    }

    /// Nil when it is not there: of those of a oneof, one is.
    func message(_ name: String) throws(GatewayFault) -> Fields? {
        guard let value = self[name] else { return nil }
        return try Fields(value)
    }
}
