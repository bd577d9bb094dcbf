import Base
import Wire

/// Who was told to have which lock, and whether that was so.
///
/// The store promises two things: at any revision one place of a line is the first, and the tokens of
/// later holders are higher. What was told is held against both, in the order of revisions, however
/// the answers came.
struct LockBook {
    struct Hold: Equatable {
        var place: Model.Place
        /// The store's revision as it was told.
        var revision: Int64
    }

    private var holds: [[UInt8]: [Hold]] = [:]
    /// Names of locks, in the order in which they were first held.
    private var names: [[UInt8]] = []
    private(set) var count = 0

    /// A caller was told that it holds a lock, or leads.
    mutating func held(
        _ name: [UInt8], _ hold: Hold, _ model: Model
    ) throws(Violation) {
        guard let first = model.line(name, at: hold.revision).first, first == hold.place else {
            throw Violation(
                "a caller was told that it is first in line at revision \(hold.revision) with token "
                    + "\(hold.place.token), and it is not")
        }
        if holds[name] == nil { names.append(name) }
        holds[name, default: []].append(hold)
        count += 1
    }

    /// Tokens grow, and when another has the lock the one before has lost it.
    func check(_ model: Model) throws(Violation) {
        for name in names {
            let holds = holds[name]!.sorted { $0.revision < $1.revision }
            for (before, after) in zip(holds, holds.dropFirst()) where before.place != after.place {
                guard before.place.token < after.place.token else {
                    throw Violation(
                        "a lock had the token \(before.place.token), and later "
                            + "\(after.place.token)")
                }
                let pair = model.pair(before.place.key, at: after.revision)
                guard pair?.createRevision != before.place.token else {
                    throw Violation(
                        "a lock has two holders at revision \(after.revision): the tokens "
                            + "\(before.place.token) and \(after.place.token)")
                }
            }
            try LockBook.checkFenced(model.history(of: LockBook.fenced(name)))
        }
    }

    /// Where holders of a lock write down their token, comparing it first.
    static func fenced(_ name: [UInt8]) -> [UInt8] { Array("fenced-".utf8) + name }

    /// What the lock protects never hears of a lower token than before.
    static func checkFenced(_ pairs: [KeyValue?]) throws(Violation) {
        var highest = 0
        for pair in pairs {
            guard let value = pair?.value, let token = Int(String(decoding: value, as: UTF8.self))
            else { continue }
            guard token >= highest else {
                throw Violation("a holder with token \(token) wrote after one with \(highest)")
            }
            highest = token
        }
    }
}
