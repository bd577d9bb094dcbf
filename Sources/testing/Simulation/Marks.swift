import Base
import MVCC
import Raft
import Store
import WAL

// What the worlds have made of all that may happen.
extension Simulation {
    /// A rare situation, and how often it came about in this process.
    package struct Mark: Equatable, Sendable {
        /// The room that meets it, and what it is called there.
        package var name: String
        package var words: String
        package var count: Int
    }

    /// Counts from now on, in all worlds that are run one after the other.
    package static func countMarks() { Marks.count() }

    /// The rarest first.
    package static var marks: [Mark] {
        let all =
            marks(Raft::Rare.self, "raft") + marks(WAL::Rare.self, "journal")
            + marks(MVCC::Rare.self, "mvcc") + marks(Store::Rare.self, "store")
        return all.enumerated().sorted {
            ($0.element.count, $0.offset) < ($1.element.count, $1.offset)
        }.map(\.element)
    }

    private static func marks<Rare: Situation>(_ rare: Rare.Type, _ room: String) -> [Mark] {
        rare.allCases.map { situation in
            Mark(
                name: "\(room).\(situation)", words: situation.rawValue,
                count: Marks.count(of: situation))
        }
    }
}
