import Testing

@testable import Base

@Suite struct JSONTests {
    @Test(arguments: [
        "null", "true", "false", "0", "-12", "9223372036854775807", "1.5", "-0.1e+10", "\"\"",
        "[]", "{}", "[1,[2,{\"a\":null}],\"x\"]", "{\"a\":1,\"a\":2}",
        "\"\\\"\\\\\\n\\t\\r\\u0001\"",
    ])
    func whatIsReadIsWrittenAlike(text: String) throws {
        #expect(try JSON(parsing: Array(text.utf8)).line == text)
    }

    @Test(arguments: [
        ("\"\\u0041\\u00e9\\u20AC\\ud83d\\udc26\\/\\b\\f\"", "Aé€\u{1F426}/\u{8}\u{c}"),
        ("  \"x\" \n", "x"),
    ])
    func escapesAreUnderstood(text: String, meaning: String) throws {
        #expect(try JSON(parsing: Array(text.utf8)) == .string(meaning))
    }

    @Test(arguments: [
        ("", "unexpected end of input", 1), ("[1", "expected ',' or ']'", 3),
        ("{\"a\" 1}", "expected ':'", 6), ("{a:1}", "expected a quoted name", 2),
        ("{\"a\":1,}", "expected a quoted name", 8), ("[1,]", "expected a value", 4),
        ("01", "a number has a leading zero", 3), ("1.", "expected a digit", 3),
        ("1e", "expected a digit", 3), ("-", "expected a value", 1),
        ("nul", "expected a value", 1), ("\"a", "unterminated string", 3),
        ("\"\n\"", "a control character is not escaped", 2),
        ("\"\\x\"", "invalid escape sequence", 3),
        ("\"\\u12\"", "expected four hexadecimal digits", 6),
        ("\"\\ud83d\"", "half of a surrogate pair is missing", 8),
        ("\"\\udc26\"", "half of a surrogate pair is missing", 8),
        ("1 2", "unexpected data after the value", 3),
    ])
    func mistakesAreNamedWithTheirPlace(text: String, what: String, at: Int) {
        #expect(throws: JSON.Fault(what: what, at: at)) { try JSON(parsing: Array(text.utf8)) }
    }

    @Test func textMustBeUTF8() {
        #expect(throws: JSON.Fault.self) { try JSON(parsing: [0x22, 0xFF, 0x22]) }
    }

    @Test func nestingHasALimit() throws {
        let deep = String(repeating: "[", count: JSONReader.depth)
        let end = String(repeating: "]", count: JSONReader.depth)
        _ = try JSON(parsing: Array((deep + end).utf8))
        #expect(throws: JSON.Fault.self) { try JSON(parsing: Array("[\(deep)\(end)]".utf8)) }
    }

    /// Whatever is done to good JSON, reading it ends with a value or a fault, and a value that was
    /// read is written in a form that reads as the same.
    @Test func fuzz() throws {
        let good = Array(
            #"{"key":"a\u00e9\n","value64":"/w==","n":[1,-2.5e3,true,null],"o":{"p":""}}"#.utf8)
        var generator = SeededGenerator(seed: 1, name: "json")
        for _ in 0..<5_000 {
            var bytes = good
            for _ in 0...generator.below(4) {
                let at = Int(generator.below(UInt64(bytes.count)))
                switch generator.below(3) {
                case 0: bytes[at] = UInt8(generator.below(256))
                case 1: bytes.remove(at: at)
                default: bytes.insert(good[Int(generator.below(UInt64(good.count)))], at: at)
                }
                if bytes.isEmpty { break }
            }
            guard let value = try? JSON(parsing: bytes) else { continue }
            #expect(try JSON(parsing: Array(value.line.utf8)) == value)
        }
    }
}
