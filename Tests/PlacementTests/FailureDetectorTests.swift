import Base
import Testing

@testable import Placement

struct SuspicionTests {
    private var now = Instant.zero + .seconds(100)
    private var suspicion = FailureDetector(seed: 1)

    /// Who is asked about the machine now.
    private mutating func asked(
        _ here: [String] = ["m1", "m2", "m3", "m4"], about machine: String = "m9"
    ) -> [String] {
        for case .ask(let witnesses, machine, _) in suspicion.step(from: "m1", among: here, at: now)
        {
            return witnesses
        }
        return []
    }

    private mutating func look() -> [FailureDetector.Step] {
        suspicion.step(from: "m1", among: ["m1", "m2", "m3"], at: now)
    }

    @Test mutating func whomNobodyReachesIsDown() {
        suspicion.lost("m9", at: "10.0.0.9:1", now)
        let witnesses = asked()
        #expect(witnesses.count == 3)
        #expect(witnesses.first == "m1", "who decides looks for himself, too")
        #expect(Set(witnesses).count == 3)
        for witness in witnesses {
            #expect(look().isEmpty, "not all have answered")
            suspicion.recordProbe(from: witness, of: "m9", false, at: now)
        }
        #expect(look() == [.down("m9")])
        #expect(suspicion.due == .never)
        #expect(!suspicion.suspects("m9"))
    }

    @Test mutating func whoIsSeenIsAskedForAgain() {
        suspicion.lost("m9", at: "10.0.0.9:1", now)
        let witnesses = asked()
        suspicion.recordProbe(from: witnesses[0], of: "m9", false, at: now)
        suspicion.recordProbe(from: witnesses[1], of: "m9", true, at: now)
        suspicion.recordProbe(from: witnesses[2], of: "m9", false, at: now)
        #expect(look().isEmpty)
        now = suspicion.due
        #expect(now == .zero + .seconds(105))
        #expect(asked().count == 3)
    }

    @Test mutating func whoDoesNotAnswerInTimeHasNotSeenIt() {
        suspicion.lost("m9", at: "10.0.0.9:1", now)
        let witnesses = asked()
        suspicion.recordProbe(from: witnesses[1], of: "m9", nil, at: now)
        now = suspicion.due
        #expect(look() == [.down("m9")])
        suspicion.recordProbe(from: witnesses[0], of: "m9", true, at: now)
        #expect(look().isEmpty, "too late")
    }

    @Test mutating func whoIsBackIsNotSuspected() {
        suspicion.lost("m9", at: "10.0.0.9:1", now)
        _ = asked()
        suspicion.clear("m9")
        now = now + .seconds(60)
        #expect(look().isEmpty)
    }

    @Test mutating func whoIsAloneDecidesAlone() {
        suspicion.lost("m9", at: "10.0.0.9:1", now)
        #expect(asked(["m1"]) == ["m1"])
        suspicion.recordProbe(from: "m1", of: "m9", false, at: now)
        #expect(look() == [.down("m9")])
    }

    @Test mutating func suspectsAreNoWitnessesAndAllAreDealtWith() {
        let names = (0..<200).map { "s\($0)" }
        for name in names { suspicion.lost(name, at: "10.0.0.9:1", now) }
        var down: [String] = []
        while suspicion.due != .never {
            now = max(now, suspicion.due)
            let left = names.filter { !down.contains($0) }
            let steps = suspicion.step(from: "m1", among: ["m1", "m2"] + left, at: now)
            var open = 0
            for step in steps {
                switch step {
                case .down(let name): down.append(name)
                case .ask(let witnesses, _, _):
                    open += 1
                    #expect(witnesses == ["m1", "m2"])
                }
            }
            #expect(open <= Limits.suspects)
        }
        #expect(down.sorted() == names.sorted())
    }
}
