import Base
import ClusterModel
import Testing
import VolumeControl
import Wire

struct StandbyImageTests {
    @Test func theStandbyLearnsOfANewImageBeforeTheNextCopy() {
        let bench = Bench("Standby=1h\nImage=db:1")
        bench.run()
        #expect(bench.standbyImages == ["m2": ["db:1"]])
        bench.submit("Standby=1h\nImage=db:2")
        bench.run(1)
        #expect(bench.standbyImages == ["m2": ["db:2"]])
        bench.submit("Image=db:2")
        bench.run(1_000)
        #expect(bench.standbyImages.isEmpty)
    }

    @Test func aPullThatKeepsFailingIsAProblem() {
        let bench = Bench("Standby=1m\nImage=db:1")
        bench.pulls.set([VolumeImage(unit: "db.service", image: "db:1")])
        for (failure, count) in [("denied", 0), ("denied", 1), (nil, 0)] as [(String?, Int)] {
            let now = Instant(nanoseconds: bench.time)
            _ = bench.pulls.next(at: now)
            bench.pulls.finished(failure: failure, at: now)
            bench.run(300)
            #expect(
                bench.problems.filter { $0.hasSuffix("cannot pull 'db:1': denied") }.count == count)
        }
    }

    @Test func aFailedPullIsRepeatedAndHoldsUpNoOther() {
        let images = ["broken", "db"].map { VolumeImage(unit: $0, image: $0) }
        var (standby, pulls) = (StandbyImages(), [String]())
        for minute in 1...UInt64(7) {
            let now = Instant.zero + .seconds(60 * minute)
            standby.set(images)
            guard let next = standby.next(at: now) else { continue }
            #expect(standby.due == .never)
            pulls.append("\(minute) \(next.image)")
            standby.finished(failure: next == images[0] ? "denied" : nil, at: now)
        }
        #expect(pulls == ["1 broken", "2 db", "6 broken"])
    }
}
