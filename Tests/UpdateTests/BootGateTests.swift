import Base
import BootSlots
import Testing

@Suite struct BootGateTests {
    /// One round a second ('+' healthy, '-' not) with the deadline at the fifth. The verdicts are '.'
    /// wait, 'C' confirm, 'F' fall back, 'S' stay.
    @Test(arguments: [
        ("+++", true, "..C"), ("-+++", true, "...C"), ("-----", true, "....F"),
        ("++-+-", true, "....F"), ("----+++", true, "......C"), ("----++-", true, "......F"),
        ("--------", false, "....S..."), ("------+++", false, "....S...C"),
    ])
    func verdicts(rounds: String, hasFallback: Bool, expected: String) {
        var gate = BootGate(deadline: .zero + .seconds(4))
        let verdicts = rounds.enumerated().map { second, round in
            let failures = round == "+" ? [] : ["store"]
            switch gate.step(
                failures: failures, hasFallback: hasFallback, at: .zero + .seconds(UInt64(second)))
            {
            case .wait: return "."
            case .confirm: return "C"
            case .fallBack: return "F"
            case .stay: return "S"
            }
        }
        #expect(verdicts.joined() == expected)
    }

    @Test func theReasonNamesEveryUnhealthyDaemon() {
        var gate = BootGate(deadline: .zero)
        #expect(
            gate.step(failures: ["x is down", "y is down"], hasFallback: true, at: .zero)
                == .fallBack(reason: "not healthy at the boot deadline: x is down; y is down"))
    }
}
