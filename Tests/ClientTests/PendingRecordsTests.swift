import Client
import Testing

@Suite struct LedgerTests {
    private var ledger = PendingRecords()

    private func lines() -> [String] {
        ledger.next().map {
            String(decoding: $0.key, as: UTF8.self) + ($0.value.map { "=\($0[0])" } ?? " gone")
        }
    }

    @Test mutating func keepsTheLastWordUntilItWasTaken() {
        ledger.set([0x61], [1])
        ledger.set([0x62], [2])
        let first = ledger.next()
        ledger.set([0x62], [3])
        ledger.markWritten(first)
        #expect(lines() == ["b=3"])
        ledger.set([0x62], nil)
        #expect(lines() == ["b gone"])
        ledger.markWritten(ledger.next())
        #expect(ledger.isSettled)
        ledger.set([0x61], [1])
        #expect(ledger.isSettled)
    }

    @Test mutating func cleansUpAfterAFormerLife() {
        ledger.set([0x61], [1])
        ledger.markWritten(ledger.next())
        ledger.found([0x61])
        ledger.found([0x62])
        #expect(lines() == ["b gone"])
        ledger.markWritten(ledger.next())
        ledger.markAllPending()
        #expect(lines() == ["a=1"])
    }

    @Test mutating func handsInPilesOfABoundedSize() {
        for number in 0..<250 { ledger.set([UInt8(number)], [0]) }
        var piles: [Int] = []
        while !ledger.isSettled {
            let pile = ledger.next()
            piles.append(pile.count)
            ledger.markWritten(pile)
        }
        #expect(piles == [100, 100, 50])
    }
}
