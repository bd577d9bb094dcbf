import Base
import MVCC
import Raft
import Store
import WAL

// Coverage marks reached by the simulated runs.
extension Simulation {
    /// A coverage mark, and how often this process has reached it.
    package struct Mark: Equatable, Sendable {
        /// The target and the case, such as "raft.electionLost".
        package var name: String
        package var words: String
        package var count: Int
    }

    /// Counts from now on, in all worlds that are run one after the other.
    package static func countMarks() { Coverage.startCounting() }

    /// The rarest first.
    package static var marks: [Mark] {
        let all =
            marks(Raft::CoverageMark.self, "raft") + marks(WAL::CoverageMark.self, "wal")
            + marks(MVCC::CoverageMark.self, "mvcc") + marks(Store::CoverageMark.self, "store")
        return all.enumerated().sorted {
            ($0.element.count, $0.offset) < ($1.element.count, $1.offset)
        }.map(\.element)
    }

    private static func marks<Kind: CoveragePoint>(_ kind: Kind.Type, _ target: String) -> [Mark] {
        kind.allCases.map { situation in
            Mark(
                name: "\(target).\(situation)", words: situation.rawValue,
                count: Coverage.count(of: situation))
        }
    }
}
