import Base
import Foundation
import Testing

/// What the fuzzer found worth keeping, and random inputs of its kind.
@Suite struct FuzzTests {
    static let corpus = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "../Fuzz/WALCorpus").standardized

    @Test func corpus() throws {
        let names = try FileManager.default.contentsOfDirectory(atPath: Self.corpus.path)
        #expect(!names.isEmpty)
        for name in names.sorted() {
            WALProperty.check(Array(try Data(contentsOf: Self.corpus.appending(path: name))))
        }
    }

    @Test(arguments: UInt64(1)...3)
    func randomInputs(seed: UInt64) {
        var generator = SeededGenerator(seed: seed, name: "journal")
        for _ in 0..<150 {
            let count = Int(generator.below(120))
            WALProperty.check(
                [UInt8(generator.below(3))] + (0..<count).map { _ in UInt8(generator.below(256)) })
        }
    }
}
