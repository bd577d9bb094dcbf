import Base
import Wire

extension ClusterSimulation {
    /// A run with one database, whose volume changes machines, and one fault at one step of that.
    package struct Transfer: Sendable, CustomStringConvertible {
        package enum Kind: CaseIterable, Sendable {
            case move
            /// The move to the standby copy before a coordinated reboot.
            case switchover
            /// Both follow the loss of the source.
            case promotion, automaticPromotion
            /// `promote --from`, while the source is online.
            case goingBack
            /// All of those again and again, under all faults.
            case random
            /// The source is cut off again and again, each time for less than a promotion waits.
            case limping

            /// Whether it has one fault at one step.
            var isPlanned: Bool { self != .random && self != .limping }

            var phases: [VolumePhase] {
                let all: [VolumePhase] = [
                    .requested, .preparing, .copying, .stopping, .finishing, .installing, .starting,
                    .done,
                ]
                guard self != .move, self != .switchover else { return all }
                return all.filter { ![.preparing, .copying, .finishing].contains($0) }
            }
        }

        enum Victim: CaseIterable { case source, target, leader }

        /// Deliberate bugs, which the checks must find.
        package enum Bug: Sendable { case noLastPass, trustedBackup, noGate, noRebootNotice }

        let kind: Kind
        var phase = VolumePhase.done
        var fault = HandoverFault.power
        var victim = Victim.leader
        /// The changes of the store or of a disk between the start of the phase and the fault. Nil
        /// stands for each number in turn.
        var step: Int?
        package var bug: Bug?

        var words: [String] {
            kind.isPlanned ? ["\(kind)", "\(phase)", "\(fault)", "\(victim)"] : ["\(kind)"]
        }

        package var description: String {
            (words + (step.map { ["\($0)"] } ?? [])).joined(separator: ",")
        }

        /// The combinations that have all of the comma-separated words. A number chooses the step.
        package static func matching(_ text: String) -> [Transfer] {
            if let kind = Kind.allCases.first(where: { !$0.isPlanned && text == "\($0)" }) {
                return [Transfer(kind: kind)]
            }
            let words = text.split(separator: ",").map(String.init)
            let names = words.filter { $0 != "all" && UInt16($0) == nil }
            let step = words.compactMap { UInt16($0) }.last.map { Int($0) }
            return Kind.allCases.filter(\.isPlanned).flatMap { combinations(of: $0, at: step) }
                .filter { names.allSatisfy($0.words.contains) }
        }

        private static func combinations(of kind: Kind, at step: Int?) -> [Transfer] {
            kind.phases.flatMap { phase in
                HandoverFault.allCases.flatMap { fault in
                    Victim.allCases.map {
                        Transfer(kind: kind, phase: phase, fault: fault, victim: $0, step: step)
                    }
                }
            }
        }
    }

    /// Runs a transfer without a step once for each step of its phase, and anything else once.
    package static func runEachStep(
        _ options: Options, willRun: (Options) -> Void = { _ in }, then: (Options, Report) -> Void
    ) {
        var options = options
        let repeats = options.transfer.map { $0.kind.isPlanned && $0.step == nil } ?? false
        for step in 0... {
            if repeats { options.transfer?.step = step }
            willRun(options)
            let report = run(options)
            let isReached = report.counters.handoverFaults > 0
            if !repeats || isReached || report.violation != nil { then(options, report) }
            guard repeats, isReached else { return }
        }
    }
}
