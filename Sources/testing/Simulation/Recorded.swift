import Wire

/// The verdict on what clients of a real cluster recorded.
package struct Recorded: Equatable, Sendable {
    package var operations = 0
    /// Of these, writes of which the client never learnt whether they happened; and how many of them,
    /// as it turned out, did.
    package var unknown = 0
    package var placed = 0
    package var revisions: Int64 = 0
    package var watchObservations = 0
    package var violation: Violation?

    /// Bytes that a history may have.
    package static let longest = 4 << 30

    /// Reads a history, see `RecordedHistory`, and checks it.
    package static func check(_ text: [UInt8]) throws(RecordedFault) -> Recorded {
        let history = try RecordedHistory(text)
        var verdict = Recorded()
        verdict.operations = history.operations.count
        verdict.watchObservations = history.watchObservations.count
        verdict.unknown = history.operations.count(where: { operation in
            operation.request.isCommand && operation.outcome == .unknown
        })
        do throws(Violation) {
            var check = try RecordedCheck(history)
            verdict.revisions = check.ledger.last
            defer { verdict.placed = check.placed }
            try check.run()
        } catch {
            verdict.violation = error
        }
        return verdict
    }

    /// One line for people.
    package var text: String {
        "\(operations) operations, \(unknown) of unknown outcome (\(placed) applied), \(revisions) "
            + "revisions, \(watchObservations) watch responses: "
            + (violation.map { "violation: \($0.text)" } ?? "all checks passed")
    }
}
