import ArgumentParser
import Base
import MemberConfig
import Store
import Testing

@Suite struct StoreDefaultTests {
    @Test(
        arguments: [
            ("", 48), ("--auto-compaction-age 1h", 1), ("--auto-compaction-age never", nil),
            ("--auto-compaction-revisions 500", nil),
        ] as [(String, Int?)])
    func aStoreCompactsUnlessItIsToldOtherwise(flags: String, hours: Int?) throws {
        let words = "--config /dev/null --data /nonexistent \(flags)".split(separator: " ")
        let options = try Options(Flags.parse(words.map(String.init)))
        #expect(options.settings.compactionAge == hours.map { .seconds(.init($0 * 3600)) })
    }
}
