import Base
import KeyImport
import Testing

@Suite struct RecordSplitterTests {
    private func texts(_ input: [UInt8], firstLine: Int = 1) -> [String] {
        ImportProperty.check(input)
        return ImportProperty.split(input, firstLine: firstLine).records.map {
            "\($0.line)-\($0.completeLines):" + String(decoding: $0.bytes, as: UTF8.self)
        }
    }

    @Test(arguments: ["\n", "\r\n", "\r"]) func valuesMaySpanLines(end: String) {
        let text = ["\u{FEFF}{}", "", "{", #""a": "}\"{""#, "}", "\u{FEFF}{}"].joined(
            separator: end)
        let expected = ["1-1:{}", "2-2:", "3-5:{\n\"a\": \"}\\\"{\"\n}", "6-6:{}"]
        #expect(texts(Array(text.utf8)) == expected)
        #expect(texts(text.utf16.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] }) == expected)
    }

    @Test func theKeysOfADumpAreRecordsAndItCannotBeResumedHalfway() {
        let dump = "{}\n{\"header\":{},\"kvs\": [{\"a\":[1]},\n{\"b\":\"]\"}],\"more\":true}"
        #expect(
            texts(Array(dump.utf8)) == [
                "1-1:{}", "2-1:{\"a\":[1]}", "3-1:{\"b\":\"]\"}",
                "2-3:{\"header\":{},\"kvs\": [],\"more\":true}",
            ])
    }

    @Test func aListInARowIsJustAField() {
        let row = #"{"key":"a","value":"b","kvs":[1]}"#
        #expect(texts(Array(row.utf8)) == ["1-1:" + row])
    }

    @Test func skippedLinesNeedNotBeJSON() {
        #expect(texts(Array("[{\"\n{}".utf8), firstLine: 2) == ["1-1:", "2-2:{}"])
    }

    @Test func faultsAreNamed() {
        let fault = { (text: String) in ImportProperty.split(Array(text.utf8)).fault ?? "" }
        #expect(fault(#"{"kvs":[{}"#).hasSuffix("truncated"))
        #expect(fault("[1]").hasSuffix("expected an object in the list of keys"))
        #expect(fault("{" + String(repeating: " ", count: Limits.record)).hasSuffix("is missing"))
    }
}

@Suite struct EtcdFormatTests {
    @Test(arguments: [
        (#"{"key":"dGVzdA==","value":"open"}"#, RowEncoding?.some(.text)),
        (#"{"key":"test","value":"open","create_revision":2,"mod_revision":2,"version":1}"#, .text),
        (#"{"create_revision":2,"key":"a b","value":"open"}"#, .text),
        (#"{"key":"test","create_revision":2,"mod_revision":2,"version":1}"#, .base64),
        (#"{"create_revision":"2","key":"test","value":"open"}"#, .base64),
        (#"{"create_revision":2,"key":"test","value":"open"}"#, nil),
    ]) func rowsAreToldApartOrRefused(row: String, expected: RowEncoding?) throws {
        let json = try JSON(parsing: Array(row.utf8))
        #expect((try? RowEncoding(of: json)) == expected)
    }

    @Test func onlyKeysNamedAfterAnIndexAreInOrder() throws {
        let text = """
            {"node":{"dir":true,"nodes":[{"key":"/00000000000000000007","modifiedIndex":7},
            {"key":"/09000000000000000007","value":"\\ufffd","ttl":5,"modifiedIndex":8}]}}
            """
        let nodes = try EtcdNode.all(in: JSON(parsing: Array(text.utf8)))
        #expect(nodes.map(\.orderIndex) == [7, nil])
        #expect(nodes.map(\.ttl) == [nil, 5])
        #expect(nodes.map(\.hasReplacementCharacter) == [false, true])
    }
}

@Suite struct ComparisonTests {
    private let entry = Comparison.Entry(key: [1], value: [2], expiry: 0)

    private func counts(
        _ etcd: [Comparison.Entry], _ store: [Comparison.Entry], _ outcome: Comparison.Outcome
    ) -> [Int] {
        var comparison = Comparison()
        comparison.add(etcd: etcd, store: store) { _ in outcome }
        return [comparison.matching, comparison.differing, comparison.expired, comparison.extra]
    }

    @Test func onlyExpiryAndTheStoresOwnKeysAreExcused() {
        #expect(counts([entry], [entry], .copied) == [1, 0, 0, 0])
        #expect(counts([entry], [.init(key: [1], value: [2], expiry: 9)], .copied) == [0, 1, 0, 0])
        #expect(counts([entry], [], .copied) == [0, 1, 0, 0])
        #expect(counts([entry], [], .expiring(isOver: false)) == [0, 1, 0, 0])
        #expect(counts([entry], [], .expiring(isOver: true)) == [0, 0, 1, 0])
        #expect(counts([], [entry], .copied) == [0, 1, 0, 0])
        #expect(counts([], [entry], .expiring(isOver: false)) == [0, 0, 0, 0])
        #expect(counts([], [entry], .notSeen) == [0, 0, 0, 1])
    }
}
