internal import Problems
internal import Scheduling
internal import Wire

/// The writes of one controller that the store refuses, one for each project and one for the rest.
///
/// A round is the writes of one decision. A refusal stands until a round ends without it.
struct Refusals {
    private(set) var standing: [RefusedWrite] = []
    private var round: [RefusedWrite] = []

    /// A write that got no answer says nothing new.
    mutating func note(_ reply: StoreReply, to write: Write, of subject: String) {
        guard case .failed(let code, let message) = reply,
            !round.contains(where: { $0.project == write.project })
        else { return }
        round +=
            code == nil
            ? standing.filter { $0.project == write.project }
            : [RefusedWrite(project: write.project, what: subject, reason: message)]
    }

    mutating func endRound() {
        standing = round
        round = []
    }
}
