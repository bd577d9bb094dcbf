package import Base
package import Wire

/// Caches the responses to non-quorum GET requests. Watch events invalidate the entries that they
/// affect. While the store is unreachable, entries are served marked as stale.
///
/// Invariants:
/// - A response is never older than a write that was acknowledged here (`acknowledge`).
/// - A response was true at the index that it carries, so a watch from that index misses nothing.
/// - Hidden keys and keys with a TTL are not cached, because watches do not report all their
///   changes. A TTL refresh elsewhere is not reported either, so entries expire after `freshness`.
package struct V2ResponseCache: Sendable {
    package struct Key: Hashable, Sendable {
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

    private struct Entry {
        var answer: KeysAnswer
        var index: UInt64
        var since: Instant
    }

    /// How long an entry is used without asking the store again.
    package static let freshness = Instant.Span.seconds(1)
    /// The maximum number of entries and of bytes. Exceeding either clears the cache.
    static let maxEntries = 10_000
    static let maxBytes = 16 << 20

    private var entries: [Key: Entry] = [:]
    private var size = 0
    /// The number of entries for recursive reads.
    private var recursiveEntries = 0
    /// The index of the latest watch event.
    private var watchedIndex: UInt64 = 0
    /// The index of the latest write acknowledged here.
    private var acknowledged: UInt64 = 0

    package init() {}

    // MARK: Lookup

    /// Identifies a response: equal versions mean equal responses.
    package struct Version: Equatable, Sendable {
        fileprivate var index: UInt64
        fileprivate var since: Instant
    }

    /// The version of the cached response; nil on a miss.
    package func version(of look: Key, at now: Instant) -> Version? {
        guard let known = entries[look], now.since(known.since) < V2ResponseCache.freshness else {
            return nil
        }
        let index = max(known.index, watchedIndex)
        return index < acknowledged ? nil : Version(index: index, since: known.since)
    }

    /// Nil on a miss.
    package func answer(to look: Key, at now: Instant) -> KeysAnswer? {
        version(of: look, at: now).flatMap { entries[look]?.answer.at($0.index) }
    }

    /// The cached response regardless of age, for when the store is unreachable.
    package func staleAnswer(to look: Key) -> KeysAnswer? {
        entries[look].map { $0.answer.at($0.index).stale }
    }

    /// Whether a member's response predates an acknowledged write, so that a quorum read is needed.
    package func isBehind(_ response: TreeResponse) -> Bool {
        (response.failure?.index ?? response.index) < acknowledged
    }

    // MARK: Updates

    package mutating func store(
        _ answer: KeysAnswer, _ response: TreeResponse, for look: Key, at now: Instant
    ) {
        guard response.failure == nil, response.index >= watchedIndex, !look.isHidden,
            response.node?.expires != true, !response.nodes.contains(where: \.expires)
        else { return remove(look) }
        remove(look)
        if entries.count >= V2ResponseCache.maxEntries
            || size + answer.body.count > V2ResponseCache.maxBytes
        {
            removeAll()
        }
        guard answer.body.count <= V2ResponseCache.maxBytes else { return }
        size += answer.body.count
        if look.isRecursive { recursiveEntries += 1 }
        entries[look] = Entry(answer: answer, index: response.index, since: now)
    }

    /// Records the response to a write made through this daemon.
    package mutating func acknowledge(_ response: TreeResponse) {
        acknowledged = max(acknowledged, response.index)
        invalidate(response)
    }

    /// Applies a watch event, or the notice that the watch was created.
    package mutating func apply(_ response: TreeResponse) {
        guard !response.created else {
            acknowledged = max(acknowledged, response.index)
            return
        }
        watchedIndex = max(watchedIndex, response.node?.modifiedIndex ?? 0)
        invalidate(response)
    }

    package mutating func removeAll() {
        entries = [:]
        size = 0
        recursiveEntries = 0
    }

    /// Removes the entries that a watch which starts at `index` may have missed changes to.
    package mutating func removeAll(before index: UInt64) {
        for (key, entry) in entries where entry.index < index { remove(key) }
    }

    // MARK: Invalidation

    /// Removes the entries for the node, its ancestors and, for a directory, its descendants.
    private mutating func invalidate(_ response: TreeResponse) {
        guard let node = response.node, !entries.isEmpty else { return }
        var path = node.key[...]
        remove(at: path)
        while let slash = path.lastIndex(of: UInt8(ascii: "/")) {
            path = path[..<slash]
            remove(at: path.isEmpty ? [UInt8(ascii: "/")] : path)
        }
        guard node.directory || response.previous?.directory == true else { return }
        let below = node.key + [UInt8(ascii: "/")]
        for look in entries.keys where look.path.starts(with: below) { remove(look) }
    }

    private mutating func remove(at path: ArraySlice<UInt8>) {
        remove(Key(path, isRecursive: false))
        if recursiveEntries > 0 { remove(Key(path, isRecursive: true)) }
    }

    private mutating func remove(_ look: Key) {
        guard let old = entries.removeValue(forKey: look) else { return }
        size -= old.answer.body.count
        if look.isRecursive { recursiveEntries -= 1 }
    }
}

extension KeysAnswer {
    /// Marks a response that may be out of date because the store is unreachable.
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
