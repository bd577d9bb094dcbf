import Base
import Placement
import Testing

@Suite struct RebootsTests {
    @Test func aMachineThatNobodyHasHeardOfWaits() {
        var reboots = RebootLocks()
        _ = reboots.set(.init(asked: 1), of: "m1")
        #expect(reboots.grantLocks(at: .zero) == [])
        reboots.set("m1", zone: "a")
        #expect(reboots.grantLocks(at: .zero) == ["m1"])
    }

    @Test(arguments: [(true, false), (false, true)])
    func anExclusiveLockExcludesAllZones(first: Bool, second: Bool) {
        var reboots = RebootLocks()
        for (name, zone) in [("m1", "a"), ("m2", "b")] { reboots.set(name, zone: zone) }
        _ = reboots.set(.init(asked: 1, isExclusive: first), of: "m1")
        _ = reboots.set(.init(asked: 2, isExclusive: second), of: "m2")
        #expect(reboots.grantLocks(at: .zero) == ["m1"])
        _ = reboots.set(nil, of: "m1")
        #expect(reboots.grantLocks(at: .zero) == ["m2"])
    }

    @Test func onlyTheMachinesOfOneWaveShareTheLock() {
        var reboots = RebootLocks()
        for (index, wave) in [7, 0, 7, 8].enumerated() {
            reboots.set("m\(index)", zone: "z\(index)")
            _ = reboots.set(
                .init(asked: UInt64(index + 1), wave: UInt64(wave), keepsUnits: index == 2),
                of: "m\(index)")
        }
        #expect(reboots.grantLocks(at: .zero) == ["m0", "m2"])
        #expect(reboots.drains("m0") && !reboots.drains("m2"))
    }

    @Test func whoMayGoDownKeepsItsTurn() {
        var reboots = RebootLocks()
        for name in ["m1", "m2", "m3"] { reboots.set(name, zone: "a") }
        _ = reboots.set(.init(asked: 1), of: "m1")
        #expect(reboots.grantLocks(at: .zero) == ["m1"])
        _ = reboots.set(.init(asked: 2, granted: 3), of: "m2")
        #expect(reboots.grantLocks(at: .zero) == ["m2"], "it is down already")
        // It has moved.
        reboots.set("m3", zone: nil)
        _ = reboots.set(.init(asked: 4), of: "m3")
        #expect(reboots.grantLocks(at: .zero) == ["m3"])
    }
}
