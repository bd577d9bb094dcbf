package import Client
package import Wire

extension CommandContext {
    /// The answer, unless it tells of a failure.
    package func askTree(
        _ what: String, _ begin: (Client, @escaping Client.Then<TreeResponse>) -> Void
    ) throws(CommandError) -> TreeResponse {
        let answer = try call(what, begin)
        if let failure = answer.failure { throw commandError(what, failure) }
        return answer
    }

    package func commandError(_ what: String, _ failure: TreeFailure) -> CommandError {
        let cause = failure.cause.isEmpty ? "" : " (\(Formatting.line(failure.cause)))"
        let words = failure.message.prefix(1).lowercased() + failure.message.dropFirst()
        return .failed("cannot \(what): \(words)\(cause), at index \(failure.index)")
    }
}
