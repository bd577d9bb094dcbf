import Base
import Testing
import Wire

@testable import CommandBase
@testable import StoreCommands

@Suite struct ByteTests {
    @Test func bytesThatAreNoTextBecomeBase64AndComeBack() throws {
        for bytes in [[0xFF], [0x61], [], [0xC3, 0xA9], [0xED, 0xA0, 0x80]] as [[UInt8]] {
            let object = Rendering.object([Rendering.bytes("key", bytes)])
            #expect(try JSON(parsing: Array(object.line.utf8)).bytes("key") == bytes)
        }
    }
}

@Suite struct TransactionTests {
    @Test func theTextIsUnderstood() throws {
        let request = try Transaction.parse(
            """
            # a remark
            version("door") = 1
            value('a b', "\\x00\\n") != "x\\"y"
            lease(k) > ff

            put door "o pen" --lease ff --previous
            get visitors

            range log/ --prefix --limit 5
            delete log/ log0 --previous
            """)
        #expect(
            request.compare == [
                Compare(target: .version, key: Array("door".utf8), number: 1),
                Compare(
                    result: .notEqual, target: .value, key: Array("a b".utf8), rangeEnd: [0, 10],
                    value: Array("x\"y".utf8)),
                Compare(result: .greater, target: .lease, key: Array("k".utf8), number: 255),
            ])
        #expect(
            request.success.map(\.operation) == [
                .put(
                    PutRequest(
                        key: Array("door".utf8), value: Array("o pen".utf8), lease: 255,
                        previous: true)),
                .range(RangeRequest(key: Array("visitors".utf8))),
            ])
        #expect(
            request.failure.map(\.operation) == [
                .range(
                    RangeRequest(
                        key: Array("log/".utf8), rangeEnd: Array("log0".utf8), limit: 5)),
                .deleteRange(
                    DeleteRangeRequest(
                        key: Array("log/".utf8), rangeEnd: Array("log0".utf8), previous: true)),
            ])
    }

    @Test func bothFormsMeanTheSame() throws {
        let json = try Transaction.parse(
            Array(
                #"""
                {"compare": [{"target": "version", "key": "door", "result": "=", "number": 1},
                             {"target": "value", "key64": "ZG9vcg==", "result": "!=", "value": "x"}],
                 "success": [{"put": {"key": "door", "value": "open", "lease": "ff"}}],
                 "failure": [{"range": {"key": "a", "end": "b", "limit": 2, "keys_only": true}},
                             {"delete": {"key": "a"}}]}
                """#.utf8))
        let text = try Transaction.parse(
            """
            version(door) = 1
            value(door) != x

            put door open --lease ff

            range a b --limit 2 --keys-only
            delete a
            """)
        #expect(json == text)
    }

    /// Whatever is done to good ones, they are read or refused with words.
    @Test func fuzz() {
        let good = [
            Array("version(\"k\") = 0\n\nput k \"v\\x41\" --lease f\n\nrange a b --limit 3\n".utf8),
            Array(#"{"compare":[{"target":"mod","key":"a","number":1}],"success":[]}"#.utf8),
        ]
        var generator = SeededGenerator(seed: 2, name: "txn")
        for round in 0..<300 {
            var bytes = good[round % 2]
            for _ in 0...generator.below(3) {
                let at = Int(generator.below(UInt64(bytes.count)))
                if generator.below(2) == 0 {
                    bytes[at] = UInt8(generator.below(256))
                } else {
                    bytes.remove(at: at)
                }
            }
            do throws(CommandError) {
                _ = try Transaction.parse(bytes)
            } catch {
                #expect(!error.message.isEmpty && error.kind == .usage)
                #expect(!error.message.contains("\n"))
            }
        }
    }
}
