import Base
import Testing

struct QuickKeyTests {
    /// A dictionary takes the lowest bits. By chance alone, 63 % of as many places as there are keys are taken.
    @Test(arguments: [0, 1, 12, 32, 50]) func numbersInStepsAreScattered(shift: Int) {
        let places = (0..<4_096).map { QuickKey($0 << shift)._rawHashValue(seed: 7) & 4_095 }
        #expect(Set(places).count > 2_400)
    }

    @Test func whatCollidesByOneSeedDoesNotByAnother() {
        let colliding = (0..<50_000).map { QuickKey($0) }.filter {
            $0._rawHashValue(seed: 0) & 255 == 0
        }
        let places = colliding.map { $0._rawHashValue(seed: 0x55D0_1234_5670) & 255 }
        #expect(Set(places).count > colliding.count / 2)
    }
}
