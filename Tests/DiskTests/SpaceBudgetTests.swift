import Testing
import WAL

@testable import Disk

@Suite struct SpaceBudgetTests {
    @Test(arguments: [128_000_000, 320_000_000, 1 << 30] as [UInt64])
    func leavesAThirdOfASmallVolumeForData(volume: UInt64) {
        let budget = SpaceBudget(volumeBytes: volume)
        let log = UInt64((budget.spareSegments + 3) * budget.segmentBytes)
        #expect(log + budget.reserveBytes + budget.alarmBytes < volume * 2 / 3)
        #expect(budget.initialBytes < volume / 2)
        #expect(budget.segmentBytes > WAL.Limits.recordBytes && budget.segmentBytes % 4096 == 0)
    }

    @Test func aSmallVolumeHasRoomToCopyItsDatabase() {
        let (volume, database): (Int64, Int64) = (128_000_000, 20 << 20)
        let budget = SpaceBudget(volumeBytes: UInt64(volume))
        let log = Int64((budget.spareSegments + 3) * budget.segmentBytes)
        let free = volume - database - log - Int64(budget.reserveBytes)
        #expect((database...free).contains(budget.bytesToCopy(database: database)))
    }

    @Test(arguments: [2 << 30, UInt64.max]) func stopsGrowing(volume: UInt64) {
        let budget = SpaceBudget(volumeBytes: volume)
        #expect(budget.segmentBytes == 64 << 20 && budget.spareSegments == 3)
        #expect(budget.reserveBytes == 64 << 20 && budget.alarmBytes == 192 << 20)
        #expect(budget.checkpointBytes >= 20 << 20 && budget.initialBytes == 256 << 20)
    }
}
