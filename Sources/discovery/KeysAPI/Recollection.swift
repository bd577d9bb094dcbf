package import Base
package import Wire

/// What plain looks were answered, for as long as nothing has changed.
///
/// Picture a clerk at the counter who remembers what he was told in the back room. He hears through the
/// door of every change, and forgets what it touches. When the back room is locked, he says what he knows,
/// and that it may be old.
///
/// Invariants:
/// - An answer is not older than any change that was acknowledged here (`acknowledge`).
/// - The index that is told with an answer is one at which it was true: whoever waits from there on
///   misses nothing.
/// - What no one hears of is not kept: hidden names, and nodes that end. That a node was refreshed
///   elsewhere is not heard of either, so that nothing is kept for longer than `freshness`.
package struct Recollection: Sendable {
    package struct Look: Hashable, Sendable {
        package var path: [UInt8]
        package var isRecursive: Bool

        package init(_ request: TreeRequest) {
            path = request.path
            isRecursive = request.recursive
        }

        fileprivate init(_ path: ArraySlice<UInt8>, isRecursive: Bool) {
            self.path = Array(path)
            self.isRecursive = isRecursive
        }

        fileprivate var isHidden: Bool {
            zip(path, path.dropFirst()).contains {
                $0 == UInt8(ascii: "/") && $1 == UInt8(ascii: "_")
            }
        }
    }

    private struct Known {
        var answer: KeysAnswer
        var index: UInt64
        var since: Instant
    }

    /// How long an answer is kept without asking again.
    package static let freshness = Instant.Span.seconds(1)
    /// Answers that are kept, and bytes of them. One more, and all are forgotten.
    static let answers = 10_000
    static let bytes = 16 << 20

    private var known: [Look: Known] = [:]
    private var size = 0
    /// Answers among them that hold all that is below.
    private var deep = 0
    /// Changes up to this index were heard of.
    private var heard: UInt64 = 0
    /// Changes up to this index were acknowledged here.
    private var acknowledged: UInt64 = 0

    package init() {}

    // MARK: Telling

    /// Tells answers apart: what was said with the same mark is the same.
    package struct Mark: Equatable, Sendable {
        fileprivate var index: UInt64
        fileprivate var since: Instant
    }

    /// Of the answer to `look`; nil when the store must be asked.
    package func mark(of look: Look, at now: Instant) -> Mark? {
        guard let known = known[look], now.since(known.since) < Recollection.freshness else {
            return nil
        }
        let index = max(known.index, heard)
        return index < acknowledged ? nil : Mark(index: index, since: known.since)
    }

    /// Nil when the store must be asked.
    package func answer(to look: Look, at now: Instant) -> KeysAnswer? {
        mark(of: look, at: now).flatMap { known[look]?.answer.at($0.index) }
    }

    /// For when the store cannot be asked.
    package func staleAnswer(to look: Look) -> KeysAnswer? {
        known[look].map { $0.answer.at($0.index).stale }
    }

    /// Whether what a member said is older than what was acknowledged: then it must ask the others.
    package func isBehind(_ response: TreeResponse) -> Bool {
        (response.failure?.index ?? response.index) < acknowledged
    }

    // MARK: Learning

    package mutating func keep(
        _ answer: KeysAnswer, _ response: TreeResponse, for look: Look, at now: Instant
    ) {
        guard response.failure == nil, response.index >= heard, !look.isHidden,
            response.node?.expires != true, !response.nodes.contains(where: \.expires)
        else { return forget(look) }
        forget(look)
        if known.count >= Recollection.answers || size + answer.body.count > Recollection.bytes {
            forgetAll()
        }
        guard answer.body.count <= Recollection.bytes else { return }
        size += answer.body.count
        if look.isRecursive { deep += 1 }
        known[look] = Known(answer: answer, index: response.index, since: now)
    }

    /// The answer to a change that was made here.
    package mutating func acknowledge(_ response: TreeResponse) {
        acknowledged = max(acknowledged, response.index)
        touch(response)
    }

    /// An event, or the word that events come from an index on.
    package mutating func hear(_ response: TreeResponse) {
        guard !response.created else {
            acknowledged = max(acknowledged, response.index)
            return
        }
        heard = max(heard, response.node?.modifiedIndex ?? 0)
        touch(response)
    }

    package mutating func forgetAll() {
        known = [:]
        size = 0
        deep = 0
    }

    // MARK: Forgetting

    /// What was told of the node, of what is above it, and, of a directory, of what is below it.
    private mutating func touch(_ response: TreeResponse) {
        guard let node = response.node, !known.isEmpty else { return }
        var path = node.key[...]
        forget(at: path)
        while let slash = path.lastIndex(of: UInt8(ascii: "/")) {
            path = path[..<slash]
            forget(at: path.isEmpty ? [UInt8(ascii: "/")] : path)
        }
        guard node.directory || response.previous?.directory == true else { return }
        let below = node.key + [UInt8(ascii: "/")]
        for look in known.keys where look.path.starts(with: below) { forget(look) }
    }

    private mutating func forget(at path: ArraySlice<UInt8>) {
        forget(Look(path, isRecursive: false))
        if deep > 0 { forget(Look(path, isRecursive: true)) }
    }

    private mutating func forget(_ look: Look) {
        guard let old = known.removeValue(forKey: look) else { return }
        size -= old.answer.body.count
        if look.isRecursive { deep -= 1 }
    }
}

extension KeysAnswer {
    /// Stands with an answer that may be old, since the store cannot be reached.
    package static let staleHeader = "X-Martlet-Stale"

    package var stale: KeysAnswer {
        var answer = self
        answer.headers.append(.init(name: KeysAnswer.staleHeader, value: "true"))
        return answer
    }

    fileprivate func at(_ index: UInt64) -> KeysAnswer {
        var answer = self
        for place in headers.indices where headers[place].name == "X-Etcd-Index" {
            answer.headers[place].value = String(index)
        }
        return answer
    }
}
