import Base
import Wire

/// Checks lock grants.
///
/// The store guarantees that a lock has one holder at any revision, and that later holders have
/// higher fencing tokens. Grants are checked in revision order, whatever order the responses
/// arrived in.
struct LockChecker {
    struct Hold: Equatable {
        var place: Model.Place
        /// The store revision in the response.
        var revision: Int64
    }

    private var holds: [[UInt8]: [Hold]] = [:]
    /// Lock names, in order of first acquisition.
    private var names: [[UInt8]] = []
    private(set) var count = 0

    /// Records that a client acquired a lock or won an election.
    mutating func held(
        _ name: [UInt8], _ hold: Hold, _ model: Model
    ) throws(Violation) {
        guard let first = model.line(name, at: hold.revision).first, first == hold.place else {
            throw Violation(
                "a client was granted a lock at revision \(hold.revision) with token "
                    + "\(hold.place.token), but is not first in the queue")
        }
        if holds[name] == nil { names.append(name) }
        holds[name, default: []].append(hold)
        count += 1
    }

    /// Checks that tokens increase and that holders do not overlap.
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
            try LockChecker.checkFenced(model.history(of: LockChecker.fenced(name)))
        }
    }

    /// The key to which holders write their token, guarded by a compare.
    static func fenced(_ name: [UInt8]) -> [UInt8] { Array("fenced-".utf8) + name }

    /// Checks that the tokens written to that key never decrease.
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
