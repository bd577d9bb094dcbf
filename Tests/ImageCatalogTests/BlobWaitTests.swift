import Base
import ImageCatalog
import Testing

struct BlobWaitTests {
    /// The store names holders for so many seconds, and the wait ends after so many.
    @Test(arguments: [(0, 600), (45, 600), (1_000, 60)] as [(UInt64, UInt64)])
    func aLoadOutlastsTheLeasesOfLostMachines(named: UInt64, end: UInt64) {
        var (wait, second) = (BlobWait(), UInt64(0))
        while wait.goesOn(hasHolders: second < named, at: .zero + .seconds(second)) { second += 1 }
        #expect(second == end)
    }
}
